#include "tui/console/complete.h"

#include <stdio.h>
#include <string.h>

#include "ipc/command/command.h"
#include "ipc/language/target_word.h"
#include "tui/view/page.h"

#define OPERATORS "=<>!~"

enum { NAMES_BYTES_MAX = 32 * 1024, WORD_MAX = 80 };

struct offer {
    const struct ph_model *model;
    const char *text; /* the line */
    size_t from;      /* where the word at the cursor begins */
    struct ph_text names;
};

/* A name that would need quotes is left out, because it would mean something else without them. */
static void add(struct offer *offer, const char *name, size_t length)
{
    if (!length || strcspn(name, "\n'\"$\\*?[#;()") < length ||
        offer->names.length > NAMES_BYTES_MAX)
        return;
    for (const char *at = ph_text_str(&offer->names); *at; at = strchr(at, '\n') + 1)
        if (strncmp(at, name, length) == 0 && at[length] == '\n')
            return;
    ph_text_printf(&offer->names, "%.*s\n", (int)length, name);
}

/* Without quotes some ids would select other children, or be an option. */
static void add_id(struct offer *offer, const char *id)
{
    if (!ph_target_word_is_reserved(id))
        add(offer, id, strlen(id));
}

static void add_list(struct offer *offer, const char *list)
{
    while (*(list += strspn(list, ", |"))) {
        size_t length = strcspn(list, ", |");
        add(offer, list, strncmp(list, "meta.KEY", 8) == 0 ? 5 : length);
        list += length;
    }
}

static void add_values(struct offer *offer, const char *field)
{
    const struct ph_data *nodes = offer->model->data[PH_SLOT_NODES];
    if (strcmp(field, "state") == 0) {
        add_list(offer, "running starting backoff moving stopping failed unknown stopped done");
        return;
    }
    if (strcmp(field, "mode") == 0)
        add_list(offer, "active passive");
    if (strcmp(field, "primary") == 0)
        add_list(offer, "true false");
    for (size_t i = 0; strcmp(field, "node") == 0 && i < ph_data_count(nodes); i++)
        add_list(offer, ph_json_str(&nodes->rows[i], "name"));
    void (*put)(struct offer *, const char *) = strcmp(field, "id") ? add_list : add_id;
    for (enum ph_slot slot = 0; slot < PH_SLOTS; slot++)
        for (size_t i = 0; i < ph_data_count(offer->model->data[slot]); i++)
            put(offer, ph_json_str(&offer->model->data[slot]->rows[i],
                                   strcmp(field, "tag") ? field : "tags"));
}

static size_t word_start(const char *text, size_t end)
{
    while (end && !strchr(" (" OPERATORS, text[end - 1]))
        end--;
    return end;
}

/* Copies the word before that at the cursor. True: an operator stands between them. */
static bool word_before(const struct offer *offer, char word[WORD_MAX])
{
    size_t end = offer->from;
    bool compares = false;
    for (; end && strchr(" (" OPERATORS, offer->text[end - 1]); end--)
        compares |= strchr(OPERATORS, offer->text[end - 1]) != NULL;
    size_t start = word_start(offer->text, end);
    snprintf(word, WORD_MAX, "%.*s", (int)(end - start), offer->text + start);
    return compares;
}

static bool is_among(const char *word, const char *words)
{
    char padded[WORD_MAX + 2];
    snprintf(padded, sizeof padded, " %s ", word);
    return strstr(words, padded) != NULL;
}

static void offer_expression(struct offer *offer, const struct ph_resolver *resolver)
{
    char word[WORD_MAX];
    if (word_before(offer, word))
        add_values(offer, word);
    else if (!*word || is_among(word, " and or not where filter sort group wait assert "))
        add_list(offer, resolver->fields);
    else
        add_list(offer, resolver->known(word) && !is_among(word, " unwell trouble primary ")
                            ? "= != < <= > >= =~"
                            : "and or");
}

static void offer_option(struct offer *offer, const struct ph_option *option, const char *valued)
{
    char name[WORD_MAX];
    snprintf(name, sizeof name, "%s%s", option->name, option->type == PH_OPTION_FLAG ? "" : "=");
    if (!valued)
        add_list(offer, name);
    else if (option->choices && strcmp(option->name, valued) == 0)
        add_list(offer, option->choices);
}

static void offer_arguments(struct offer *offer, const struct ph_command *command)
{
    char word[WORD_MAX];
    bool valued = word_before(offer, word);
    if (strstr(offer->text, " where ") || command->flags & PH_COMMAND_EXPR) {
        offer_expression(offer, ph_command_resolver(command));
    } else if (is_among(word, " to drain undrain leave node ")) {
        add_values(offer, "node");
    } else if (valued && is_among(word, " sort by ")) {
        add_list(offer, ph_command_resolver(command)->fields);
    } else {
        for (size_t i = 0; i < PH_OPTIONS_MAX && command->options[i].name; i++)
            offer_option(offer, &command->options[i], valued ? word : NULL);
        if (!valued && command->flags & (PH_COMMAND_TARGET | PH_COMMAND_WHERE))
            add_list(offer, "where");
        if (!valued && command->max)
            add_values(offer, "id");
    }
}

/* The command that the text begins with, or NULL. */
static const struct ph_command *command_of(const char *text)
{
    for (size_t i = 0; i < ph_command_count; i++) {
        size_t length = strlen(ph_commands[i].name);
        if (strncmp(ph_commands[i].name, text, length) == 0 && text[length] == ' ')
            return &ph_commands[i];
    }
    return NULL;
}

/* Those of keys that hold a word in capitals are commands of the node, which are offered anyway. */
static void offer_commands(struct offer *offer, unsigned page)
{
    offer->from = 0;
    for (size_t i = 0; i < ph_command_count; i++)
        add(offer, ph_commands[i].name, strlen(ph_commands[i].name));
    for (const struct ph_binding *binding = NULL; (binding = ph_keys_next(binding, page));)
        if (!strstr(binding->command, " ID") && !strstr(binding->command, " NODE"))
            add(offer, binding->command, strlen(binding->command));
}

static struct offer begin(const struct ph_line *line, const struct ph_model *model)
{
    const char *text = ph_text_str(&line->text);
    return (struct offer){.model = model, .text = text, .from = word_start(text, line->cursor)};
}

static void finish(struct offer *offer, struct ph_line *line)
{
    if (!ph_line_complete(line, offer->from, ph_text_str(&offer->names)))
        ph_text_put(&line->hint, "nothing is known that begins so");
    ph_text_fini(&offer->names);
}

void ph_complete_command(struct ph_line *line, const struct ph_model *model, unsigned page)
{
    struct offer offer = begin(line, model);
    const char *argument;
    if (offer.from && command_of(offer.text)) {
        offer_arguments(&offer, command_of(offer.text));
    } else if (offer.from && ph_keys_command(offer.text, page, &argument) &&
               ph_keys_command(offer.text, page, &argument)->group == PH_GROUP_FIND) {
        ph_complete_filter(line, model, page);
        return;
    } else {
        offer_commands(&offer, page);
    }
    finish(&offer, line);
}

void ph_complete_filter(struct ph_line *line, const struct ph_model *model, unsigned page)
{
    struct offer offer = begin(line, model);
    if (page != PH_PAGE_LOGS)
        offer_expression(&offer,
                         command_of(page == PH_PAGE_EVENTS ? "timeline " : "top ")->resolver);
    finish(&offer, line);
}
