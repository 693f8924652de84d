#include "ipc/link/keys_share.h"

#include "engine/base/thread.h"
#include "engine/node/host.h"
#include "ipc/link/transport.h"

enum {
    LOOK_MS = 20,          /* pause between two looks whether the writer has ended */
    HUB_AGAIN_MS = 250,    /* pause between two looks for a hub that can say a failure */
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

/* The keys belong to the node, so one hub says it. */
static bool note_failure(void *arg, struct ph_hub *hub)
{
    struct ph_keys_share *share = arg;
    ph_hub_note(hub, "keys_unsaved", share->error.text);
    share->said = share->version;
    return false;
}

/* A failure is said once for each version of the list, since the next may have a revocation. */
static bool is_unsaid(const struct ph_keys_share *share)
{
    return share->rc && share->said != share->version;
}

static void join_writer(struct ph_keys_share *share, uint64_t now_ms)
{
    pthread_join(share->writer, NULL);
    share->writes = false;
    if (share->rc && !ph_keys_is_denied(share->rc) && !share->due) {
        share->due = true;
        share->again_ms = now_ms + WRITE_AGAIN_MS;
    }
}

/* Returns the milliseconds until it has to be called again, or -1. */
static int write_if_due(struct ph_keys_share *share, uint64_t now_ms)
{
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

int ph_keys_share_turn(struct ph_keys_share *share, struct ph_node *node, uint64_t now_ms)
{
    if (share->writes) {
        if (!atomic_load_explicit(&share->ended, memory_order_relaxed))
            return LOOK_MS;
        join_writer(share, now_ms);
    }
    if (is_unsaid(share))
        ph_node_each_hub(node, note_failure, share);
    int hub_ms = is_unsaid(share) ? HUB_AGAIN_MS : -1;
    return ph_sooner_ms(hub_ms, write_if_due(share, now_ms));
}

void ph_keys_share_fini(struct ph_keys_share *share)
{
    if (share->writes)
        pthread_join(share->writer, NULL);
    share->writes = false;
    if (share->due || share->rc)
        write_list(share);
}
