#include "tui/program/usage.h"

#include <string.h>

#include "ipc/command/command.h"
#include "tui/program/options.h"

enum { WIDTH = 80, MODE_COLUMN = 31, OPTION_COLUMN = 24 };

static void put_mode(const struct ph_usage *mode, struct ph_text *out)
{
    ph_text_printf(out, "prochub %s%s%s", mode->name, *mode->name ? " " : "", mode->value);
}

static void put_option(const struct ph_usage *option, struct ph_text *out)
{
    if (option->letter)
        ph_text_printf(out, "-%c, ", option->letter);
    ph_text_printf(out, "--%s", option->name);
    if (option->value)
        ph_text_printf(out, " %s", option->value);
}

/* Continues the last line of `out` with a text that is wrapped between `column` and WIDTH. */
static void put_wrapped(const char *text, int column, struct ph_text *out)
{
    const char *line_end = strrchr(out->data, '\n');
    int at = (int)strlen(line_end ? line_end + 1 : out->data);
    for (bool first = true; *text; first = false) {
        int length = (int)strcspn(text, " ");
        if (first ? at >= column : at + 1 + length > WIDTH) {
            ph_text_put(out, "\n");
            at = 0;
        }
        int gap = at < column ? column - at : 1;
        ph_text_printf(out, "%*s%.*s", gap, "", length, text);
        at += gap + length;
        text += length + (text[length] == ' ');
    }
    ph_text_put(out, "\n");
}

void ph_usage_help(struct ph_text *out)
{
    const struct ph_usage *usage;
    for (size_t i = 0; (usage = ph_options_mode_at(i)); i++) {
        put_mode(usage, out);
        put_wrapped(usage->summary, MODE_COLUMN, out);
    }
    ph_text_put(out, "\n");
    for (size_t i = 0; (usage = ph_options_at(i)); i++) {
        ph_text_put(out, usage->letter ? "  " : "      ");
        put_option(usage, out);
        put_wrapped(usage->summary, OPTION_COLUMN, out);
    }
    ph_text_put(out, "\nExit code: 0 ok, 1 failed, 2 usage, 3 not found, 4 refused, 5 timed out,\n"
                     "6 no connection, 7 done in part, 130 interrupted.\n");
}

void ph_usage_tables(struct ph_text *out)
{
    const struct ph_usage *usage;
    for (size_t i = 0; (usage = ph_options_mode_at(i)); i++) {
        ph_text_put(out, "modes\t");
        put_mode(usage, out);
        ph_text_printf(out, "\t%s\n", usage->summary);
    }
    for (size_t i = 0; (usage = ph_options_at(i)); i++) {
        ph_text_put(out, "options\t");
        put_option(usage, out);
        ph_text_printf(out, "\t%s\n", usage->summary);
        if (ph_options_is_setting(i))
            ph_text_printf(out, "settings\t%s=%s\t%s\n", usage->name, usage->value, usage->summary);
    }
    for (const struct ph_command *row = ph_commands; row < ph_commands + ph_command_count; row++) {
        if (row->group)
            ph_text_printf(out, "commands\t\t%s\n", row->group);
        ph_text_printf(out, "commands\t%s\t%s\n", row->usage, row->summary);
    }
}
