/* See narrow.h. The link port in fakecluster.c counts the turns. */
#include "tests/lib/narrow.h"

void narrow_begin(struct fake_cluster *cluster, unsigned to)
{
    for (unsigned node = 0; node < FC_NODES; node++)
        cluster->pipes[0][node].narrow = to >> node & 1;
    cluster->turns = 0;
}

void narrow_run(struct fake_cluster *cluster, uint64_t ms)
{
    unsigned pipes = 0;
    for (unsigned node = 0; node < FC_NODES; node++)
        pipes += cluster->pipes[0][node].narrow;
    for (uint64_t end_ms = cluster->now_ms + ms; cluster->now_ms < end_ms; fc_run(cluster, 1000))
        cluster->turns = pipes;
}
