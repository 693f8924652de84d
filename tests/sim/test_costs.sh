#!/usr/bin/env bash
# test_costs.sh NODES: a hub of 30 nodes or more passes all checks, and the frames that a node sends to
# each other one stay bounded. They are counted on virtual time, so the machine does not matter.
set -euo pipefail
nodes=$1
"${PH_BUILD_DIR:?}/prochub-sim" --costs --nodes "$nodes" | tee costs

# at_most PHASE FRAMES
at_most()
{
    local frames
    frames=$(awk -v phase="$1" '$1 == phase { print $3 }' costs)
    ((frames > 0 && frames <= $2 * (nodes - 1))) && return
    echo "FAILED: $1 takes $frames frames, more than $2 for each other node" >&2
    exit 1
}

at_most form 20
at_most idle 2
at_most churn 7
at_most death 10
at_most join 12
