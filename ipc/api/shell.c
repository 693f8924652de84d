/* A shell (ipc/prochub.h) is a client with the runner of scripts that the program uses. */
#include <sched.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "ipc/api/caller_sink.h"
#include "ipc/api/frontend.h"
#include "ipc/command/run.h"
#include "ipc/control/control_client.h"
#include "ipc/control/control_find.h"

struct ph_shell {
    struct ph_run run;
    struct ph_caller_sink sink;
    struct ph_shell_options options; /* of the script that runs */
    bool enough;                     /* the caller wants no more of its output */
    /* Written by any thread. There is no lock, since a signal handler may cancel. */
    atomic_bool canceled;  /* no script has answered for that yet */
    atomic_uint canceling; /* calls of ph_shell_cancel that are under way */
};

static struct ph_shell *create(struct ph_client *client)
{
    struct ph_shell *shell = ph_alloc(sizeof *shell);
    ph_run_init(&shell->run, client, &shell->sink.sink, PH_FORM_JSONL, false);
    return shell;
}

int ph_shell_open(struct ph_hub *hub, struct ph_shell **shell)
{
    struct ph_node *node = ph_host_of(hub)->node;
    struct ph_client *client;
    int rc = ph_client_local(node, ph_hub_name(hub), &client);
    if (rc < 0)
        return rc;
    ph_client_set_place(client, ph_frontend_place(node));
    *shell = create(client);
    return 0;
}

int ph_shell_connect(const char *endpoint, struct ph_shell **shell, struct ph_error *error)
{
    struct ph_text found = PH_TEXT_INIT;
    struct ph_client *client;
    int rc = endpoint ? 0 : ph_control_find(NULL, &found, error);
    if (rc == 0)
        rc = ph_client_connect(endpoint ? endpoint : found.data, &client, error);
    if (rc == 0)
        *shell = create(client);
    ph_text_fini(&found);
    return rc;
}

static int code_of(int exit_code)
{
    static const int codes[] = {0,           PH_EUSAGE,      PH_ENOTFOUND, PH_EREFUSED,
                                PH_ETIMEOUT, PH_ECONNECTION, PH_EPARTIAL,  PH_ECANCELED};
    for (size_t i = 0; i < PH_COUNT_OF(codes); i++)
        if (ph_run_exit_code(codes[i]) == exit_code)
            return codes[i];
    return PH_EFAILED;
}

/* Cancels instead of failing, because a sink that fails costs the connection to the node. */
static int pass_output(struct ph_sink *sink, const char *bytes, size_t length)
{
    struct ph_shell *shell = ph_container_of(sink, struct ph_shell, sink.sink);
    if (!shell->enough && !shell->options.output(shell->options.arg, bytes, length)) {
        shell->enough = true;
        ph_shell_cancel(shell);
    }
    return 0;
}

/* Was the script that ends cancelled? Nothing of that is left for the next one, also if the script
 * was faster than ph_shell_cancel. All orders pair with those there. */
static bool take_cancellation(struct ph_shell *shell)
{
    bool taken = false;
    while (atomic_exchange_explicit(&shell->canceled, false, memory_order_seq_cst)) {
        while (atomic_load_explicit(&shell->canceling, memory_order_seq_cst))
            sched_yield();
        ph_run_reset(&shell->run);
        taken = true;
    }
    return taken;
}

int ph_shell_run(struct ph_shell *shell, const char *script, const struct ph_shell_options *given,
                 struct ph_error *error)
{
    const struct ph_shell_options options = given ? *given : (struct ph_shell_options){0};
    struct ph_run *run = &shell->run;
    if (!ph_form_parse(options.form ? options.form : "jsonl", &run->form))
        return ph_error_set(error, PH_EUSAGE, "form '%.60s': table, wide, json, jsonl or tsv",
                            options.form);
    ph_caller_sink_init(&shell->sink);
    if (options.output)
        shell->sink.sink.data = pass_output;
    shell->options = options;
    shell->enough = false;
    run->keep_going = options.keep_going;
    run->exited = run->exit_given = run->lacks_hub = false;
    run->exit_code = 0;
    int code = code_of(ph_run_text(run, "script", script, strlen(script)));
    return ph_caller_sink_result(&shell->sink, take_cancellation(shell) ? PH_ECANCELED : code,
                                 error);
}

void ph_shell_cancel(struct ph_shell *shell)
{
    /* These pair with take_cancellation. */
    atomic_fetch_add_explicit(&shell->canceling, 1, memory_order_seq_cst);
    atomic_store_explicit(&shell->canceled, true, memory_order_seq_cst);
    ph_run_cancel(&shell->run);
    atomic_fetch_sub_explicit(&shell->canceling, 1, memory_order_seq_cst);
}

void ph_shell_close(struct ph_shell *shell)
{
    if (!shell)
        return;
    shell->run.client->close(shell->run.client);
    ph_run_fini(&shell->run);
    ph_free(shell);
}
