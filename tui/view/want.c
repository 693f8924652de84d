#include "tui/view/want.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* Options go right behind the verb, because the end of the command may be a typed expression. */
static void insert_options(struct ph_text *command, const char *options)
{
    struct ph_text old = ph_text_take(command);
    int verb = (int)strcspn(old.data, " ");
    ph_text_printf(command, "%.*s%s%s%s", verb, old.data, *options ? " " : "", options,
                   old.data + verb);
    ph_text_fini(&old);
}

static void insert_moment(struct ph_text *command, int64_t at_ms)
{
    struct ph_text option = PH_TEXT_INIT;
    ph_text_put(&option, "at=");
    ph_text_time(&option, at_ms);
    insert_options(command, option.data);
    ph_text_fini(&option);
}

void ph_wants_reset(struct ph_wants *wants, int64_t at_ms)
{
    for (enum ph_slot slot = 0; slot < PH_SLOTS; slot++)
        ph_text_clear(&wants->slot[slot].command);
    ph_text_clear(&wants->whole);
    wants->at_ms = at_ms;
    wants->row = NULL;
    wants->list = NULL;
}

void ph_wants_fini(struct ph_wants *wants)
{
    for (enum ph_slot slot = 0; slot < PH_SLOTS; slot++)
        ph_text_fini(&wants->slot[slot].command);
    ph_text_fini(&wants->whole);
}

void ph_want(struct ph_wants *wants, enum ph_slot slot, unsigned pace, const char *format, ...)
{
    struct ph_want *want = &wants->slot[slot];
    bool past = wants->at_ms && slot >= PH_SLOT_THEN && slot != PH_SLOT_CAUSES;
    va_list args;
    va_start(args, format);
    ph_text_resize(&want->command, (size_t)vsnprintf(NULL, 0, format, args));
    va_end(args);
    va_start(args, format);
    vsnprintf(want->command.data, want->command.length + 1, format, args);
    va_end(args);
    if (past)
        insert_moment(&want->command, wants->at_ms);
    want->pace = past ? PH_ONCE : pace;
    want->tag = ph_hash_text(0, want->command.data) << 32;
}

void ph_want_window(struct ph_wants *wants, enum ph_slot slot, uint32_t window, const char *format,
                    ...)
{
    char options[128];
    va_list args;
    va_start(args, format);
    vsnprintf(options, sizeof options, format, args);
    va_end(args);
    insert_options(&wants->slot[slot].command, options);
    wants->slot[slot].tag |= window;
}

void ph_want_whole(struct ph_wants *wants, enum ph_slot slot, const char *options)
{
    ph_text_put(&wants->whole, wants->slot[slot].command.data);
    insert_options(&wants->whole, options);
}

bool ph_want_fits(const struct ph_want *want, const struct ph_data *data)
{
    return data && want->command.length && want->tag >> 32 == data->tag >> 32;
}

const struct ph_data *ph_wanted(const struct ph_wants *wants, const struct ph_model *model,
                                enum ph_slot slot)
{
    return ph_want_fits(&wants->slot[slot], model->data[slot]) ? model->data[slot] : NULL;
}

void ph_put_word(struct ph_text *out, const char *text)
{
    if (!strchr(text, '\'') && !strchr(text, '\n')) {
        ph_text_put(out, "'");
        ph_text_put(out, text);
        ph_text_put(out, "'");
        return;
    }
    ph_text_put(out, "\"");
    for (; *text; text++) {
        if (*text == '"' || *text == '\\' || *text == '$')
            ph_text_put(out, "\\");
        ph_text_append(out, *text == '\n' ? "\\n" : text, *text == '\n' ? 2 : 1);
    }
    ph_text_put(out, "\"");
}

void ph_put_filter(struct ph_text *out, const char *typed, const char *flag,
                   const char *const *fields)
{
    if (strpbrk(typed, " =<>!~()'\"") || strcmp(typed, flag) == 0) {
        ph_text_printf(out, " where %s", typed);
        return;
    }
    for (size_t i = 0; *typed && fields[i]; i++) {
        ph_text_printf(out, " %s %s =~ ", i ? "or" : "where", fields[i]);
        ph_put_word(out, typed);
    }
}

void ph_put_primary(struct ph_text *out, const struct ph_model *model)
{
    if (ph_model_flag(model, "replicated"))
        ph_text_put(out, " and primary");
}

uint64_t ph_hash_text(uint64_t hash, const char *text)
{
    hash ^= 14695981039346656037u;
    for (; *text; text++)
        hash = (hash ^ (unsigned char)*text) * 1099511628211u;
    return hash ^ hash >> 32;
}
