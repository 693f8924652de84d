/*
 * The `hub create` lines that one pass over a configuration has met. Of several lines for one hub
 * the first one counts, as at the start of the node, where it creates the hub. Otherwise each
 * reload would set the options of one line after the other. For the thread of the pass.
 */
#ifndef PH_IPC_COMMAND_HUB_LINES_H
#define PH_IPC_COMMAND_HUB_LINES_H

#include <stdbool.h>
#include <stddef.h>

struct ph_hub;
struct ph_hub_options;

struct ph_hub_lines {
    struct ph_hub_line *list;
    size_t count;
};

void ph_hub_lines_fini(struct ph_hub_lines *);

/* Notes the line that counts for the hub, in place of an earlier one. The options are copied. */
void ph_hub_lines_put(struct ph_hub_lines *, const char *hub, const struct ph_hub_options *);
/* The file stops the hub, so that a later line may create it in another way. */
void ph_hub_lines_forget(struct ph_hub_lines *, const char *hub);
/* The options of the line that counts, or NULL. Borrowed until the next change. */
const struct ph_hub_options *ph_hub_lines_find(const struct ph_hub_lines *, const char *hub);

/* Does a `later` line only ask for what the `first` one means, or for what the hub has with it? The
 * hub is NULL if it does not run yet. */
bool ph_hub_line_agrees(const struct ph_hub_options *later, const struct ph_hub_options *first,
                        const struct ph_hub *);

#endif
