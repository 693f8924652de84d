/*
 * The keys of the links: the pair of this node, and the keys that may link with it.
 *
 * A directory has them as text, 43 characters of base64url for each key of 32 bytes:
 *
 *   node.key          the secret key of this node; readable only for its owner
 *   node.pub          its public key
 *   allowed/NAME.pub  one line for each key that may link as NAME: "KEY", or "revoked KEY"
 *
 * Linked nodes tell each other their lists, so a key is allowed on one node and known on all. A
 * revoked key stays revoked: whatever order two lists arrive in, the result is the same. So who is
 * allowed can admit others, and can be revoked by each of them.
 *
 * Any thread: the lock of the list is held briefly. Only functions that use files wait for each
 * other.
 */
#ifndef PH_IPC_LINK_KEYS_H
#define PH_IPC_LINK_KEYS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/limits.h"
#include "engine/base/text.h"
#include "engine/prochub.h"

enum {
    PH_KEY_BYTES = 32,
    PH_KEY_TEXT = 43,
    PH_KEYS_MAX = 4096, /* keys in a list, with revoked ones */
    PH_INVITATION_MAX = 2 * (PH_NAME_MAX + PH_KEY_TEXT + 2) + PH_ENDPOINT_MAX,
};

struct ph_key {
    uint8_t bytes[PH_KEY_BYTES];
};

void ph_key_write(const struct ph_key *, char text[PH_KEY_TEXT + 1]);
bool ph_key_read(const char *text, size_t length, struct ph_key *);

/* ---- Files ----------------------------------------------------------------------------------- */

/* Creates a directory with new keys. With an invitation it has the secret key from there, and the
 * node that invites is allowed. PH_EREFUSED if the directory has keys already. */
PH_MUST_CHECK int ph_keys_generate(const char *directory, const char *invitation,
                                   struct ph_error *);

struct ph_keys;

/* Reads a directory. `name` is that of this node. PH_EUSAGE names the file and line that is
 * wrong. */
PH_MUST_CHECK int ph_keys_open(const char *directory, const char *name, struct ph_keys **,
                               struct ph_error *);
void ph_keys_close(struct ph_keys *);
/* Reads the list again. Revoked keys stay, and so do keys that are not written yet, unless their
 * write was denied: call ph_keys_save afterwards. If a file is wrong, or allowed/ has gone, nothing
 * changes. */
PH_MUST_CHECK int ph_keys_reload(struct ph_keys *, struct ph_error *);
/* Adds the changes of the list to the files, or to that of one name. Edits in them stay. What a
 * file does not take, also because it is wrong, is left for the next call. The result is a denial
 * only if all failures are. */
PH_MUST_CHECK int ph_keys_save(struct ph_keys *, struct ph_error *);
PH_MUST_CHECK int ph_keys_save_name(struct ph_keys *, const char *name, struct ph_error *);
/* Does that result of a save mean that the node may not write? Then somebody else keeps the files.
 */
bool ph_keys_is_denied(int rc);

/* ---- The list -------------------------------------------------------------------------------- */

/* Allows a key for a name, or revokes it. Returns 1 if that is news, 0 if not, PH_EREFUSED if the
 * key to allow was revoked or belongs to another name, PH_ELIMIT. Call ph_keys_save afterwards. */
PH_MUST_CHECK int ph_keys_set(struct ph_keys *, const char *name, const struct ph_key *,
                              bool revoked, struct ph_error *);
/* Creates a key pair for a node of that name, and allows it. The invitation has all that the node
 * needs to link with this one, which answers at `endpoint`. It is as secret as the key in it. */
PH_MUST_CHECK int ph_keys_invite(struct ph_keys *, const char *name, const char *endpoint,
                                 char invitation[PH_INVITATION_MAX + 1], struct ph_error *);

/* The name that the key may link as; false: none. */
bool ph_keys_name_of(struct ph_keys *, const struct ph_key *, char name[PH_NAME_MAX + 1]);
/* Key number `turn` to try with a node that is probably called `name` ("": unknown): first those of
 * that name, then all others. False: there are no more. */
bool ph_keys_candidate(struct ph_keys *, const char *name, unsigned turn, struct ph_key *);
void ph_keys_own(const struct ph_keys *, struct ph_key *secret, struct ph_key *open);

/* Calls `fn` with each key, sorted by name. `fn` must not call functions of this header. */
void ph_keys_each(struct ph_keys *,
                  void (*fn)(void *arg, const char *name, const struct ph_key *, bool revoked),
                  void *arg);
/* Changes with the list. */
uint64_t ph_keys_version(struct ph_keys *);

/* The list as bytes for other nodes, and the way back. ph_keys_merge returns 1 if it had news, 0 if
 * not, PH_EUSAGE if the bytes are invalid. */
void ph_keys_pack(struct ph_keys *, struct ph_text *);
PH_MUST_CHECK int ph_keys_merge(struct ph_keys *, const void *bytes, size_t length);

#endif
