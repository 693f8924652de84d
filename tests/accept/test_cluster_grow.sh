#!/usr/bin/env bash
# A hub of 20,000 counters over three nodes that grows, loses a node, and shrinks: what moves is what the
# distribution says, no count is lost while nodes live, no child runs twice or nowhere.
. "${PH_SOURCE_DIR:?}/tests/lib/accept.sh"
. "$PH_SOURCE_DIR/tests/lib/cluster.sh"

n=$(scaled 20000)

# call_all NODE: the statements of $dir/calls.*, the files side by side, since each call waits for its answer.
call_all()
{
    local part callers=()
    for part in "$dir"/calls.*; do
        at "$1" -o tsv "$part" >"$dir/replies.${part##*.}" &
        callers+=($!)
    done
    for part in "${callers[@]}"; do
        wait "$part" || fail "a call has failed: $(cat "$dir/err")"
    done
    cat "$dir"/replies.* >"$dir/out"
}

# counts_are NODE FILE: every counter named in the file ("ID COUNT") answers with that count, asked there.
# Messages may still be under way.
counts_are()
{
    local end=$((SECONDS + patience))
    cut -d' ' -f1 "$2" | sed 's/.*/call & get timeout=30s/' >"$dir/calls"
    cut -d' ' -f2 "$2" >"$dir/wanted"
    split -n l/16 "$dir/calls" "$dir/calls."
    call_all "$1"
    until cmp -s "$dir/wanted" "$dir/out"; do
        [ $SECONDS -lt $end ] || fail "counts differ: $(diff "$dir/wanted" "$dir/out" | head -n 6)"
        call_all "$1"
    done
}

# moved FILE FILE: the ids that are elsewhere in the second one.
moved()
{
    join <(sort "$1") <(sort "$2") | awk '$2 != $3 { print $1 }' | sort
}

# planned FILE: the plan (JSON in $dir/out) lists moves among the ids of the file, and counts them all.
planned()
{
    json "v[0]['moves'] == $(wc -l <"$1") and not v[0]['unavailable']"
    value '"\n".join(sorted(r["id"] for r in v[0]["rows"]))' >"$dir/planned"
    [ "$(wc -w <"$dir/planned")" = "$(awk 'NR <= 1000' "$1" | wc -l)" ] || fail "the plan's rows"
    same "" "$(comm -23 <(grep . "$dir/planned" | sort) "$1")"
}

rule "three nodes find each other and form one hub"
start_nodes n1 n2 n3
settled n1 n2 n3
on n2 'assert nodes = 3' nodes
json '[(x["name"], x["state"]) for x in sorted(v[1], key=lambda x: x["name"])] == [
      ("n1", "up"), ("n2", "up"), ("n3", "up")]'

rule "children that are started on one node run where they belong, each once"
on n1 "start w-[1..$n] module=counter timeout=120s"
json "v[0] == {'t': 'started', 'changed': $n, 'same': 0, 'failed': []}"
report "start of $n counters over three nodes: $took ms"
settled n1 n2 n3
same "$n" "$(local_sum n1 n2 n3)"
agree n1 n2 n3
places n2 "$dir/three"
at n3 -o json -e "owner w-[1..$n]" |
    value '"\n".join(sorted(r["id"] + " " + ",".join(r["nodes"]) for r in v[0]))' /dev/stdin >"$dir/owners"
cmp "$dir/three" "$dir/owners" || fail "children are not where their owner is"

rule "messages from any node reach them: each counts what it was told"
awk -v n="$n" 'BEGIN { for (i = 1; i <= n; i++) print "w-" i, i % 100 + 1 }' >"$dir/counts"
for part in 0 1 2; do
    awk -v part=$part 'NR % 3 == part { print "send " $1 " inc " $2 }' "$dir/counts" >"$dir/sends"
    exits 0 at "n$((part + 1))" "$dir/sends"
done
counts_are n2 "$dir/counts"

rule "plan says what would move; nothing happens"
on n2 'plan join n4'
cp "$dir/out" "$dir/plan"
same 0 "$(ask n2 status 'v["migrating"]')"

rule "a fourth node joins: exactly its share moves to it and nothing else, with every count"
start=$(now_ms)
start_node n4
settled n1 n2 n3 n4
report "the fourth node started and had its share of $n after $(($(now_ms) - start)) ms"
places n1 "$dir/four"
moved "$dir/three" "$dir/four" >"$dir/moved"
grep ' n4$' "$dir/four" | cut -d' ' -f1 | sort | cmp - "$dir/moved" ||
    fail "something moved that does not belong to n4"
at n4 -o json -e "owner w-[1..$n]" |
    value '"\n".join(sorted(r["id"] + " " + ",".join(r["nodes"]) for r in v[0]))' /dev/stdin |
    cmp - "$dir/four" || fail "children are not where their owner is"
share=$(wc -l <"$dir/moved")
report "moved to the fourth node: $share of $n"
# Five standard deviations of a fair share.
"$python" -c "import sys; n, m = $n, $share; sys.exit(abs(m - n / 4) > 5 * (n * 3 / 16) ** .5)" ||
    fail "$share of $n is no fair share"
cp "$dir/plan" "$dir/out"
planned "$dir/moved"
agree n1 n2 n3 n4
same "$n" "$(local_sum n1 n2 n3 n4)"
counts_are n3 "$dir/counts"

rule "a killed node: every child runs again, once, and those of the others are not touched"
declare -A last=()
for name in n1 n2 n4; do
    last[$name]=$(ask "$name" status 'v["events"]')
done
start=$(now_ms)
node_kill n3
settled n1 n2 n4
report "everything ran again $(($(now_ms) - start)) ms after the kill (silence means death after $dead_after_ms ms)"
agree n1 n2 n4
same "$n" "$(local_sum n1 n2 n4)"
places n1 "$dir/killed"
same "" "$(awk '$2 !~ /^n[124]$/ && ++count <= 3' "$dir/killed")"
same "" "$(join <(grep -v ' n3$' "$dir/four" | sort) <(sort "$dir/killed") | awk '$2 != $3 && ++count <= 3')"
on n1 "count where state = running"
json "v[0]['count'] == $n"
grep -v ' n3$' "$dir/four" | cut -d' ' -f1 | sort | join - <(sort "$dir/counts") >"$dir/kept"
counts_are n4 "$dir/kept"
for name in n1 n2 n4; do
    event_ms "$name" "${last[$name]}" node_down >"$dir/down"
    event_ms "$name" "${last[$name]}" child_started,child_restarted >"$dir/started"
    [ "$(wc -l <"$dir/down")" = 1 ] || fail "$name saw $(wc -l <"$dir/down") deaths"
    ms=$(($(sort -n "$dir/started" | tail -n 1) - $(cat "$dir/down")))
    report "$name: from the death to the last of $(wc -l <"$dir/started") children: $ms ms"
done

rule "a node that leaves hands its children over: no count is lost"
on n1 'plan leave n2'
cp "$dir/out" "$dir/plan"
# What was lost with n3 begins at 0 again; the test gives each its count back.
join -v 2 "$dir/kept" <(sort "$dir/counts") | awk '{ print "send " $1 " inc " $2 }' >"$dir/sends"
exits 0 at n4 "$dir/sends"
counts_are n1 "$dir/counts"
start=$(now_ms)
node_leave n2
settled n1 n4
report "a node with a third of $n children left in $(($(now_ms) - start)) ms"
places n4 "$dir/left"
moved "$dir/killed" "$dir/left" >"$dir/moved"
cp "$dir/plan" "$dir/out"
planned "$dir/moved"
agree n1 n4
same "$n" "$(local_sum n1 n4)"
counts_are n1 "$dir/counts"

rule "migrate moves children and pins them, unpin lets them go back"
awk '$2 == "n4" && ++count <= 20 { print $1 }' "$dir/left" >"$dir/some"
mapfile -t some <"$dir/some"
on n1 "migrate ${some[*]} to n1"
json "v[0]['changed'] == ${#some[@]} and not v[0]['failed']"
places n4 "$dir/pinned"
cmp -s "$dir/some" <(moved "$dir/left" "$dir/pinned" | sort -V) ||
    same "$(sort "$dir/some")" "$(moved "$dir/left" "$dir/pinned")"
grep -wFf "$dir/some" "$dir/counts" >"$dir/few"
counts_are n4 "$dir/few"
exits_on 3 n1 "migrate ${some[0]} to n9"
says n9
on n4 "unpin ${some[*]}"
settled n1 n4
places n1 "$dir/unpinned"
cmp "$dir/left" "$dir/unpinned" || fail "unpin did not bring them back"

rule "drain empties a node as plan says, undrain fills it again"
on n1 'plan drain n4'
cp "$dir/out" "$dir/plan"
on n1 'drain n4'
json 'not v[0]["failed"]'
report "drain of $(value 'v[0]["changed"]') children: $took ms"
same 0 "$(ask n4 'count scope=local' 'v["count"]')"
places n1 "$dir/drained"
moved "$dir/left" "$dir/drained" >"$dir/moved"
cp "$dir/plan" "$dir/out"
planned "$dir/moved"
on n4 'start late-[1..50] module=echo' 'stop late-*'
same "" "$(grep n4 "$dir/drained" || true)"
on n1 'undrain n4'
settled n1 n4
places n4 "$dir/undrained"
cmp "$dir/left" "$dir/undrained" || fail "undrain did not bring them back"
agree n1 n4
counts_are n4 "$dir/counts"

rule "stop all, from any node, leaves nothing"
on n4 'stop all'
json "v[0]['changed'] == $n"
settled n1 n4
on n1 count registry
json 'v[0]["count"] == 0 and v[1] == []'
