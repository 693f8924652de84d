#!/usr/bin/env bash
# `prochub bench`: the options of moves, and what is made of saved results. No figure is judged.
source "$PH_SOURCE_DIR/tests/lib/e2e.sh"
cd "$DIR" || exit

expect_code 0 "$PROCHUB" bench migrate --quick --mode hot --nodes 3 --state 4k --load --each --children 50 -o json
has '^\[\{"t":"bench","suite":"migrate","case":"hot, 3 nodes, own specs, under load, 4 KiB of state 50",' out
has '"rounds":1,"machine":\{"cpu":"[^"]+",[^}]*"cores":[1-9][^}]*\}\}\]$' out
mv out real.json
python3 -m json.tool real.json | sed '1s/^/\xef\xbb\xbf/; s/$/\r/' >edited.json
expect_code 0 "$PROCHUB" bench compare real.json edited.json -o jsonl
has '"gain":1,.*"verdict":"overlap"' out
expect_code 0 "$PROCHUB" bench curve --quick --children 2 --nodes 5
has '^measuring curve: cold, 5 nodes' err
for wrong in 'migrate --nodes 6' 'migrate --state 0' 'all --load' 'gate --nodes 3' 'compare real.json' \
    'plot real.json'; do
    expect_code 2 "$PROCHUB" bench $wrong
done

# row CASE UNIT VALUE: as the first version prints it.
row()
{
    printf '{"suite":"s","case":"%s","unit":"%s","value":%d,"min":%d,"max":%d,"ceiling":9000,"ratio":1}\n' \
        "$@" $(($3 - 10)) $(($3 + 10))
}
{ row a children/s 100; row b ms 100; row c ms 100; row d ms 100; } >old.json
{ row a children/s 200; row b ms 200; row c ms 80; row e ms 100; } >new.json
changes() { "$PROCHUB" bench compare old.json new.json -o tsv | cut -f2,6,8 | xargs; }
expect 'a 2 better b 0.5 worse c 1.25 overlap e new d gone' changes
sed '$s/}$/,"machine":{"cpu":"other","cores":1}}/' old.json >mixed.json
expect_code 0 "$PROCHUB" bench compare old.json mixed.json
has 'do not name the same machine' err
head -c 150 new.json >cut.json
expect_code 2 "$PROCHUB" bench compare old.json cut.json
has 'cut.json: result 2 ' err
echo '[]' >failed.json
expect_code 2 "$PROCHUB" bench compare old.json failed.json
has 'failed.json has no results' err

# A name stays text, and points are drawn in the order of their children.
{ row '<a>&} 1000' children/s 1000; row '<a>&} 10' children/s 100; row 'alone 10' children/s 50; } >curve.json
expect_code 0 "$PROCHUB" bench plot curve.json
has "points='80,290 520,170 '" out
has 'the picture has 2 of 3 results' err
python3 -c '
import xml.etree.ElementTree as tree
words = list(tree.parse("out").getroot().itertext())
assert "<a>&}" in words and "alone" not in words' || fail "the picture is wrong"
sed '$s/}$/,"machine":{"cpu":"other","cores":1}}/' curve.json >mixed.json
expect_code 0 "$PROCHUB" bench plot mixed.json
has 'several machines' err

# Suites do not share a line.
{ row 'a 10' children/s 100; row 'a 100' children/s 100 | sed 's/"s"/"t"/'; } >suites.json
expect_code 2 "$PROCHUB" bench plot suites.json

# Cases that options make equal are measured once.
curve_cases() { "$PROCHUB" bench curve --rounds 1 --mode cold --children 4 "$@" -o tsv | wc -l; }
expect 7 curve_cases
expect 1 curve_cases --state 1k --nodes 3 --load

# A case that a file has several times is paired in order.
{ row a ms 100; row a ms 200; row a ms 300; } >old.json
{ row a ms 100; row a ms 200; } >new.json
expect 'a 1 overlap a 1 overlap a gone' changes

# Keys and sockets lie in TMPDIR, and are gone when a signal has ended the benchmark.
mkdir tmp
while read -r signal made words; do
    background ended env --default-signal=INT TMPDIR="$DIR/tmp" "$PROCHUB" bench $words --seconds 60
    eventually compgen -G "tmp/$made"
    kill -"$signal" "$LAST"
    eventually is_gone "$LAST"
    expect_code $((128 + $(kill -l "$signal"))) wait "$LAST"
    expect '' ls -A tmp
done <<'END'
INT prochub-bench.*/node console --children 20
TERM prochub-bench.*/node console --children 20
TERM prochub-bench.* link --keys yes
END

# descendants PID DEPTH: the processes so many levels below it.
descendants()
{
    local pids=$1
    for _ in $(seq "$2"); do pids=$(pgrep -d, -P "$pids") || return; done
    echo "${pids//,/ }"
}

# awaits_sleep PID: until it has a child `sleep`, or ends. On a busy machine pgrep is too slow for that.
awaits_sleep()
{
    local child name end=$((SECONDS + SOON))
    while [ -e "/proc/$1" ] && [ $SECONDS -lt $end ]; do
        child='' name=''
        read -r child _ <"/proc/$1/task/$1/children"
        read -r name <"/proc/${child:-$1}/comm"
        [ "$name" != sleep ] || return 0
        tick 0.002
    done
    return 1
}

# A signal leaves none of the ceiling's processes behind. A run whose moment is missed is repeated.
stop_amid_sleeps()
{
    local measurer
    if is_gone "$LAST"; then background spawner "$PROCHUB" bench spawn --children 100 --rounds 1; fi
    measurer=$(descendants "$LAST" 1) && awaits_sleep "$measurer" || return
    freeze "$measurer"
    pgrep -x sleep -P "$measurer" >sleeps && return
    kill -CONT "$measurer"
    return 1
}
SOON=60 PAUSE_MS_MAX=10 eventually stop_amid_sleeps
kill -TERM "$LAST"
expect_code 143 wait "$LAST"
own=("${PIDS[@]}")
PIDS+=($(<sleeps)) # a test that fails ends them
for pid in $(<sleeps); do eventually is_gone "$pid"; done
PIDS=("${own[@]}")

# A node that dies fails its measurement at once.
background widow "$PROCHUB" bench migrate --quick --children 1000000
has_grown() { other=$(descendants "$LAST" 2) && (($(ps -o rss= -p "$other") > 60000)); }
eventually has_grown
kill -KILL "$other"
eventually is_gone "$LAST"
expect_code 1 wait "$LAST"
has 'another node of the benchmark has ended' widow.log

# The rows of complete cases are printed before such an end.
background cut env --default-signal=INT "$PROCHUB" bench gate --rounds 1 --seconds 1
eventually sh -c '[ "$(grep -c ^measuring cut.log)" -ge 2 ]'
kill -INT "$LAST"
expect_code 130 wait "$LAST"
has '^gate .* events/s' cut.out
expect '' sed /^measuring/d cut.log

# A signal that is ignored disturbs no measurement.
trap '' HUP
background deaf env TMPDIR="$DIR/tmp" "$PROCHUB" bench link --quick --keys yes
trap - HUP
hang_up() { kill -HUP "$LAST"; is_gone "$LAST"; }
PAUSE_MS_MAX=10 eventually hang_up
expect_code 0 wait "$LAST"
expect '' ls -A tmp

# TMPDIR may be too long for a socket. One that is missing is named, by those who need it.
for length in 80 81 120; do
    printf -v long '%s/%0*d' "$DIR" $((length - ${#DIR} - 1)) 0
    mkdir "$long"
    TMPDIR=$long expect_code 0 "$PROCHUB" bench console --quick --children 20 --seconds 0.001
done
TMPDIR=$DIR/none expect_code 1 "$PROCHUB" bench migrate --quick --children 2 --keys yes
has "cannot make a directory in $DIR/none: " err
TMPDIR=$DIR/none expect_code 0 "$PROCHUB" bench migrate --quick --children 2

# Fewer children than asked for are announced. The missing directory spares the test their move.
TMPDIR=$DIR/none expect_code 1 "$PROCHUB" bench migrate --quick --children 17 --state 64M --keys yes
has 'of state 16: --children is above the limit' err

# The usage is printed on request, and nothing else is done.
for words in --help -h 'all --load -h' 'compare --help' 'plot -h'; do
    expect_code 0 "$PROCHUB" bench $words
    has '^  -o, --output FORM' out
done

# The form has two names and any place, and a wrong one is refused by the name of the option.
for words in '--output json' 'compare -o json old.json new.json' 'compare old.json --output json new.json' \
    '--rounds=1 --output=json' 'compare old.json --output=json new.json'; do
    expect_code 0 "$PROCHUB" bench $words
    has '^\[\{"t":"bench_' out
done
for words in '-o xml' -o; do
    expect_code 2 "$PROCHUB" bench compare old.json new.json $words
    has ': -o takes table' err
done
expect_code 2 "$PROCHUB" bench compare old.json new.json old.json

# Why nothing can be written is said, once.
into_full() { "$PROCHUB" bench "$@" >/dev/full; }
for words in '' --help 'gate --rounds 1 --seconds 0.001 -o jsonl'; do
    expect_code 1 into_full $words
    mv err full.err
    expect 1 grep -c 'cannot write standard output: No space' full.err
done

# Then nothing more is measured: the last case would fail for its directory.
TMPDIR=$DIR/none expect_code 1 into_full link --rounds 1 --seconds 0.001 --keys both -o jsonl
mv err full.err
expect 1 grep -c . full.err

# A long run is not silent in any form, nor is a long round.
background long "$PROCHUB" bench gate --quick --seconds 60 -o json
SOON=30 eventually grep -q '^measuring gate: .*, round 1 of 1$' long.log
kill -TERM "$LAST"
expect_code 143 wait "$LAST"

# Too few descriptors are named at once, and as many as it asks for are enough.
expect_code 1 prlimit --nofile=40:40 "$PROCHUB" bench migrate --quick --children 5 --nodes 5
has '5 nodes need 60 descriptors' err
expect_code 0 prlimit --nofile=60:60 "$PROCHUB" bench migrate --quick --children 5 --nodes 5
