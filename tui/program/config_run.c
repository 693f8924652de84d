#include "tui/program/config_run.h"

#include "engine/base/base.h"
#include "engine/base/text.h"
#include "ipc/api/frontend.h"
#include "ipc/command/configuration.h"
#include "tui/program/service.h"

enum { RETRY_MS = 500 };

static void on_running(void *program, struct ph_run *run)
{
    ph_program_set_running(program, run);
}

static struct ph_configure configure_of(struct ph_program *program, struct ph_config_notes *notes)
{
    return (struct ph_configure){
        .node = program->node,
        .place = *ph_frontend_place(program->node),
        .sink = ph_config_sink(&program->output.sink, notes),
        .form = program->run.form,
        .caret = program->run.caret,
        .canceled = &program->output.canceled,
        .running = on_running,
        .arg = program,
    };
}

int ph_config_first(struct ph_program *program, const struct ph_first_hubs *hubs)
{
    struct ph_configure configure = configure_of(program, NULL);
    return ph_configure_first(&configure, program->config, hubs);
}

static void note_result(struct ph_program *program, const struct ph_reload *reload)
{
    if (reload->cut_short)
        ph_program_note(program, PH_LOG_WARNING, "reload: cut short by the end of the node");
    else if (reload->code)
        ph_program_note(program, PH_LOG_ERROR,
                        reload->refused ? "reload: the configuration is broken, nothing was changed"
                                        : "reload: the configuration ran and failed");
    else
        ph_program_note(program, PH_LOG_NOTICE, "reload: the configuration ran");
}

static void read_again(void *arg, struct ph_reload *reload)
{
    struct ph_program *program = arg;
    struct ph_configure configure = configure_of(program, &reload->notes);
    struct ph_text path = PH_TEXT_INIT;
    ph_service_reloading(program->service);
    if (ph_node_refresh(program->node, &reload->keys) < 0)
        ph_program_note(program, PH_LOG_ERROR, reload->keys.text);
    if (reload->file)
        ph_text_put(&path, reload->file);
    if (reload->file || ph_configuration_file(program->lines, &path)) {
        ph_configure_again(&configure, path.data, reload);
        note_result(program, reload);
    } else {
        ph_program_note(program, PH_LOG_WARNING,
                        "reload: there is no configuration file (-c) to run again");
        reload->code = ph_run_exit_code(PH_EREFUSED);
    }
    ph_service_reloaded(program->service, reload->keys.code || (path.length && reload->code));
    ph_text_fini(&path);
}

/* For any thread: nothing changes, and errors only go to whoever asked. */
static void compare(struct ph_program *program, struct ph_reload *reload)
{
    struct ph_configure configure = configure_of(program, &reload->notes);
    struct ph_text path = PH_TEXT_INIT;
    configure.sink.outer = NULL;
    configure.running = NULL;
    if (reload->file)
        ph_text_put(&path, reload->file);
    else
        (void)ph_configuration_file(program->lines, &path);
    ph_configure_compare(&configure, ph_text_str(&path), reload);
    ph_text_fini(&path);
}

bool ph_config_serve(struct ph_program *program)
{
    bool any = ph_reloads_serve(&program->reloads, read_again, program);
    if (!atomic_exchange_explicit(&program->reload, false, memory_order_acq_rel))
        return any;
    struct ph_reload reload = {0};
    read_again(program, &reload);
    ph_text_fini(&reload.notes.text);
    ph_text_fini(&reload.changes);
    return true;
}

uint64_t ph_config_tick(struct ph_program *program)
{
    if (!ph_configuration_is_open(program->lines))
        return UINT64_MAX;
    struct ph_configure configure = configure_of(program, NULL);
    ph_configure_retry(&configure);
    return ph_now_ms() + RETRY_MS;
}

void ph_config_on_reload(void *arg, struct ph_reload *reload)
{
    struct ph_program *program = arg;
    if (reload->compares)
        compare(program, reload);
    else if (pthread_equal(pthread_self(), program->thread))
        read_again(program, reload);
    else
        ph_reloads_ask(&program->reloads, reload, program->waiter);
}
