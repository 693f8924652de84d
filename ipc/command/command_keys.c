/* The commands keys, invite, key allow and key revoke: who may link with this node. */
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "ipc/command/command_run.h"
#include "ipc/command/settings.h"
#include "ipc/link/keys.h"
#include "ipc/link/links.h"

/* The keys of this node; NULL: it has none, which was said. */
static struct ph_keys *keys_of(struct ph_session *session, int *rc)
{
    struct ph_links *links = ph_session_links(session);
    struct ph_keys *keys = links ? ph_links_keys(links) : NULL;
    if (!keys)
        *rc = ph_session_error(session, NULL, PH_EREFUSED,
                               "this node has no keys: `prochub keygen DIR` makes them, and "
                               "`prochub node --keys DIR --listen …` uses them");
    return keys;
}

static void put_key(void *arg, const char *name, const struct ph_key *key, bool revoked)
{
    struct ph_rows *rows = arg;
    char text[PH_KEY_TEXT + 1];
    ph_key_write(key, text);
    ph_rows_str(rows, name);
    ph_rows_str(rows, revoked ? "revoked" : "allowed");
    ph_rows_str(rows, text);
    ph_rows_end_row(rows);
}

int ph_command_keys(struct ph_session *session, const struct ph_args *args)
{
    static const struct ph_column columns[] = {
        {.key = "name", .type = PH_COLUMN_TEXT},
        {.key = "state", .type = PH_COLUMN_TEXT},
        {.key = "key", .type = PH_COLUMN_TEXT},
    };
    int rc = 0;
    struct ph_keys *keys = keys_of(session, &rc);
    (void)args;
    if (!keys)
        return rc;
    struct ph_rows *rows = ph_session_rows(session, "key", columns, PH_COUNT_OF(columns), false);
    ph_keys_each(keys, put_key, rows);
    return ph_rows_finish(rows);
}

int ph_command_invite(struct ph_session *session, const struct ph_args *args)
{
    char invitation[PH_INVITATION_MAX + 1];
    const char *name = args->words[0]->text;
    struct ph_error error = {0};
    int rc = 0;
    struct ph_keys *keys = keys_of(session, &rc);
    if (!keys)
        return rc;
    rc = ph_keys_invite(keys, name, ph_links_endpoint(ph_session_links(session)), invitation,
                        &error);
    if (rc < 0)
        return ph_session_error(session, args->words[0], rc, "%s", error.text);
    ph_links_keys_changed(ph_session_links(session));
    const struct ph_settings *settings = session->place.settings;
    const char *cluster = settings ? ph_settings_get(settings, PH_SETTING_CLUSTER) : NULL;
    bool named = cluster && *cluster;
    ph_session_note(session,
                    "this line has a secret key. On the other machine: prochub keygen keys LINE, "
                    "then prochub node --name %s --keys keys --listen tcp://ADDRESS:PORT --join %s"
                    "%s%s",
                    name, ph_links_endpoint(ph_session_links(session)), named ? " --cluster " : "",
                    named ? cluster : "");
    return ph_session_answer(session, invitation, "invitation",
                             PH_VALUES(PH_STR("invitation", invitation), PH_STR("name", name)));
}

/* The other nodes are told also if the write fails, because the change holds here already.
 * `known`: the command has changed nothing, and so a node that may not write has nothing to do. */
static int save_and_tell(struct ph_session *session, const struct ph_word *name, bool known)
{
    struct ph_links *links = ph_session_links(session);
    struct ph_error error = {0};
    int rc = ph_keys_save_name(ph_links_keys(links), name->text, &error);
    ph_links_keys_changed(links);
    if (rc == 0 || (known && ph_keys_is_denied(rc)))
        return 0;
    return ph_session_error(session, name, PH_EFAILED,
                            "the change holds, but this node has yet to write it: %s", error.text);
}

static int say_changed(struct ph_session *session, uint64_t changed)
{
    return ph_session_answer(session, NULL, "keys_changed",
                             PH_VALUES(PH_NUMBER("changed", UINT, changed)));
}

int ph_command_key_allow(struct ph_session *session, const struct ph_args *args)
{
    const struct ph_word *text = args->words[1];
    struct ph_error error = {0};
    struct ph_key key;
    int rc = 0;
    struct ph_keys *keys = keys_of(session, &rc);
    if (!keys)
        return rc;
    if (!ph_key_read(text->text, strlen(text->text), &key))
        return ph_session_error(session, text, PH_EUSAGE,
                                "that is no key: write the %d characters of the node's node.pub",
                                PH_KEY_TEXT);
    int changed = ph_keys_set(keys, args->words[0]->text, &key, false, &error);
    if (changed < 0)
        return ph_session_error(session, args->words[0], changed, "%s", error.text);
    rc = save_and_tell(session, args->words[0], changed == 0);
    return rc < 0 ? rc : say_changed(session, (uint64_t)changed);
}

struct revocation {
    const char *name;
    struct ph_key *keys;
    size_t count;
};

static void collect(void *arg, const char *name, const struct ph_key *key, bool revoked)
{
    struct revocation *revocation = arg;
    if (revoked || strcmp(name, revocation->name) != 0)
        return;
    revocation->keys = ph_realloc(revocation->keys, (revocation->count + 1) * sizeof *key);
    revocation->keys[revocation->count++] = *key;
}

int ph_command_key_revoke(struct ph_session *session, const struct ph_args *args)
{
    struct revocation revocation = {.name = args->words[0]->text};
    struct ph_error error = {0};
    int rc = 0;
    struct ph_keys *keys = keys_of(session, &rc);
    if (!keys)
        return rc;
    ph_keys_each(keys, collect, &revocation);
    for (size_t i = 0; i < revocation.count && rc >= 0; i++)
        rc = ph_keys_set(keys, revocation.name, &revocation.keys[i], true, &error);
    ph_free(revocation.keys);
    int saved = save_and_tell(session, args->words[0], false);
    if (saved < 0)
        return saved;
    if (rc < 0)
        return ph_session_error(session, args->words[0], rc, "%s", error.text);
    if (!revocation.count)
        return ph_session_error(session, args->words[0], PH_ENOTFOUND,
                                "no key is allowed for that name");
    if (strcmp(revocation.name, ph_node_name(session->node)) == 0)
        ph_session_note(session,
                        "that is this node: it needs new keys to link with the others again");
    return say_changed(session, revocation.count);
}
