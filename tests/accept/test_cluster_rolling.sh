#!/usr/bin/env bash
# All nodes of a cluster have the same configuration, and are restarted one after the other, again and
# again. What runs keeps running: no count is lost, no process that stays where it belongs is touched,
# and never are there two of one child. PH_ROUNDS=20 is the long form.
. "${PH_SOURCE_DIR:?}/tests/lib/accept.sh"
. "$PH_SOURCE_DIR/tests/lib/cluster.sh"
need flock

nodes=(n1 n2 n3)
rounds=${PH_ROUNDS:-3}
counters=$(scaled 300)
processes=$(scaled 30)
strategy=${PH_PARTITION:-majority}

# Each process holds a lock with its name as long as it lives.
program holder dash
mkdir "$dir/locks"
: >"$dir/clashes"
cat >"$dir/hold" <<END
exec 9>$dir/locks/\$PROCHUB_ID
flock -n 9 || echo "\$PROCHUB_ID \$PROCHUB_EPOCH" >>$dir/clashes
read -r forever <$dir/never
END
mkfifo "$dir/never"
cat >"$dir/config" <<END
start c-[1..$counters] module=counter
start p-[1..$processes] -- $dir/bin/holder $dir/hold
END

begin()
{
    start_node "$1" --hub "default:partition=$strategy" -c "$dir/config"
}

# pids NODE: "ID NODE PID" of every process.
pids()
{
    at "$1" -o json -e 'children p-*' | value \
        '"\n".join(" ".join((c["id"], c["nodes"][0], str(c["pid"]))) for c in v[0])' /dev/stdin | sort
}

# counts NODE: what the counters say, in order.
counts()
{
    local commands=() i
    for ((i = 1; i <= counters; i++)); do
        commands+=(-e "call c-$i get")
    done
    at "$1" -o tsv "${commands[@]}" || fail "a counter does not answer: $(head -c 300 "$dir/err")"
}

rule "the same configuration on every node comes up, one node after the other"
for name in "${nodes[@]}"; do
    begin "$name"
done
settled "${nodes[@]}"
commands=()
for ((i = 1; i <= counters; i++)); do
    commands+=("send c-$i inc $i" "call c-$i get") # or the call from n2 may overtake the message
done
on n1 "${commands[@]}"
seq "$counters" >"$dir/wanted"
counts n2 | cmp -s "$dir/wanted" - || fail "not every counter has its number"

for ((round = 1; round <= rounds; round++)); do
    mapfile -t order < <(shuf -e "${nodes[@]}")
    for name in "${order[@]}"; do
        rule "round $round: $name is restarted, and nothing else notices"
        other=$([ "$name" = n1 ] && echo n2 || echo n1)
        pids "$other" | awk -v name="$name" '$2 != name' >"$dir/before"
        node_leave "$name"
        begin "$name"
        settled "${nodes[@]}"
        pids "$other" >"$dir/after"
        touched=$(comm -23 "$dir/before" "$dir/after")
        [ -z "$touched" ] || fail "were moved or restarted: $touched; now: $(comm -13 "$dir/before" "$dir/after")"
        counts "$name" >"$dir/got"
        cmp -s "$dir/wanted" "$dir/got" ||
            fail "counts are lost: $(diff "$dir/wanted" "$dir/got" | head -n 5 | tr '\n' ' ')"
        [ ! -s "$dir/clashes" ] || fail "two of one child: $(head -n 3 "$dir/clashes")"
    done
done
runs holder "$processes" || fail "$(program_count holder) processes of $processes children"
