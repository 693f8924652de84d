#!/usr/bin/env bash
# The last output of a log= at the end of the node. The cases take seconds, so they run side by side.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

seq 150000 >"$DIR/lines"
size=$(stat -c %s "$DIR/lines")
declare -A node_of reader_of

# piped NAME READER...: a script that ends with its program, whose output goes to that reader.
piped()
{
    local name=$1
    shift
    mkfifo "$DIR/$name.pipe"
    background "$name" sh -c 'pipe=$1; shift; exec "$@" 3>"$pipe"' sh "$DIR/$name.pipe" "$PROCHUB" \
        --hub "default:shutdown.timeout=${TIMEOUT:-60s}" \
        -e "start a restart=temporary wait=exit log=/dev/fd/3 -- cat $DIR/lines"
    node_of[$name]=$LAST
    "$@" <"$DIR/$name.pipe" >"$DIR/$name.read" &
    reader_of[$name]=$!
    PIDS+=("$!")
}

# paced BYTES NAME: takes so much each half second, and the rest when the node of that name is gone.
paced()
{
    while [ ! -e "$DIR/$2.gone" ]; do
        head -c "$1"
        tick 0.5
    done
    cat
}

await_end()
{
    eventually is_gone "${node_of[$1]}"
    wait "${node_of[$1]}" || fail "$1 has ended with code $?"
    : >"$DIR/$1.gone"
    eventually is_gone "${reader_of[$1]}"
}

lost_by()
{
    sed -n "s|.* \([0-9]*\) bytes of output were not written to log file '/dev/fd/3'.*|\1|p" "$DIR/$1.log"
}

piped slow paced 49152 slow
piped stuck paced 0 stuck
TIMEOUT=1s piped endless paced 4096 endless
piped content head -n 1

# A reader that has left on purpose is no reason for a warning.
await_end content
expect '' lost_by content

# A reader that takes nothing does not hold the end, and what it has not got is counted exactly.
await_end stuck
expect $((size - $(stat -c %s "$DIR/stuck.read"))) lost_by stuck

# A slow reader gets everything, although that takes longer than a pause may.
await_end slow
cmp "$DIR/slow.read" "$DIR/lines" >&2 || fail "the slow reader has lost output"
expect '' lost_by slow

# A reader that would need minutes is given up after shutdown.timeout and 10 s, with a warning.
await_end endless
[ "$(lost_by endless)" -gt 0 ] || fail "no loss was reported"
