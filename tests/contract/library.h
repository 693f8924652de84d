/* What the tests of the shared library have in common. They use nothing but <prochub.h>. */
#ifndef PH_TESTS_CONTRACT_LIBRARY_H
#define PH_TESTS_CONTRACT_LIBRARY_H

#include <prochub.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { SOON_MS = 60000, SEEN_BYTES = 4096 };

struct embedded {
    struct ph_node *node;
    struct ph_hub *hub;
    struct ph_shell *shell;
};

/* Callbacks describe what they get in a text of SEEN_BYTES. */
#define SEE(seen, ...) snprintf(strchr(seen, 0), SEEN_BYTES - strlen(seen), __VA_ARGS__)

static inline struct embedded embed_with(const char *name, const struct ph_listen_options *links,
                                         const struct ph_strategies *strategies)
{
    const struct ph_node_config config = {
        .name = name, .keeper_path = PH_KEEPER_PATH, .strategies = strategies};
    struct embedded made;
    assert_int_equal(ph_node_create(&config, &made.node, NULL), 0);
    if (links)
        assert_int_equal(ph_node_listen(made.node, links, NULL), 0);
    assert_int_equal(ph_hub_create(made.node, "default", NULL, 0, &made.hub, NULL), 0);
    assert_int_equal(ph_shell_open(made.hub, &made.shell), 0);
    return made;
}

static inline struct embedded embed(const char *name, const struct ph_listen_options *links)
{
    return embed_with(name, links, NULL);
}

static inline void end(struct embedded *embedded)
{
    ph_shell_close(embedded->shell);
    ph_hub_put(embedded->hub);
    ph_node_destroy(embedded->node);
}

static inline bool see_output(void *seen, const char *bytes, size_t length)
{
    SEE(seen, "%.*s", (int)length, bytes);
    return true;
}

/* The script succeeds, and prints `wanted` unless that is NULL. */
static inline void run(struct ph_shell *shell, const char *script, const char *wanted)
{
    char seen[SEEN_BYTES] = "";
    const struct ph_shell_options options = {.form = "tsv", .output = see_output, .arg = seen};
    struct ph_error error = {0};
    if (ph_shell_run(shell, script, &options, &error) < 0)
        fail_msg("%s", error.text);
    if (wanted)
        assert_string_equal(seen, wanted);
}

static inline bool see_child(void *seen, const struct ph_child_item *child)
{
    SEE(seen, "%s %s on %s", child->info.id, ph_state_name(child->info.state), child->node);
    for (size_t i = 0; i < child->tag_count; i++)
        SEE(seen, " #%s", child->tags[i]);
    for (size_t i = 0; i < child->meta_count; i++)
        SEE(seen, " %s=%s", child->meta[i].key, child->meta[i].value);
    SEE(seen, ";");
    return true;
}

static inline void expect_children(struct ph_hub *hub, const char *query, const char *wanted)
{
    char seen[SEEN_BYTES] = "";
    assert_int_equal(ph_children(hub, query, see_child, seen, NULL), 0);
    assert_string_equal(seen, wanted);
}

static inline bool see_line(void *seen, const struct ph_log_item *line)
{
    SEE(seen, "%s %d %s;", line->id, (int)line->seq, line->text);
    return strcmp(line->text, "last") != 0;
}

static inline void expect_logs(struct ph_hub *hub, const char *query, const char *wanted)
{
    char seen[SEEN_BYTES] = "";
    assert_int_equal(ph_logs(hub, query, see_line, seen, NULL), 0);
    assert_string_equal(seen, wanted);
}

#endif
