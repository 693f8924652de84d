/*
 * A sink that makes one JSON array of JSON lines. A list that other nodes send is asked for as
 * lines, so that it can come from one node after the other, and is closed however they end.
 *
 * For one thread. It keeps one unfinished line at most.
 */
#ifndef PH_IPC_OUTPUT_JSON_LIST_H
#define PH_IPC_OUTPUT_JSON_LIST_H

#include <stdbool.h>

#include "engine/base/text.h"
#include "engine/prochub.h"
#include "ipc/output/row.h"

struct ph_json_list {
    struct ph_sink sink; /* takes the lines; notes pass through */
    struct ph_sink *outer;
    struct ph_text line; /* its end has not come yet */
    bool open;
};

void ph_json_list_begin(struct ph_json_list *, struct ph_sink *outer);
/* Closes the array, without an unfinished line. If it has no member, it is printed only if
 * `even_empty`. Returns the result of the outer sink. */
PH_MUST_CHECK int ph_json_list_end(struct ph_json_list *, bool even_empty);

#endif
