/* Opens, uses, cancels and closes the client of a thread (connection.h). */
#include "tui/console/connection.h"

#include <errno.h>
#include <string.h>
#include <time.h>

#include "engine/base/error.h"
#include "ipc/language/script.h"

enum { JOIN_STEP_MS = 20, JOIN_STEPS = 50 };

void ph_connection_init(struct ph_connection *connection, ph_console_open open, void *arg)
{
    *connection = (struct ph_connection){.open = open, .arg = arg};
    pthread_mutex_init(&connection->lock, NULL);
}

void ph_connection_fini(struct ph_connection *connection)
{
    ph_connection_close(connection);
    pthread_mutex_destroy(&connection->lock);
}

bool ph_connection_start(struct ph_connection *connection, void *(*run)(void *), void *arg)
{
    if (!connection->has_thread)
        connection->has_thread = pthread_create(&connection->thread, NULL, run, arg) == 0;
    return connection->has_thread;
}

static int use_hub(struct ph_client *client, const char *hub, struct ph_error *error)
{
    struct ph_word words[] = {
        {.text = "use", .length = 3, .line = 1, .column = 1},
        {.text = hub, .length = strlen(hub), .line = 1, .column = 5, .quoted = true},
    };
    const struct ph_statement statement = {.words = words, .count = 2, .argv = 2};
    struct ph_data *data = ph_data_create(0);
    struct ph_collector collector;
    ph_collector_init(&collector, data);
    int rc = client->run(client, "console", &statement, PH_FORM_JSONL, &collector.sink);
    ph_collector_finish(&collector, rc);
    if (rc < 0)
        ph_error_set(error, rc, "%s", ph_text_str(&data->error));
    ph_data_destroy(data);
    return rc;
}

int ph_connection_open(struct ph_connection *connection, struct ph_error *error)
{
    if (connection->client)
        return 0;
    struct ph_client *client;
    int rc = connection->open(connection->arg, &client, error);
    if (rc < 0)
        return rc;
    pthread_mutex_lock(&connection->lock);
    connection->client = client;
    pthread_mutex_unlock(&connection->lock);
    rc = connection->hub[0] ? use_hub(client, connection->hub, error) : 0;
    if (rc < 0)
        ph_connection_close(connection);
    return rc;
}

void ph_connection_close(struct ph_connection *connection)
{
    pthread_mutex_lock(&connection->lock);
    struct ph_client *client = connection->client;
    connection->client = NULL;
    pthread_mutex_unlock(&connection->lock);
    if (client)
        client->close(client);
}

static void fail(struct ph_data *data, int code, const char *text)
{
    data->code = code;
    ph_text_clear(&data->error);
    ph_text_put(&data->error, text);
}

void ph_connection_run(struct ph_connection *connection, const char *command, struct ph_data *data)
{
    struct ph_script *script;
    struct ph_script_error script_error = {0};
    struct ph_error error = {0};
    int rc = ph_script_parse("console", command, strlen(command), &script, &script_error);
    if (rc < 0) {
        fail(data, rc, script_error.error.text);
        return;
    }
    rc = ph_connection_open(connection, &error);
    if (rc < 0) {
        fail(data, rc, error.text[0] ? error.text : ph_error_text(rc));
    } else if (ph_script_count(script) == 1) {
        struct ph_collector collector;
        ph_collector_init(&collector, data);
        rc = connection->client->run(connection->client, "console", ph_script_at(script, 0),
                                     PH_FORM_JSONL, &collector.sink);
        ph_collector_finish(&collector, rc);
        if (ph_error_class(rc) == PH_CLASS_NO_CONNECTION)
            ph_connection_close(connection);
    } else {
        fail(data, PH_EUSAGE, "one command is expected");
    }
    ph_script_destroy(script);
}

void ph_connection_cancel(struct ph_connection *connection)
{
    pthread_mutex_lock(&connection->lock);
    if (connection->client)
        connection->client->cancel(connection->client);
    pthread_mutex_unlock(&connection->lock);
}

bool ph_connection_join(struct ph_connection *connection)
{
    if (!connection->has_thread)
        return true;
    for (int i = 0; i < JOIN_STEPS; i++) {
        struct timespec until;
        ph_connection_cancel(connection);
        /* ThreadSanitizer does not support pthread_clockjoin_np */
        clock_gettime(CLOCK_REALTIME, &until);
        until.tv_nsec += JOIN_STEP_MS * 1000000L;
        until.tv_sec += until.tv_nsec / 1000000000L;
        until.tv_nsec %= 1000000000L;
        if (pthread_timedjoin_np(connection->thread, NULL, &until) == 0)
            return true;
    }
    pthread_detach(connection->thread);
    return false;
}
