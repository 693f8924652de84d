#!/usr/bin/env bash
# Blobs of three sizes move hot: no byte of their state changes, also through a link that breaks meanwhile
# and while messages change it; and what a node needs for a mass move is bounded by the states under way, not by the number of children.
. "${PH_SOURCE_DIR:?}/tests/lib/accept.sh"
. "$PH_SOURCE_DIR/tests/lib/cluster.sh"

# Hundreds of megabytes pass at once. On a busy machine a node that copies them may be silent for long, and
# this test is not about that.
heartbeat_ms=500 dead_after_ms=10000 lease_ms=8000

under_way_mib=64 # of states, as docs/cluster.md promises
copies=3         # of each: saved, kept afterwards, and freed but not given back yet

# start_blobs NODE: small, large and very large ones.
start_blobs()
{
    on "$1" "start k-[1..$(scaled 200)] module=blob args=1K" "start m-[1..$(scaled 24)] module=blob args=1M" \
        "start big-1 module=blob args=64M"
}

# checks NODE FILE: what each blob says of its state, in a fixed order. None may say that it is wrong.
checks()
{
    at "$1" -o tsv -e 'children' | cut -f 1 | sort | awk '{ print "call " $1 " check timeout=60s" }' >"$dir/calls"
    at "$1" -o tsv "$dir/calls" >"$2" || fail "a blob does not answer well: $(cat "$dir/err")"
    [ "$(grep -c '^ok ' "$2")" = "$(wc -l <"$dir/calls")" ] || fail "$(grep -v '^ok ' "$2" | head -n 3)"
}

# as_before NODE: all say what they said when they were new.
as_before()
{
    checks "$1" "$dir/now"
    cmp -s "$dir/first" "$dir/now" || fail "not as before: $(diff "$dir/first" "$dir/now" | head -n 6)"
}

# peak_begins NODE…: from now on the kernel keeps the peak of their memory.
peak_begins()
{
    local name
    for name in "$@"; do
        echo 5 >"/proc/${node_pid[$name]}/clear_refs"
        before_mib[$name]=$(($(rss_kib "${node_pid[$name]}") / 1024))
    done
}
declare -A before_mib=()

# peak_mib NODE: by how much its memory exceeded what it was then.
peak_mib()
{
    echo $(($(awk '/^VmHWM/ { print $2 }' "/proc/${node_pid[$1]}/status") / 1024 - before_mib[$1]))
}

# mass_move FROM TO: all blobs. Nodes that never had a blob: freed memory would hide what is needed.
mass_move()
{
    local name bound=$((under_way_mib * copies)) source target
    settled "$1" "$2"
    peak_begins "$1" "$2"
    on "$1" "migrate m-* to $2 timeout=120s"
    source=$(peak_mib "$1") target=$(($(peak_mib "$2") - mass))
    report "$mass blobs of 1 MiB: the source needed $source MiB more, the target $target MiB"
    ! is_plain || [ "$source" -lt $bound ] || fail "the source needed $source MiB more than before"
    ! is_plain || [ "$target" -lt $bound ] || fail "the target needed $target MiB more than its children"
}
mass=$(scaled 512)

rule "a mass move of large states needs memory for those under way only"
start_node n1 --hub default:migration=hot
on n1 "start s-[1..$(scaled 5000)] module=blob args=64" "start m-[1..$mass] module=blob args=1M" "migrate all to n1"
start_node n2 --hub default:migration=hot
mass_move n1 n2

rule "the same after thousands of small ones: how large the next ones are is not known before"
start_node n3 --hub default:migration=hot
settled n1 n2 n3
on n1 "migrate s-* to n2 timeout=60s" "migrate s-* to n1 timeout=60s" "migrate s-* to n2 timeout=60s"
node_leave n1
mass_move n2 n3

rule "much larger ones after those pause only a few at a time, and break no session"
on n3 "stop m-* timeout=60s"
on n3 "migrate s-* to n3 timeout=60s" "drain n2" "start h-[1..$(scaled 24)] module=blob args=32M" "migrate h-* to n3" \
    "undrain n2" "migrate s-* to n2 mode=cold timeout=60s"
peak_begins n3
on n3 "migrate h-* to n2 mode=cold timeout=120s"
report "blobs of 32 MiB: the source needed $(peak_mib n3) MiB more"
! is_plain || [ "$(peak_mib n3)" -lt $((under_way_mib * copies)) ] ||
    fail "the source needed $(peak_mib n3) MiB more than before"
[ "$(ask n3 events 'sum(e["type"] == "move_aborted" for e in v)')" = 0 ] || fail "a move was aborted"
on n3 "stop all timeout=60s"

rule "a state of the largest size moves as a whole"
on n3 "drain n2" "start largest module=blob args=256M" "migrate largest to n3" "undrain n2"
checks n3 "$dir/first"
on n3 "migrate largest to n2 mode=cold timeout=60s"
as_before n3
on n3 "stop largest"

rule "states of 1 KiB, 1 MiB and 64 MiB stay as they are over hot moves"
start_node n1 --hub default:migration=hot
settled n1 n2 n3
start_blobs n1
settled n1 n2 n3
checks n1 "$dir/first"
for target in n1 n2 n3 n1; do
    on n2 "migrate all to $target timeout=60s"
    as_before n3
done
[ "$(ask n1 migrations 'all(m["mode"] == "hot" for m in v)')" = True ] || fail "some moved cold"

# stirred NODE: what the one that stays at home says after as many messages.
stirred()
{
    at "$1" -o tsv -e 'call stirred-1 check timeout=60s'
}

rule "what messages change while a copy of a state is on its way arrives, all of it and once"
node home
on home 'start stirred-1 module=blob args=16M'
on n1 'start stirred-1 module=blob args=16M' 'migrate stirred-1 to n1'
[ "$(stirred n1)" = "$(stirred home)" ] || fail "two blobs of one id differ"
for target in n2 n3 n1; do
    on n1 "migrate stirred-1 to $target timeout=60s wait=no"
    for ((i = 0; i < 20; i++)); do
        on home 'send stirred-1 "stir 20"'
        on n1 'send stirred-1 "stir 20"'
    done
    on n1 "wait migrating = 0 timeout=${patience}s"
    [ "$(stirred n1)" = "$(stirred home)" ] || fail "it is not what it became at home, on its way to $target"
done
copied=$(ask n2 events 'sum(e["type"] == "child_moved" and "after its copy" in e["text"] for e in v)')
[ "$copied" -gt 0 ] || fail "no copy went ahead of any state"
on n1 'stop stirred-1'
node_end home

rule "the same through a link that is cut and comes back while they are on their way"
start_behind n4 --hub default:migration=hot
settled n1 n2 n3 n4
for target in n4 n2 n4; do
    on n1 "migrate all to $target timeout=60s wait=no"
    link n4 cut
    link n4 heal
    on n3 "wait migrating = 0 timeout=${patience}s"
    as_before n1
done
settled n1 n2 n3 n4
[ "$(ask n1 'count where node = n4' 'v["count"]')" = "$(wc -l <"$dir/first")" ] || fail "they are not on n4"

rule "any node shows the time left of a copy on a slow link"
has_time_left() { [ "$(ask n3 moves 'any(m["id"] == "first" and (m["left_ms"] or 0) > 5000 for m in v)')" = True ]; }
on n1 "start first module=blob args=40M" "start next module=blob args=16M" "migrate first next to n1 timeout=60s"
link n4 "throttle 2000000"
on n1 "migrate first to n4 wait=no"
eventually 20 has_time_left

rule "the next large state waits for its turn, a child says so, and can go elsewhere meanwhile"
# explains PHASE TEXT: a child whose move from n1 is in that phase gives that reason.
explains()
{
    local id
    id=$(at n1 -o tsv -e migrations | awk -v phase="$1" '$2 == "n1" && $4 == phase && !seen++ { print $1 }')
    [[ $id && $(at n1 -o json -e "child $id") == *"where it is not yet: $2"* ]]
}
on n1 "migrate next to n4 wait=no"
eventually 20 explains standby 'its move waits for the copies of other states'
explains copying 'a copy of its state is on its way' || fail "the first one does not tell of its copy"
on n1 "migrate next to n2 timeout=10s" "stop next"
link n4 heal
on n1 "wait migrating = 0 timeout=${patience}s"

rule "on a slow link only a few children are paused, and the others run until it is their turn"
start_behind n5 --hub default:migration=hot
settled n1 n2 n3 n4 n5
on n1 "start slow-[1..24] module=blob args=1M" "migrate slow-* to n1"
settled n1 n2 n3 n4 n5
link n5 "throttle 2000000"
on n1 "migrate slow-* to n5 wait=no" "wait count(where id =~ slow and node = n5 and state = running) >= 1 timeout=${patience}s"
paused=$(ask n1 migrations 'sum(m["to"] == "n5" and m["phase"] == "sent" for m in v)')
((paused >= 1 && paused <= 8)) || fail "$paused states are on their way"
link n5 "throttle 1000000"
eventually 20 explains standby 'its move waits until the link has time'
eventually 20 explains sent 'it is paused for its move'
link n5 heal
on n1 "wait migrating = 0 timeout=${patience}s"
