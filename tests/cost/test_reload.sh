#!/usr/bin/env bash
# A reload of many services without a change costs few instructions for each of them.
. "${PH_SOURCE_DIR:?}/tests/lib/e2e.sh"

SOON=240 # callgrind is slow
services=1000 budget=52000
for ((i = 1; i <= services; i++)); do
    echo "start s-$i tags=t$((i % 17)) meta.port=$i module=counter"
done >"$DIR/conf"

# live COMMAND...: leaves the instructions of a node's whole life in $total.
live()
{
    background n1 valgrind -q --tool=callgrind --fair-sched=yes --callgrind-out-file="$DIR/counts" \
        "$PROCHUB" node --name n1 -c "$DIR/conf"
    eventually grep -q "is ready" "$DIR/n1.log"
    expect_code 0 attach "wait count = $services" "$@"
    kill "$LAST"
    wait "$LAST" || fail "the node has failed"
    total=$(awk '$1 == "totals:" { print $2 }' "$DIR/counts")
}

live
without=$total
live reload reload
each=$(((total - without) / 2 / services))
echo "reload: $each instructions for a service, budget $budget"
((each > 0 && each <= budget)) || fail "a reload is off its budget"
