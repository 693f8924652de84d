#!/usr/bin/env bash
# test_gossip.sh NODES: in a hub of 60 nodes or more, run in ticks, gossip brings one change to all
# nodes later than the full mesh, and the node that sends most sends less than a tenth for it.
set -euo pipefail
nodes=$1

# change [OPTIONS]: prints the seconds and the most KiB of that phase
change()
{
    "${PH_BUILD_DIR:?}/prochub-sim" --costs --coarse --nodes "$nodes" "$@" >costs || { cat costs >&2; exit 1; }
    cat costs >&2
    awk '$1 == "change" { print $2, $5 }' costs
}

pubsub=$(change)
gossip=$(change --world gossip)
awk '{ exit !($1 > 0 && $1 < $3 && $3 < 0.05 && $4 > 0 && 10 * $4 < $2) }' <<<"$pubsub $gossip" || {
    echo "FAILED: seconds and KiB are $pubsub with pubsub, and $gossip with gossip" >&2
    exit 1
}
