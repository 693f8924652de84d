/*
 * The variables of a script, and their replacement in statements, together with that of `~/`
 * (home.h).
 *
 * `let` sets a variable. A variable that was never set is taken from the environment. Limits: 1,024
 * variables, 1 MiB for each value, 4 MiB for a statement after the replacement. Only for one thread
 * at a time.
 */
#ifndef PH_IPC_LANGUAGE_VARIABLES_H
#define PH_IPC_LANGUAGE_VARIABLES_H

#include "engine/base/text.h"
#include "ipc/language/script.h"

enum {
    PH_VARIABLES_MAX = 1024,
    PH_VARIABLE_BYTES_MAX = 1024 * 1024,
    PH_REPLACED_BYTES_MAX = 4 * 1024 * 1024,
};

struct ph_variables;

struct ph_variables *ph_variables_create(void);
void ph_variables_destroy(struct ph_variables *); /* may be NULL */

/* [A-Za-z_][A-Za-z0-9_]{0,63} */
bool ph_variable_name_is_valid(const char *name);

/* Sets the variable. Name and value are copied. PH_ELIMIT if a limit is exceeded. */
PH_MUST_CHECK int ph_variables_set(struct ph_variables *, const char *name, const char *value);

/* The value of the variable, else that of the environment, else NULL. Valid until the next set. */
const char *ph_variables_get(const struct ph_variables *, const char *name);

/* A statement after the replacement. It points into the original one. */
struct ph_replaced {
    struct ph_statement statement;
    struct ph_word *words; /* NULL: nothing was replaced */
    struct ph_text texts;
};

/* PH_EUSAGE if a variable is not set. After an error there is nothing to free. */
PH_MUST_CHECK int ph_statement_replace(const struct ph_statement *, const struct ph_variables *,
                                       struct ph_replaced *, struct ph_script_error *);
void ph_replaced_fini(struct ph_replaced *);

/* Is there anything to replace? `~/` counts, too. */
bool ph_statement_has_variable(const struct ph_statement *);

#endif
