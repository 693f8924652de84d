/* Prints specs: single values, the words of a `start` command, and the help text. All three walk
 * the key table. */
#include "engine/spec/spec.h"

#include <string.h>
#include <strings.h>

#include "engine/spec/spec_field.h"
#include "engine/spec/spec_keys.h"

/* ---- Single values ---- */

static void put_joined(char *const *texts, size_t count, struct ph_text *out)
{
    for (size_t i = 0; i < count; i++) {
        ph_text_put(out, i ? "," : "");
        ph_text_put(out, texts[i]);
    }
}

bool ph_spec_put_value(const struct ph_spec *spec, const struct ph_spec_key *row,
                       struct ph_text *out)
{
    if (row->type == PH_KEY_TAGS) {
        put_joined(spec->tags, spec->tag_count, out);
        return spec->tag_count > 0;
    }
    if (row->type == PH_KEY_TEXT) {
        const char *text = ph_spec_text_in(spec, row);
        ph_text_put(out, text ? text : "");
        return text != NULL;
    }
    uint64_t number = ph_spec_load_number(spec, row);
    bool none = row->offset == offsetof(struct ph_spec, watchdog_ms) && number == 0;
    if (none || number == PH_SPEC_AUTO)
        return false;
    ph_spec_key_write(row, number, out);
    return true;
}

bool ph_spec_text(const struct ph_spec *spec, const char *key, struct ph_text *out)
{
    const char *name;
    const struct ph_spec_key *row = ph_spec_key_find(key, &name);
    if (!row)
        return false;
    if (row->type != PH_KEY_PAIR)
        return ph_spec_put_value(spec, row, out);
    size_t count;
    const struct ph_pair *pairs = ph_spec_pairs_in(spec, row, &count);
    const char *value = ph_spec_pair_value(pairs, count, name);
    ph_text_put(out, value ? value : "");
    return value != NULL;
}

/* ---- Words of the command language ---- */

/* Can the text be written without quotes? */
static bool is_bare(const char *text)
{
    static const char safe[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                               "._-/:=,@%+";
    return *text && text[strspn(text, safe)] == '\0';
}

/* Can the text be written in single quotes, in which nothing is replaced? */
static bool is_raw(const char *text)
{
    for (; *text; text++) {
        if (*text == '\'' || (unsigned char)*text < 0x20 || *text == 0x7f)
            return false;
    }
    return true;
}

static void put_in_double_quotes(const char *text, struct ph_text *out)
{
    ph_text_put(out, "\"");
    for (; *text; text++) {
        unsigned char byte = (unsigned char)*text;
        if (byte == '"' || byte == '\\')
            ph_text_printf(out, "\\%c", byte);
        else if (byte == '\n')
            ph_text_put(out, "\\n");
        else if (byte == '\t')
            ph_text_put(out, "\\t");
        /* The command language would replace $NAME. */
        else if (byte < 0x20 || byte == 0x7f || byte == '$')
            ph_text_printf(out, "\\u{%x}", byte);
        else
            ph_text_append(out, text, 1);
    }
    ph_text_put(out, "\"");
}

static void put_word(const char *text, struct ph_text *out)
{
    if (is_bare(text))
        ph_text_put(out, text);
    else if (is_raw(text))
        ph_text_printf(out, "'%s'", text);
    else
        put_in_double_quotes(text, out);
}

static void put_key(const char *key, const char *name, const char *value, struct ph_text *out)
{
    ph_text_printf(out, "%s%s%s=", out->length ? " " : "", key, name);
    put_word(value, out);
}

static void put_pairs(const struct ph_spec *spec, const struct ph_spec_key *row, bool secrets,
                      struct ph_text *out)
{
    size_t count;
    const struct ph_pair *pairs = ph_spec_pairs_in(spec, row, &count);
    bool shown = secrets || strcmp(row->name, "env.") != 0;
    for (size_t i = 0; i < count; i++)
        put_key(row->name, pairs[i].key, shown ? pairs[i].value : "...", out);
}

static void put_row(const struct ph_spec *spec, const struct ph_spec_key *row, bool secrets,
                    struct ph_text *out)
{
    if (row->type == PH_KEY_PAIR) {
        put_pairs(spec, row, secrets, out);
        return;
    }
    if (ph_spec_is_default(spec, row))
        return;
    struct ph_text value = PH_TEXT_INIT;
    ph_spec_put_value(spec, row, &value);
    put_key(row->name, "", ph_text_str(&value), out);
    ph_text_fini(&value);
}

void ph_spec_print(const struct ph_spec *spec, bool secrets, struct ph_text *out)
{
    struct ph_text line = PH_TEXT_INIT;
    uint64_t rows = ph_spec_rows(spec);
    for (const struct ph_spec_key *row; (row = ph_spec_next_row(&rows));)
        if (!row->aside)
            put_row(spec, row, secrets, &line);
    if (spec->argc)
        ph_text_put(&line, line.length ? " --" : "--");
    for (size_t i = 0; i < spec->argc; i++) {
        ph_text_put(&line, " ");
        put_word(spec->argv[i], &line);
    }
    ph_text_append(out, ph_text_str(&line), line.length);
    ph_text_fini(&line);
}

/* ---- Help ------------------------------------------------------------------------------------ */

void ph_spec_key_form(const struct ph_spec_key *row, struct ph_text *out)
{
    static const char *const forms[] = {
        [PH_KEY_TEXT] = "TEXT", [PH_KEY_NUMBER] = "N",   [PH_KEY_DURATION] = "D",
        [PH_KEY_SIZE] = "SIZE", [PH_KEY_SIGNAL] = "SIG", [PH_KEY_TAGS] = "A,B",
    };
    ph_text_printf(out, "  %s", row->name);
    if (row->type == PH_KEY_PAIR)
        ph_text_put(out, "NAME=TEXT");
    else if (row->type != PH_KEY_CHOICE)
        ph_text_printf(out, "=%s", forms[row->type]);
    for (size_t i = 0; row->type == PH_KEY_CHOICE && row->choices[i]; i++)
        ph_text_printf(out, "%s%s", i ? "|" : "=", row->choices[i]);
}

static bool has_default(const struct ph_spec_key *row)
{
    bool number = row->type == PH_KEY_NUMBER || row->type == PH_KEY_DURATION ||
                  row->type == PH_KEY_SIZE || row->type == PH_KEY_SIGNAL;
    return (number && row->fallback && row->fallback != PH_SPEC_AUTO) || row->type == PH_KEY_CHOICE;
}

void ph_spec_help(struct ph_text *out)
{
    static const char *const kinds[] = {
        [PH_KEY_ANY] = "",
        [PH_KEY_MODULE] = "  (module children)",
        [PH_KEY_PROCESS] = "  (OS processes)",
    };
    for (size_t i = 0; i < ph_spec_key_count(); i++) {
        const struct ph_spec_key *row = ph_spec_key_at(i);
        if (row->aside)
            continue;
        size_t start = out->length;
        ph_spec_key_form(row, out);
        bool more = has_default(row) || row->kind != PH_KEY_ANY;
        while (more && out->length - start < 42)
            ph_text_put(out, " ");
        if (has_default(row)) {
            ph_text_put(out, "  default ");
            ph_spec_key_write(row, row->fallback, out);
        }
        ph_text_printf(out, "%s\n", kinds[row->kind]);
    }
}
