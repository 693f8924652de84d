/* fixed_work start|stop|again|move|hot|restarted|each|ruled|replicas|dispatch|call|tick COUNT: that
 * work on two hubs with virtual time. callgrind is told where it begins. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <valgrind/callgrind.h>

#include "engine/cluster/due.h"
#include "tests/lib/fakecluster.h"

static int move(struct fake_cluster *cluster, const char *ids, const char *to,
                enum ph_move_mode mode)
{
    return fc_wait(cluster, fc_pin_mode(cluster, 0, ids, to, mode), 60000);
}

/* All calls to the other node are under way at the same time. */
static int call(struct fake_cluster *cluster, unsigned long count)
{
    char id[16];
    struct ph_op *last = NULL;
    fc_start_one(cluster, id);
    CALLGRIND_START_INSTRUMENTATION;
    for (unsigned long i = 0; i < count; i++)
        last = fc_call(cluster, 1, id, "get");
    return fc_wait(cluster, last, 60000);
}

/* Starts remembered children, behind as many others that were stopped before. */
static int again(struct fake_cluster *cluster, unsigned long count)
{
    char ids[48];
    snprintf(ids, sizeof ids, "v-[1..%lu] w-[1..%lu]", count, count);
    fc_hub(cluster, 0)->hub.options.remember = fc_hub(cluster, 1)->hub.options.remember = 2 * count;
    if (fc_wait(cluster, fake_start(fc_hub(cluster, 0), ids, ""), 60000) ||
        fc_wait(cluster, fake_stop(fc_hub(cluster, 0), ids), 60000))
        return 1;
    CALLGRIND_START_INSTRUMENTATION;
    return fc_wait(cluster, fake_start(fc_hub(cluster, 0), strchr(ids, 'w'), ""), 60000);
}

/* Moves of children with specs of their own. */
static int each(struct fake_cluster *cluster, unsigned long count)
{
    char ids[32], keys[32];
    for (unsigned long i = 1; i <= count; i++) {
        snprintf(ids, sizeof ids, "w-%lu", i);
        snprintf(keys, sizeof keys, "meta.number=%lu", i);
        (void)fake_start(fc_hub(cluster, 0), ids, keys);
    }
    fc_settle(cluster);
    snprintf(ids, sizeof ids, "w-[1..%lu]", count);
    int failed = move(cluster, ids, "n1", PH_MOVE_COLD);
    CALLGRIND_START_INSTRUMENTATION;
    return failed || move(cluster, ids, "n2", PH_MOVE_COLD) || fc_local(cluster, 1) != count;
}

/* Moves of children with rules, beside one that is spread. */
static int ruled(struct fake_cluster *cluster, const char *ids, unsigned long count)
{
    int failed =
        fc_wait(cluster, fake_start(fc_hub(cluster, 0), "web", "spread=node"), 60000) ||
        fc_wait(cluster, fake_start(fc_hub(cluster, 0), ids, "on=n4,n3,n2,n1 not_on=label:spot"),
                60000) ||
        move(cluster, ids, "n1", PH_MOVE_COLD);
    CALLGRIND_START_INSTRUMENTATION;
    return failed || move(cluster, ids, "n2", PH_MOVE_COLD) || fc_local(cluster, 1) < count;
}

/* Ticks of a node whose many moves get no answer. */
static int tick(struct fake_cluster *cluster, unsigned long count)
{
    struct ph_hub *hub = &fc_hub(cluster, 0)->hub;
    fc_start(cluster, 0, "w-[1..4000]");
    hub->cluster->moves.window_base = 4000;
    fc_cut(cluster, 1, 0);
    struct ph_op *moves = fc_pin_mode(cluster, 0, "w-[1..4000]", "n2", PH_MOVE_COLD);
    fc_run(cluster, 100);
    CALLGRIND_START_INSTRUMENTATION;
    for (unsigned long i = 0; i < count; i++) {
        ph_due_wake(hub, hub->now_ms + 1);
        fc_run(cluster, 1);
    }
    return ph_op_is_done(moves);
}

static int work(struct fake_cluster *cluster, const char *what, unsigned long count)
{
    char ids[32];
    int failed = 0;
    if (strcmp(what, "call") == 0)
        return call(cluster, count);
    if (strcmp(what, "again") == 0)
        return again(cluster, count);
    if (strcmp(what, "each") == 0)
        return each(cluster, count);
    if (strcmp(what, "tick") == 0)
        return tick(cluster, count);
    snprintf(ids, sizeof ids, "w-[1..%lu]", count);
    if (strcmp(what, "ruled") == 0)
        return ruled(cluster, ids, count);
    bool starts = strcmp(what, "start") == 0 || strcmp(what, "replicas") == 0;
    if (starts || strcmp(what, "dispatch") == 0)
        CALLGRIND_START_INSTRUMENTATION;
    if (strcmp(what, "dispatch") == 0) {
        for (unsigned long i = 0; i < count; i++)
            failed |= ph_op_result(fake_dispatch(fc_hub(cluster, 0), "news", 0))->code;
        return failed;
    }
    fc_start(cluster, 0, ids);
    if (starts)
        return 0;
    if (strcmp(what, "stop") == 0) {
        CALLGRIND_START_INSTRUMENTATION;
        return fc_wait(cluster, fake_stop(fc_hub(cluster, 0), ids), 60000);
    }
    if (strcmp(what, "restarted") == 0)
        failed = fc_wait(cluster, fake_restart(fc_hub(cluster, 0), ids), 60000);
    failed |= move(cluster, ids, "n1", PH_MOVE_COLD);
    CALLGRIND_START_INSTRUMENTATION;
    failed |= move(cluster, ids, "n2", strcmp(what, "hot") == 0 ? PH_MOVE_HOT : PH_MOVE_COLD);
    return failed || fc_local(cluster, 1) != count;
}

int main(int argc, char **argv)
{
    if (argc != 3)
        return 1;
    bool replicas = strcmp(argv[1], "replicas") == 0;
    struct fake_cluster *cluster = fc_create_settled(2, replicas ? "redundancy=replica" : "");
    fc_hub(cluster, 0)->quiet = fc_hub(cluster, 1)->quiet = true;
    return work(cluster, argv[1], strtoul(argv[2], NULL, 10)) != 0;
}
