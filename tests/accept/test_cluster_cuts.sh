#!/usr/bin/env bash
# A node is cut off and found again, time after time; both sides count meanwhile. Children that can merge
# hold every increment. Of all others the instance that was there before the cut goes on with its value, and
# a conflict store has the other one. PH_ROUNDS=20 for the full count.
. "${PH_SOURCE_DIR:?}/tests/lib/accept.sh"
. "$PH_SOURCE_DIR/tests/lib/cluster.sh"

nodes=(n1 n2 n3)
count=10
rounds=${PH_ROUNDS:-3}
RANDOM=${PH_SEED:-1}

# count_on NODE BY: so much more for each child, as that node reaches it.
count_on()
{
    local commands=() prefix i
    for prefix in sum own; do
        for ((i = 1; i <= count; i++)); do
            commands+=("send $prefix-$i inc $2" "call $prefix-$i get")
        done
    done
    on "$1" "${commands[@]}"
}

# values PREFIX: of each child, by number, one a line.
values()
{
    local commands=() i
    for ((i = 1; i <= count; i++)); do
        commands+=(-e "call $1-$i get")
    done
    at n1 -o tsv "${commands[@]}"
}

conflicts()
{
    local name all=0
    for name in "${nodes[@]}"; do
        all=$((all + $(at n1 -o tsv -e "conflicts node=$name" | wc -l)))
    done
    echo "$all"
}

for name in "${nodes[@]}"; do
    start_behind "$name"
done
settled "${nodes[@]}"
on n1 "start sum-[1..$count] module=counter args=merge=sum" "start own-[1..$count] module=counter"
settled "${nodes[@]}"

total=0
own=()
for ((i = 0; i < count; i++)); do
    own+=(0)
done
for ((round = 1; round <= rounds; round++)); do
    cut=${nodes[RANDOM % 3]}
    other=n1
    [ "$cut" != n1 ] || other=n2
    inside=$((1 + RANDOM % 100))
    outside=$((1 + RANDOM % 100))
    rule "round $round: $cut is cut off and counts $inside, the others count $outside"
    places n1 "$dir/places"
    kept=$(conflicts)
    link "$cut" cut
    at "$cut" -e "wait nodes = 1 timeout=${patience}s" >/dev/null
    at "$other" -e "wait nodes = 2 timeout=${patience}s" >/dev/null
    for name in "$cut" "$other"; do
        at "$name" -e "wait count(where state = running) = $((2 * count)) timeout=${patience}s" >/dev/null
    done
    count_on "$cut" $inside
    count_on "$other" $outside
    link "$cut" heal
    settled "${nodes[@]}"
    total=$((total + inside + outside))
    same $total "$(values sum | sort -u)"
    for ((i = 0; i < count; i++)); do
        by=$outside
        ! grep -q "^own-$((i + 1)) $cut\$" "$dir/places" || by=$inside
        own[i]=$((own[i] + by))
    done
    same "$(printf '%s\n' "${own[@]}")" "$(values own)"
    same $((kept + count)) "$(conflicts)"
done

rule "all of it ends as ever"
on n1 'stop all'
settled "${nodes[@]}"
for name in n3 n2 n1; do
    node_leave "$name"
done
