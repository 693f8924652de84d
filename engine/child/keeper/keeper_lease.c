/* The leases of the keeper: each has an end, at which the trees that run under it are killed. */
#include <limits.h>
#include <signal.h>

#include "engine/child/keeper/keeper.h"

void ph_keeper_leases_init(struct ph_keeper *keeper)
{
    for (uint32_t lease = 0; lease < PH_KEEPER_LEASES; lease++)
        keeper->leases[lease].until_ms = UINT64_MAX;
}

void ph_keeper_lease_set(struct ph_keeper *keeper, uint32_t lease, uint64_t until_ms)
{
    if (lease == 0 || lease >= PH_KEEPER_LEASES)
        return;
    keeper->leases[lease] = (struct ph_lease){.until_ms = until_ms};
}

bool ph_keeper_lease_is_over(const struct ph_keeper *keeper, uint32_t lease)
{
    return keeper->leases[lease].until_ms <= ph_keeper_now_ms();
}

static void hold(struct ph_keeper *keeper, struct ph_tree *tree)
{
    (void)keeper;
    tree->lease_over = true;
    if (tree->ending)
        return; /* its pid may be another one's */
    kill(-tree->pid, SIGSTOP);
    kill(tree->pid, SIGSTOP);
}

static void each_under(struct ph_keeper *keeper, uint32_t lease,
                       void (*fn)(struct ph_keeper *, struct ph_tree *))
{
    for (size_t slot = 0; slot < keeper->slot_count; slot++) {
        struct ph_tree *tree = keeper->slots[slot];
        if (tree && tree->lease == lease && (!tree->ending || tree->spared))
            fn(keeper, tree);
    }
}

/* Stops all trees first, then kills them. Killing a thousand trees takes a tenth of a second, in
 * which they could still do something. Stopping them is much faster. */
static void enforce(struct ph_keeper *keeper, uint32_t lease)
{
    each_under(keeper, lease, hold);
    each_under(keeper, lease, ph_tree_kill);
}

void ph_keeper_leases_enforce(struct ph_keeper *keeper)
{
    uint64_t now_ms = ph_keeper_now_ms();
    for (uint32_t lease = 1; lease < PH_KEEPER_LEASES; lease++) {
        if (keeper->leases[lease].enforced || keeper->leases[lease].until_ms > now_ms)
            continue;
        keeper->leases[lease].enforced = true;
        enforce(keeper, lease);
    }
}

int ph_keeper_leases_wait_ms(const struct ph_keeper *keeper)
{
    uint64_t now_ms = ph_keeper_now_ms(), next_ms = UINT64_MAX;
    for (uint32_t lease = 1; lease < PH_KEEPER_LEASES; lease++) {
        if (!keeper->leases[lease].enforced && keeper->leases[lease].until_ms < next_ms)
            next_ms = keeper->leases[lease].until_ms;
    }
    if (next_ms == UINT64_MAX)
        return -1;
    if (next_ms <= now_ms)
        return 0;
    return next_ms - now_ms < INT_MAX ? (int)(next_ms - now_ms) : INT_MAX;
}
