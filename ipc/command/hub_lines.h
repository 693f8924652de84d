/*
 * The `hub create` lines that one pass over a configuration has met. Of several values for an
 * option of one hub the first counts, as at the start of the node. Otherwise each reload would set
 * one after the other. The hub is told of them as one configuration: with each line for itself,
 * the keys of the others would be new at each reload, and undo a `hub set` of a command.
 *
 * For the thread of the pass.
 */
#ifndef PH_IPC_COMMAND_HUB_LINES_H
#define PH_IPC_COMMAND_HUB_LINES_H

#include <stdbool.h>
#include <stddef.h>

struct ph_hub_options;
struct ph_text;

struct ph_hub_lines {
    struct ph_hub_line *list;
    size_t count;
};

void ph_hub_lines_fini(struct ph_hub_lines *);

/* Notes the first line for the hub. The options are copied. */
void ph_hub_lines_put(struct ph_hub_lines *, const char *hub, const struct ph_hub_options *);
/* The file stops the hub, so that a later line may create it in another way. */
void ph_hub_lines_forget(struct ph_hub_lines *, const char *hub);
/* The options of the hub's lines so far, or NULL; the caller adds those of a further line. Borrowed
 * until the next change. */
struct ph_hub_options *ph_hub_lines_find(const struct ph_hub_lines *, const char *hub);

/* Appends those of the `wanted` options that the lines still have. */
void ph_hub_lines_keep(const struct ph_hub_lines *, const char *hub,
                       const struct ph_hub_options *wanted, struct ph_text *said);

/* Do the `earlier` lines name the key of an option, KEY=VALUE, with another value? */
bool ph_hub_line_contradicts(const struct ph_hub_options *earlier, const char *option);

#endif
