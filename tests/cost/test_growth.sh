#!/usr/bin/env bash
# Ten times the work costs at most 15 times the instructions.
. "${PH_SOURCE_DIR:?}/tests/lib/e2e.sh"

# Each case prints a script for the size $1. What lies between its two `echo` is counted.

# The variables of a file and of a spec are not compared each with each.
variables()
{
    seq -f 'F%g=v' "$1" >"$DIR/env$1"
    echo "echo ; start v env_file=$DIR/env$1 $(seq -s ' ' -f 'env.K%g=v' "$1") -- sleep 1000 ; echo"
}

# An id of each=yes reads neither the values nor the words of the other ids.
lists()
{
    echo "echo ; start $(seq -s ' ' -f 'l-%g' "$1") each=yes module=echo" \
        "meta.v=%{$(seq -s , "$1")} ; echo"
}

# A child is not compared with each tag of a target.
tags()
{
    echo "start t-[1..$1] module=echo tags=other"
    echo "echo ; count $(seq -s ' ' -f 'tag:t%g' "$1") ; echo"
}

cases=(variables lists tags) size=100
for name in "${cases[@]}"; do
    for n in $size $((10 * size)); do
        "$name" "$n"
        echo "stop all"
    done
done >"$DIR/script"

# One process runs them all, because callgrind is slow to start. Each `echo` ends a part.
expect_code 0 valgrind -q --tool=callgrind --fair-sched=yes --dump-before=echo_run \
    --callgrind-out-file="$DIR/counts" "$PROCHUB" "$DIR/script"

instructions()
{
    awk '$1 == "totals:" { print $2 }' "$DIR/counts.$1"
}

steep=()
for i in "${!cases[@]}"; do
    small=$(instructions $((4 * i + 2))) large=$(instructions $((4 * i + 4)))
    echo "${cases[i]}: $small instructions for $size, $large for $((10 * size))"
    ((large > small && large <= 15 * small)) || steep+=("${cases[i]}")
done
((${#steep[@]} == 0)) || fail "not in proportion to the work: ${steep[*]}"
