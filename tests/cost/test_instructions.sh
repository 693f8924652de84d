#!/usr/bin/env bash
# Counts the instructions of fixed work, which unlike its time do not depend on the load. A count
# may be 5 % off its budget; less fails too, so that a gain is written down here and then kept.
set -euo pipefail

# hold NAME BUDGET FUNCTIONS PROGRAM... COUNT: what runs inside these functions, for one of COUNT.
hold()
{
    local name=$1 budget=$2 inside total
    read -ra inside <<<"$3"
    valgrind -q --tool=callgrind --callgrind-out-file="$name.out" --instr-atstart=no \
        "${inside[@]/#/--toggle-collect=}" "$PH_BUILD_DIR/tests/$4" "${@:5}"
    total=$(awk '$1 == "totals:" { print $2 }' "$name.out")
    local each=$((total / ${*: -1}))
    echo "$name: $each instructions, budget $budget"
    if ((each * 100 > budget * 105 || each * 100 < budget * 95)); then
        echo "FAIL: $name: see callgrind_annotate $PWD/$name.out, or change the budget with a reason"
        failed=1
    fi
}

failed=0
hub='ph_hub_submit ph_hub_work ph_hub_end_batch' # of both nodes
hold start 13538 "$hub" fixed_work start 2000
hold stop 12479 "$hub" fixed_work stop 2000
hold again 14124 "$hub" fixed_work again 2000
hold move 23606 "$hub" fixed_work move 2000
hold hot 27742 "$hub" fixed_work hot 2000
hold restarted 25471 "$hub" fixed_work restarted 2000
hold each 25305 "$hub" fixed_work each 2000
hold ruled 29291 "$hub" fixed_work ruled 2000
hold replicas 31571 "$hub" fixed_work replicas 2000
hold dispatch 2416 "$hub" fixed_work dispatch 2000
hold tick 4155 "$hub" fixed_work tick 100
hold answer 713 ph_cluster_read_answer fixed_work call 100000
hold message 367 run fixed_messages 50000
exit $failed
