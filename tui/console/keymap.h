/*
 * The keys that the operator has bound to commands with `bind`. They go before those of the key
 * table. At most PH_KEYMAP_MAX. A zeroed struct is empty. Only for the UI thread.
 */
#ifndef PH_TUI_CONSOLE_KEYMAP_H
#define PH_TUI_CONSOLE_KEYMAP_H

#include "engine/base/error.h"

enum { PH_KEYMAP_MAX = 64 };

struct ph_keymap {
    struct ph_bound_key {
        unsigned pages; /* a bit for each */
        int key;
        char *name, *command;
    } list[PH_KEYMAP_MAX];
    size_t count;
};

void ph_keymap_fini(struct ph_keymap *);

/* Reads "VIEW KEY COMMAND". Without a command the key gets its usual meaning back. */
PH_MUST_CHECK int ph_keymap_bind(struct ph_keymap *, const char *text, struct ph_error *);
/* The command of a key in a page, or NULL. */
const char *ph_keymap_find(const struct ph_keymap *, int key, unsigned page);

#endif
