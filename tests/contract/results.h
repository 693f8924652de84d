/* What the tests of results through the shared library have in common. */
#ifndef PH_TESTS_CONTRACT_RESULTS_H
#define PH_TESTS_CONTRACT_RESULTS_H

#include "tests/contract/library.h"

/* The script fails with that code and a message that has `said` in it. It prints `wanted` unless
 * that is NULL. */
static inline void refuse(struct ph_shell *shell, const char *script, int code, const char *said,
                          const char *wanted)
{
    char seen[SEEN_BYTES] = "";
    const struct ph_shell_options options = {.form = "tsv", .output = see_output, .arg = seen};
    struct ph_error error = {0};
    int rc = ph_shell_run(shell, script, &options, &error);
    if (rc != code || !strstr(error.text, said))
        fail_msg("%s: %d %s", script, rc, error.text);
    if (wanted)
        assert_string_equal(seen, wanted);
}

/* The script prints `part`, whether it succeeds or not. */
static inline void prints(struct ph_shell *shell, const char *form, const char *script,
                          const char *part)
{
    char seen[SEEN_BYTES] = "";
    const struct ph_shell_options options = {.form = form, .output = see_output, .arg = seen};
    int rc = ph_shell_run(shell, script, &options, NULL);
    if (!strstr(seen, part))
        fail_msg("%s: %d, and no '%s' in '%s'", script, rc, part, seen);
}

static inline struct ph_ids ids_of(const char *range)
{
    struct ph_ids ids = {0};
    assert_int_equal(ph_ids_add_range(&ids, range, NULL), 0);
    return ids;
}

static inline struct ph_spec *module_spec(const char *module)
{
    struct ph_spec *spec = ph_spec_create();
    assert_int_equal(ph_spec_set(spec, "module", module, NULL), 0);
    return spec;
}

static inline struct ph_spec *program_spec(const char *program)
{
    struct ph_spec *spec = ph_spec_create();
    assert_int_equal(ph_spec_set(spec, "stdin", "open", NULL), 0);
    assert_int_equal(ph_spec_add_arg(spec, program, NULL), 0);
    return spec;
}

static inline unsigned long long pid_of(struct ph_hub *hub, const char *id)
{
    struct ph_child_item *child;
    assert_int_equal(ph_find(hub, id, &child), 0);
    unsigned long long pid = child->info.pid;
    ph_child_item_destroy(child);
    assert_true(pid > 0);
    return pid;
}

static inline bool see_place(void *seen, const struct ph_op_outcome *outcome)
{
    SEE(seen, ";%s %d %d %s %llu;", outcome->id, outcome->changed, outcome->code, outcome->node,
        (unsigned long long)outcome->pid);
    return true;
}

/* The op ends, and has this outcome among its own. */
static inline void has_outcome(struct ph_op *op, const struct ph_op_outcome *outcome)
{
    char seen[SEEN_BYTES] = "", wanted[SEEN_BYTES] = "";
    assert_int_equal(ph_op_wait(op, SOON_MS, NULL), 0);
    ph_op_each(op, see_place, seen);
    see_place(wanted, outcome);
    if (!strstr(seen, wanted))
        fail_msg("no '%s' in '%s'", wanted, seen);
}
#define HAS_OUTCOME(op, ...) has_outcome(op, &(const struct ph_op_outcome){__VA_ARGS__})

#endif
