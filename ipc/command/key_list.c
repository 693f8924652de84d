#include "ipc/command/key_list.h"

#include <stdio.h>

#include "engine/spec/hub_options.h"
#include "engine/spec/spec_keys.h"

static void tell(const char *name, bool equals, const char *choices, ph_key_list_fn *fn, void *arg)
{
    char key[80];
    snprintf(key, sizeof key, "%s%s", name, equals ? "=" : "");
    fn(arg, key, choices ? choices : "");
}

static void tell_row(const struct ph_spec_key *key, ph_key_list_fn *fn, void *arg)
{
    struct ph_text choices = PH_TEXT_INIT;
    for (size_t i = 0; key->choices[i]; i++)
        ph_text_printf(&choices, "%s%s", i ? "|" : "", key->choices[i]);
    if (!key->aside)
        tell(key->name, key->type != PH_KEY_PAIR, choices.data, fn, arg);
    ph_text_fini(&choices);
}

void ph_key_list(const struct ph_command *command, ph_key_list_fn *fn, void *arg)
{
    bool of_hub = ph_command_takes_hub_options(command);
    for (size_t i = 0; i < PH_OPTIONS_MAX && command->options[i].name; i++) {
        const struct ph_option *option = &command->options[i];
        tell(option->name, option->type != PH_OPTION_FLAG, option->choices, fn, arg);
    }
    for (size_t i = 0; command->flags & PH_COMMAND_SPEC && i < ph_spec_key_count(); i++)
        tell_row(ph_spec_key_at(i), fn, arg);
    for (size_t i = 0; of_hub && ph_hub_option_at(i); i++)
        tell_row(ph_hub_option_at(i), fn, arg);
}
