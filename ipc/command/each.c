#include "ipc/command/each.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"

struct ph_each_list {
    const char *value; /* that of the next id */
    const char *end;   /* behind the closing brace; NULL: the list is not checked yet */
};

static bool is_digit(char byte)
{
    return byte >= '0' && byte <= '9';
}

static void make_plain(struct ph_each *each, const struct ph_word *word)
{
    snprintf(each->id, sizeof each->id, "%s", word->text);
    size_t end = strlen(each->id);
    while (end && !is_digit(each->id[end - 1]))
        end--;
    size_t from = end;
    while (from && is_digit(each->id[from - 1]))
        from--;
    each->number = from;
    each->number_length = end - from;
}

static void make_ranged(struct ph_each *each)
{
    const struct ph_target_word *word = &each->word;
    char number[32];
    snprintf(number, sizeof number, "%0*llu", (int)word->width, (unsigned long long)each->at);
    snprintf(each->id, sizeof each->id, "%.*s%s%s", (int)word->prefix_length, word->text, number,
             word->suffix);
    each->number = word->prefix_length;
    each->number_length = strlen(number);
}

void ph_each_begin(struct ph_each *each, const struct ph_word *word)
{
    struct ph_script_error unused;
    *each = (struct ph_each){0};
    if (ph_target_word_read(word, &each->word, &unused) == 0 &&
        each->word.form == PH_TARGET_RANGE && each->word.prefix_length < PH_ID_MAX) {
        each->at = each->word.first;
        make_ranged(each);
    } else {
        each->word.form = PH_TARGET_ID;
        make_plain(each, word);
    }
}

uint64_t ph_each_count(const struct ph_word *word)
{
    struct ph_each each;
    ph_each_begin(&each, word);
    return each.word.form == PH_TARGET_RANGE ? each.word.last - each.word.first + 1 : 1;
}

bool ph_each_next(struct ph_each *each)
{
    if (each->word.form != PH_TARGET_RANGE || each->at == each->word.last)
        return false;
    each->at++;
    make_ranged(each);
    return true;
}

/* Appends what a percent sign and the `letter` behind it stand for. */
static int put_sign(const struct ph_each *each, char letter, struct ph_text *out,
                    struct ph_error *error)
{
    if (letter == 'i' && each->number_length)
        ph_text_append(out, each->id + each->number, each->number_length);
    else if (letter == 'i')
        return ph_error_set(error, PH_EUSAGE, "%.80s has no number for %%i", each->id);
    else if (letter == 'n')
        ph_text_put(out, each->id);
    else if (letter == '%')
        ph_text_put(out, "%");
    else
        return ph_error_set(error, PH_EUSAGE,
                            "with each=yes write %%i for the number in the id, %%n for the id, "
                            "and %%%% for a percent sign; %%{a,b} has a value for each id");
    return 0;
}

/* Appends the next value of the list. */
static int put_value(const struct ph_each *each, struct ph_each_list *list, struct ph_text *out,
                     struct ph_error *error)
{
    const char *at = list->value;
    int rc = 0;
    for (; *at != ',' && *at != '}' && rc == 0; at++) {
        bool sign = *at == '%';
        at += sign;
        if (!*at)
            break;
        if (sign && *at != ',' && *at != '}')
            rc = put_sign(each, *at, out, error);
        else
            ph_text_append(out, at, 1);
    }
    list->value = at + (*at == ',');
    return rc;
}

/* Counts the values of the list that begins at `at`, and finds its end. */
static int check_list(const struct ph_each *each, const char *at, const char **end,
                      struct ph_error *error)
{
    uint64_t count = 1;
    for (; *at != '}'; at++) {
        count += *at == ',';
        at += *at == '%';
        if (!*at)
            return ph_error_set(error, PH_EUSAGE, "%%{ lacks its }; quote a list with blanks");
    }
    if (each->count && count != each->count)
        return ph_error_set(
            error, PH_EUSAGE,
            "the list has %llu values for %llu ids: give one for each id, and write "
            "%%, for a comma in a value",
            (unsigned long long)count, (unsigned long long)each->count);
    *end = at + 1;
    return 0;
}

/* The place in the next list of the line. For the first id that is `unread`. */
static struct ph_each_list *next_list(struct ph_each_lists *lists, struct ph_each_list unread)
{
    if (lists->next == lists->count) {
        lists->places = ph_realloc(lists->places, (lists->count + 1) * sizeof *lists->places);
        lists->places[lists->count++] = unread;
    }
    return &lists->places[lists->next++];
}

/* Appends the id's value of the list at `*text`, which goes behind the closing brace. */
static int put_listed(const struct ph_each *each, const char **text, struct ph_text *out,
                      struct ph_error *error)
{
    struct ph_each_list unread = {.value = *text};
    struct ph_each_list *list = each->lists ? next_list(each->lists, unread) : &unread;
    int rc = put_value(each, list, out, error);
    if (rc == 0 && !list->end)
        rc = check_list(each, *text, &list->end, error);
    if (rc == 0)
        *text = list->end;
    return rc;
}

int ph_each_fill(const struct ph_each *each, const char *text, struct ph_text *out,
                 struct ph_error *error)
{
    for (const char *sign; (sign = strchr(text, '%'));) {
        ph_text_append(out, text, (size_t)(sign - text));
        text = sign + (sign[1] ? 2 : 1);
        int rc = sign[1] == '{' ? put_listed(each, &text, out, error)
                                : put_sign(each, sign[1], out, error);
        if (rc)
            return rc;
    }
    ph_text_put(out, text);
    return 0;
}
