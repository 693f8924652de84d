#include "tui/program/predecessor.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "engine/base/limits.h"
#include "engine/base/waiter.h"
#include "ipc/api/frontend.h"
#include "ipc/control/control_socket.h"

enum { PAUSE_MS = 20 };

#define WAITS "the start waits for the node of process %d, which is ending"

static pid_t ending_at_control(const struct ph_options *options)
{
    const char *control = ph_settings_get(&options->settings, PH_SETTING_CONTROL);
    const char *name = ph_settings_get(&options->settings, PH_SETTING_NAME);
    char host[PH_NAME_MAX + 1] = "";
    if (control ? strcmp(control, "none") == 0 : options->mode != PH_MODE_NODE)
        return 0;
    if (!name && gethostname(host, sizeof host) < 0)
        return 0;
    return ph_control_socket_ending(control, name ? name : host);
}

static pid_t find(const struct ph_options *options)
{
    const char *state = ph_settings_get(&options->settings, PH_SETTING_STATE);
    pid_t holder = ending_at_control(options);
    return holder || !state ? holder : ph_frontend_ending(state);
}

bool ph_predecessor_await(struct ph_program *program)
{
    pid_t holder = find(program->options);
    if (holder && program->log)
        ph_node_log_say(program->log, PH_LOG_NOTICE, WAITS, (int)holder);
    else if (holder) /* the console has not begun yet */
        dprintf(STDERR_FILENO, "prochub: " WAITS "\n", (int)holder);
    for (; holder; holder = find(program->options)) {
        if (ph_program_signal(program))
            return false;
        int rc = ph_waiter_sleep(program->waiter, ph_now_ms() + PAUSE_MS);
        (void)rc; /* the time is up, or a signal came */
    }
    return true;
}
