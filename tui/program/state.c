#include "tui/program/state.h"

#include <signal.h>
#include <string.h>

#include "engine/base/error.h"
#include "engine/base/text.h"
#include "engine/base/waiter.h"
#include "ipc/api/frontend.h"
#include "ipc/control/control_client.h"

int ph_program_signal(struct ph_program *program)
{
    /* Acquire: pairs with the exchange in on_signal. */
    return atomic_load_explicit(&program->signal, memory_order_acquire);
}

void ph_program_cancel(struct ph_program *program)
{
    atomic_store_explicit(&program->output.canceled, true, memory_order_relaxed);
    pthread_mutex_lock(&program->lock);
    if (program->running)
        ph_run_cancel(program->running);
    pthread_mutex_unlock(&program->lock);
    ph_waiter_cancel(program->patience);
    ph_waiter_wake(program->waiter);
}

void ph_program_set_running(struct ph_program *program, struct ph_run *run)
{
    pthread_mutex_lock(&program->lock);
    program->running = run;
    /* Relaxed: ph_program_cancel sets it before it takes the lock. */
    if (run && atomic_load_explicit(&program->output.canceled, memory_order_relaxed))
        ph_run_cancel(run);
    pthread_mutex_unlock(&program->lock);
}

int ph_program_fail(struct ph_program *program, const struct ph_error *error)
{
    struct ph_sink *sink = &program->output.sink;
    struct ph_text line = PH_TEXT_INIT;
    enum ph_form form = program->run.form;
    if (form == PH_FORM_JSON || form == PH_FORM_JSONL) {
        ph_say_error(sink, form, (struct ph_position){"prochub", 0, 0}, error->code, error->text);
    } else {
        ph_text_printf(&line, "prochub: %s: ", ph_class_name(ph_error_class(error->code)));
        ph_text_printable(&line, error->text, strlen(error->text));
        ph_text_put(&line, "\n");
        sink->note(sink, PH_NOTE_ERROR, line.data, line.length);
        ph_text_fini(&line);
    }
    return ph_run_exit_code(error->code);
}

void ph_program_note(struct ph_program *program, enum ph_log_level level, const char *text)
{
    struct ph_text line = PH_TEXT_INIT;
    ph_node_log_line(program->log, level, text, &line);
    program->write_note(&program->output.sink, PH_NOTE_REMARK, line.data, line.length);
    ph_text_fini(&line);
}

int ph_program_read(struct ph_program *program, const char *path, struct ph_script **script)
{
    struct ph_text text = PH_TEXT_INIT;
    struct ph_error error = {0};
    int rc = ph_input_read(path, &text, &error);
    int code = rc < 0 ? ph_program_fail(program, &error)
                      : ph_run_parse(&program->run, path ? path : "-", ph_text_str(&text),
                                     text.length, script);
    ph_text_fini(&text);
    return code;
}

void ph_program_on_shutdown(void *arg)
{
    struct ph_program *program = arg;
    ph_frontend_note_end(program->node); /* before the answer, after which a new start may come */
    atomic_store_explicit(&program->shutdown, true, memory_order_release);
    if (program->console) {
        pthread_kill(program->thread, SIGTERM); /* blocked there; only the console reads it */
        ph_program_cancel(program); /* the configuration, if the console is not open yet */
    } else if (program->options->mode == PH_MODE_EMBEDDED &&
               pthread_equal(pthread_self(), program->thread)) {
        program->run.exited = true; /* the script itself said so: it ends behind this command */
    } else {
        ph_program_cancel(program);
    }
}

int ph_program_open_client(struct ph_program *program, struct ph_client **client,
                           struct ph_error *error)
{
    int rc;
    if (program->options->mode == PH_MODE_ATTACH)
        return ph_client_connect(ph_text_str(&program->endpoint), client, error);
    rc = ph_client_local(program->node, NULL, client);
    if (rc < 0)
        return ph_error_set(error, rc, "no session: %s", ph_error_text(rc));
    ph_client_set_place(*client, ph_frontend_place(program->node));
    return 0;
}
