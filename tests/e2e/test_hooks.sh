#!/usr/bin/env bash
# Hooks with real programs: their order, what a burst loses, what nodes know of altered children, and
# a node that ends while a hook hangs.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

# program NAME LINE...: an executable script.
program()
{
    local name=$1
    shift
    printf '%s\n' '#!/bin/sh' "$@" >"$DIR/$name"
    chmod +x "$DIR/$name"
}

# The value of a member of the handler NAME on n1.
member()
{
    "$PROCHUB" attach --name n1 -o json -e hooks |
        python3 -c 'import json, sys
print(*[h[sys.argv[2]] for h in json.load(sys.stdin) if h["id"] == sys.argv[1]])' "$1" "$2"
}

FAST=(--heartbeat 100 --dead-after 4s --lease 3s)
node n1 --listen 'tcp://127.0.0.1:*' "${FAST[@]}"
N1=$LAST
SEED=$(sed -n 's/.* is ready, listen \([^,]*\), control .*/\1/p' "$DIR/n1.log")

# A handler of lower priority begins when the one before has ended.
mkfifo "$DIR/go"
program high "cat >/dev/null" "echo high begins >>$DIR/told" "read -r _ <$DIR/go" \
    "echo high ends >>$DIR/told"
program low "cat >/dev/null" "echo low >>$DIR/told"
on n1 "hook add note exec=$DIR/low" "hook add note exec=$DIR/high priority=1 timeout=1h" \
    'dispatch note' >/dev/null || fail "dispatch"
eventually grep -q 'high begins' "$DIR/told"
echo >"$DIR/go"
eventually grep -q low "$DIR/told"
expect $'high begins\nhigh ends\nlow' cat "$DIR/told"

# What alter hooks make of tags and metadata is known on every node, and stays when the child moves to
# a node without hooks, and when that is taken over.
program alter "cat >/dev/null" 'echo tags=made,by-hook' 'echo meta.owner=hook'
program keep "cat >>$DIR/joined"
on n1 "hook add post_cluster_join exec=$DIR/keep" >/dev/null || fail "keep"
node n2 --listen 'tcp://127.0.0.1:*' --join "$SEED" "${FAST[@]}"
N2=$LAST
on n2 'wait nodes = 2 and settled = true' || fail "two nodes"
eventually grep -q member "$DIR/joined"
expect '"node":"n2"' grep -o '"node":"[^"]*"' "$DIR/joined" # once, and it is the one that has joined
on n1 "hook add child_data_alter exec=$DIR/alter id=alter" 'drain n2' >/dev/null || fail "alter"
on n2 'start c-[1..6] module=counter tags=asked' >/dev/null || fail "start"
all_know()
{
    local name
    for name in "$@"; do
        [ "$(on "$name" 'children where tag = by-hook and meta.owner = hook' | wc -l)" = 6 ] || return 1
        on "$name" 'child c-1' | grep -q 'made' || return 1
    done
}
eventually all_know n1 n2
on n1 'undrain n2' 'drain n1' >/dev/null || fail "drain"
on n1 'wait settled = true' || fail "settled"
expect 6 on n1 'count node:n2'
eventually all_know n1 n2
on n1 'undrain n1' 'wait settled = true' >/dev/null || fail "undrain"
kill -KILL "$N2"
on n1 'wait nodes = 1 and settled = true' || fail "taken over"
eventually all_know n1
expect $'0\t6\t[]' on n1 'start c-[1..6] module=counter tags=asked'

# The changes of an alter handler go with it.
program setter 'echo env.SET=by-hook'
expect_code 0 on n1 'hook remove alter' "hook add child_data_alter exec=$DIR/setter id=alter" \
    "start printer -- sh -c 'echo \"[\$SET]\"; exec sleep 1000'"
has_printed() { [ "$(on n1 'logs printer n=1')" = "$1" ]; }
eventually has_printed '[by-hook]'
expect_code 0 on n1 'hook remove alter' 'restart printer'
eventually has_printed '[]'

# A handler that is being removed does not stand in for a new one.
mkfifo "$DIR/release"
program blocked "read -r _ <$DIR/release"
expect_code 0 on n1 "hook add knock exec=$DIR/blocked timeout=1h id=old" 'dispatch knock'
background removal on n1 'hook remove old'
adds_anew() { [ "$(on n1 "hook add knock exec=$DIR/blocked timeout=1h" | cut -f1)" != old ]; }
eventually adds_anew
echo >"$DIR/release"

# More starts at once than the queue of an executable holds: what is lost is counted and told.
program hang "echo \$\$ >>$DIR/hung" 'exec sleep 8883'
on n1 "hook add process_startups exec=$DIR/hang id=hang timeout=1h" \
    'start b-[1..1100] module=counter' >/dev/null || fail "start many"
expect 76 member hang dropped
expect 1024 member hang waiting
told()
{
    on n1 'events where type = hook_dropped' | grep -q 'hang on process_startups: not called for 76 events'
}
eventually told

# The node ends although the hook does not, and says what was not called; the hook's program is gone.
kill -TERM "$N1"
eventually is_gone "$N1"
has 'hook hang on process_startups: not called for 1023 events: the hub ended' "$DIR/n1.log"
eventually is_gone "$(cat "$DIR/hung")"
