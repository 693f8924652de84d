#include "ipc/link/keys_share.h"

#include "engine/base/thread.h"
#include "engine/node/host.h"

enum {
    LOOK_MS = 20,          /* pause between two looks whether the writer has ended */
    WRITE_AGAIN_MS = 2000, /* pause after a write that has failed */
};

void ph_keys_share_put(const struct ph_keys_share *share, struct ph_text *frame)
{
    const char kind = PH_KEYS_FRAME;
    ph_text_append(frame, &kind, 1);
    ph_keys_pack(share->keys, frame);
}

bool ph_keys_share_is(const struct ph_keys_share *share, const void *bytes, size_t length)
{
    return share->keys && length && *(const char *)bytes == PH_KEYS_FRAME;
}

bool ph_keys_share_take(struct ph_keys_share *share, const void *bytes, size_t length)
{
    return ph_keys_merge(share->keys, (const char *)bytes + 1, length - 1) > 0;
}

/* ---- Writing --------------------------------------------------------------------------------- */

void ph_keys_share_changed(struct ph_keys_share *share)
{
    share->due = true;
    share->again_ms = 0;
}

static void *write_list(void *arg)
{
    struct ph_keys_share *share = arg;
    share->rc = ph_keys_save(share->keys, &share->error);
    atomic_store_explicit(&share->ended, true, memory_order_relaxed);
    return NULL;
}

static bool note_failure(void *text, struct ph_hub *hub)
{
    ph_hub_note(hub, "keys_unsaved", text);
    return true;
}

/* A failure is said once for each version of the list, since the next may have a revocation. */
static void take_result(struct ph_keys_share *share, struct ph_node *node, uint64_t now_ms)
{
    if (share->rc && share->said != share->version) {
        ph_node_each_hub(node, note_failure, share->error.text);
        share->said = share->version;
    }
    if (share->rc && !ph_keys_is_denied(share->rc) && !share->due) {
        share->due = true;
        share->again_ms = now_ms + WRITE_AGAIN_MS;
    }
}

int ph_keys_share_turn(struct ph_keys_share *share, struct ph_node *node, uint64_t now_ms)
{
    if (share->writes) {
        if (!atomic_load_explicit(&share->ended, memory_order_relaxed))
            return LOOK_MS;
        pthread_join(share->writer, NULL);
        share->writes = false;
        take_result(share, node, now_ms);
    }
    if (!share->due)
        return -1;
    if (now_ms < share->again_ms)
        return (int)(share->again_ms - now_ms);
    share->version = ph_keys_version(share->keys);
    atomic_store_explicit(&share->ended, false, memory_order_relaxed);
    share->writes = ph_thread_start(&share->writer, "ph-keys", write_list, share, 0) == 0;
    share->due = !share->writes;
    return share->writes ? LOOK_MS : WRITE_AGAIN_MS;
}

void ph_keys_share_fini(struct ph_keys_share *share)
{
    if (share->writes)
        pthread_join(share->writer, NULL);
    share->writes = false;
    if (share->due || share->rc)
        write_list(share);
}
