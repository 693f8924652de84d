/* Reads the failures in the report of a command, and takes them out of its undo (undo.h). */
#include "tui/console/undo.h"

#include <stdlib.h>
#include <string.h>

#include "ipc/language/script.h"
#include "tui/view/want.h"

/* The list in the last line `failed [...]`, and all behind it; "": there is none. */
static const char *last_failures(const char *output)
{
    const char *list = "";
    while ((output = strstr(output, "\nfailed "))) {
        output += strlen("\nfailed ");
        output += strspn(output, " ");
        list = *output == '[' ? output : list;
    }
    return list;
}

/* After another failure the change may still happen: a stop that timed out goes on, and a child
 * whose move was refused stays pinned. */
static bool did_nothing(const struct ph_json *failure)
{
    return ph_json_is(failure, "class", ph_class_name(PH_CLASS_NOT_FOUND));
}

/* Each failure is read alone, because all together may have more fields than an object can. A quote
 * within a text is escaped, so the two marks occur only between texts. */
static void read_failures(const char *list, struct ph_data *failures)
{
    struct ph_text object = PH_TEXT_INIT;
    const char *line_end = list + strcspn(list, "\n"), *end;
    for (; (list = strstr(list, "{\"id\":")) && (end = strstr(list, ",\"message\":")) &&
           end < line_end;
         list = end) {
        ph_text_clear(&object);
        ph_text_printf(&object, "%.*s}", (int)(end - list), list);
        if (ph_data_add(failures, object.data, object.length) < 0)
            break;
    }
    ph_text_fini(&object);
}

/* A report joins neighbours with the same failure to a range, `w-[3..9]`, whose numbers have no
 * leading zeros. */
static bool stands_for(const char *name, const char *id)
{
    const char *range = strrchr(name, '[');
    char *rest;
    if (strcmp(name, id) == 0)
        return true;
    if (!range || strncmp(name, id, (size_t)(range - name)) != 0)
        return false;
    const char *digits = id + (range - name);
    if (!*digits || digits[strspn(digits, "0123456789")] || (digits[0] == '0' && digits[1]))
        return false;
    unsigned long long number = strtoull(digits, NULL, 10), low = strtoull(range + 1, &rest, 10);
    return strncmp(rest, "..", 2) == 0 && low <= number && number <= strtoull(rest + 2, NULL, 10);
}

static bool is_untouched(const struct ph_data *failures, const char *id)
{
    for (size_t i = 0; i < failures->count; i++)
        if (stands_for(ph_json_str(&failures->rows[i], "id"), id) &&
            did_nothing(&failures->rows[i]))
            return true;
    return false;
}

void ph_undo_narrow(struct ph_text *undo, const char *output)
{
    struct ph_script *script;
    struct ph_script_error ignored = {0};
    if (!undo->length || ph_script_parse("undo", undo->data, undo->length, &script, &ignored) < 0)
        return;
    const struct ph_statement *statement = ph_script_at(script, 0);
    struct ph_data *failures = ph_data_create(0);
    struct ph_text rest = PH_TEXT_INIT;
    read_failures(last_failures(output), failures);
    for (size_t i = 1; i < statement->argv; i++) {
        if (is_untouched(failures, statement->words[i].text))
            continue;
        ph_text_printf(&rest, "%s ", rest.length ? "" : statement->words[0].text);
        ph_put_word(&rest, statement->words[i].text);
    }
    ph_data_destroy(failures);
    ph_script_destroy(script);
    ph_text_fini(undo);
    *undo = rest;
}
