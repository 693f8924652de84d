#!/usr/bin/env bash
# Programs and modules that only some nodes have: a child goes where it can run, and nothing that runs is
# stopped for a node that cannot run it.
. "${PH_SOURCE_DIR:?}/tests/lib/accept.sh"
. "$PH_SOURCE_DIR/tests/lib/cluster.sh"

# The tool notes each of its starts; a node finds it in a directory of its own.
mkdir "$dir"/{n1,n2,n3}.bin
printf '#!/bin/sh\necho "$PROCHUB_ID" >>%s/starts\nexec sleep 9000\n' "$dir" >"$dir/tool"
chmod +x "$dir/tool"

# able NODE…: those get it.
able()
{
    local name
    for name in "$@"; do
        ln "$dir/tool" "$dir/$name.bin/fit-tool"
    done
}

# begin NODE [OPTION…]
begin()
{
    PATH=$dir/$1.bin:$PATH start_node "$@"
}

# count_on NODE: how many children are there, in the eyes of n1.
count_on()
{
    at n1 -e "count node:$1"
}

# runs_on NODE COUNT
runs_on()
{
    [ "$(count_on "$1")" = "$2" ]
}

# says_type NODE TYPE: how many of these events about the tool are in its history.
says_type()
{
    ask "$1" "events where type = $2" 'len([e for e in v if e["id"] != "never"])'
}

# may_run_all NODE: it has taken back every word that it could not run one.
may_run_all()
{
    [ "$(says_type "$1" child_fit)" = "$(says_type "$1" child_unfit)" ]
}

starts()
{
    wc -l <"$dir/starts"
}

rule "a start succeeds when any node can run it, whoever is asked"
able n1
begin n1
begin n2
begin n3
settled n1 n2 n3
on n2 'start tool-[1..12] -- fit-tool'
settled n1 n2 n3
runs_on n1 12 || fail "$(at n1 -o tsv -e children)"
on n3 'start lone -- fit-tool'
runs_on n1 13 || fail "$(at n1 -o tsv -e children)"

rule "only when none can it fails, and says why"
exits_on 1 n1 'start never -- no-such-tool'
says "cannot execute 'no-such-tool': not found in PATH"
says 'no other node can run it'

rule "people see which node cannot run it, and why"
for name in n1 n2 n3; do
    on "$name" 'events where type = child_unfit'
    cat "$dir/out"
done >"$dir/unfit"
for name in n2 n3; do
    says "$name cannot run it: cannot execute 'fit-tool': not found in PATH" "$dir/unfit"
done
! grep -q "n1 cannot run it: cannot execute 'fit-tool'" "$dir/unfit" || fail "n1 can"

rule "what runs is left alone"
has_started()
{
    [ "$(starts)" -ge "$1" ]
}
eventually 30 has_started 13 # a program counts its start after it runs
before=$(starts)
begin n4
settled n1 n2 n3 n4
same "$before" "$(starts)"
node_end n4
settled n1 n2 n3
same "$before" "$(starts)"

rule "a node that gets the program gets its children, each once"
able n2
eventually 90 may_run_all n2
settled n1 n2 n3
moved=$(count_on n2)
[ "$moved" -gt 0 ] || fail "n2 has none"
eventually 30 has_started $((before + moved))
same $((before + moved)) "$(starts)"
runs_on n3 0 || fail "n3 cannot run any"

rule "what a dead node had goes on where it can run, and comes back with it"
kill -KILL "${node_pid[n2]}"
wait "${node_pid[n2]}" 2>/dev/null || true
settled n1 n3
eventually 30 runs_on n1 13
begin n2
settled n1 n2 n3
runs_on n2 "$moved" || fail "n2 has $(count_on n2)"
runs_on n3 0 || fail "n3 cannot run any"

rule "a limit that no node can grant keeps a child from none whose alter hook lowers it"
printf '#!/bin/sh\ncat >/dev/null\necho limit.nofile=64\n' >"$dir/lower"
chmod +x "$dir/lower"
for name in n1 n2 n3; do
    at $name -e "hook add child_data_alter exec=$dir/lower" >/dev/null
done
at n1 -e "start greedy limit.nofile=$(($(</proc/sys/fs/nr_open) + 1)) -- sleep 9000" >/dev/null
for name in n1 n2 n3; do
    at n1 -e "migrate greedy to $name" >/dev/null
done
