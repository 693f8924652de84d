#!/usr/bin/env bash
# Who follows several children gets the last lines of a node that stalls, or is told that they lack.
# A follower that is held up misses no child that ends or moves meanwhile.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

PATIENT=(--dead-after 60s)
node n1 --listen 'tcp://127.0.0.1:*' "${PATIENT[@]}"
begin_n2()
{
    node n2 --listen 'tcp://127.0.0.1:*' --join "$(grep -om1 'tcp://[0-9.:]*' "$DIR/n1.log")" "${PATIENT[@]}"
    n2=$LAST
    on n1 'wait nodes = 2 and settled = true' || fail "two nodes"
}
begin_n2
mkfifo "$DIR/go" "$DIR/pipe"
LINE=%04000g
COUNT=3500 # more than two takes of a feed, so that n2 keeps a rest while nobody reads

BURST="echo begun; cat $DIR/go; seq -f %0200g 9000; exec sleep 1000"

# held_up TARGET: its follower on n1 is stuck in the BURST of `loud`, until `release` reads on.
held_up()
{
    background held sh -c "exec '$PROCHUB' attach --name n1 -e 'logs $1 follow' >$DIR/pipe"
    follower=$LAST
    exec {held}<"$DIR/pipe"
    read -rt "$SOON" _ <&"$held" || fail "no first line"
    : >"$DIR/go"
    read -rt "$SOON" _ <&"$held" || fail "no burst"
    eventually sh -c "'$PROCHUB' attach --name n1 -e 'logs loud n=1' | grep -q 9000"
}

release()
{
    background released sh -c 'exec cat <&3' 3<&"$held"
    exec {held}<&-
}

# A named child is shown, also if it has come and gone between two searches.
on n1 "start loud on=n1 log_bytes=16M -- sh -c '$BURST'" >/dev/null
held_up 'loud j-[7..8] scope=local'
on n1 'start j-7 on=n1 wait=exit -- echo brief' 'stop loud' >/dev/null
release
eventually is_gone "$follower"
eventually grep -qx 'j-7 | brief' "$DIR/released.out"

# roams THEN: `loud` writes its burst on n1, and runs THEN after a move.
roams()
{
    echo "exec sleep 1000" >"$DIR/loud"
    on n1 "start loud restart=transient log_bytes=16M -- sh $DIR/loud" 'migrate loud to n2' >/dev/null
    echo "$BURST" >"$DIR/next"
    mv "$DIR/next" "$DIR/loud"
    on n1 'migrate loud to n1' >/dev/null
    echo "$1" >"$DIR/next"
}

# moves: `loud` does so while its follower is held up.
moves()
{
    held_up loud
    mv "$DIR/next" "$DIR/loud"
    on n1 'migrate loud to n2' >/dev/null
}

# The first lines on the next node are shown, also if the request reaches it later than they were
# written after the beginning of the follow.
roams 'echo arrived; exec sleep 1000'
began_us=${EPOCHREALTIME/[.,]/}
moves
eventually sh -c "'$PROCHUB' attach --name n1 -e 'logs loud' | grep -q arrived"
took_us=$((${EPOCHREALTIME/[.,]/} - began_us))
freeze "$n2"
release
eventually grep -q 'on node n2 now' "$DIR/held.log"
due_us=$((${EPOCHREALTIME/[.,]/} + took_us))
is_due()
{
    ((${EPOCHREALTIME/[.,]/} > due_us))
}
eventually is_due
kill -CONT "$n2"
eventually grep -qx arrived "$DIR/released.out"
on n1 'stop loud' >/dev/null
eventually is_gone "$follower"
expect 'loud is on node n2 now' cat "$DIR/held.log"

# If it has ended there before it is followed, a note tells where its lines are.
roams 'echo result'
moves
on n1 'wait count = 0' || fail "the job goes on"
release
eventually is_gone "$follower"
expect_code 0 wait "$follower"
has 'loud has moved to node n2 and ended: `tail`' "$DIR/held.log"

# A hub that stops on another node gives its last lines and a warning, but no error when that node is
# asked again. It is asked only if its leaving is seen late, hence the rounds.
printf '%s\n' 'sleep 1000 &' "trap 'echo bye; exit' TERM" 'echo begun' wait >"$DIR/far"
for hub in h1 h2 h3 h4; do
    on n1 "hub create $hub" >/dev/null
    on n2 "hub create $hub" "use $hub" 'wait nodes = 2 and settled = true' \
        'start stay on=n1 -- sleep 1000' "start far on=n2 -- sh $DIR/far" >/dev/null ||
        fail "no children"
    background left "$PROCHUB" attach --name n1 -e "use $hub" -e 'logs all follow'
    eventually grep -q begun "$DIR/left.out"
    on n2 "hub stop $hub" >/dev/null
    eventually grep -q 'bye$' "$DIR/left.out"
    eventually grep -q 'no connection to node n2' "$DIR/left.log"
    on n1 "use $hub" 'wait nodes = 1' "hub stop $hub" >/dev/null
    eventually is_gone "$LAST"
    expect '' grep not-found "$DIR/left.log"
done

# stall ID: that job has ended on n2, which stands still with lines that it has not sent. $follower
# on n1 knows of the end, and $reader writes its lines to $DIR/lines.
stall()
{
    local pipe
    on n1 "start $1 on=n2 restart=temporary log_bytes=16M -- \
        sh -c 'echo begun; cat $DIR/go; seq -f $LINE $COUNT'" >/dev/null || fail "no job"
    background follower sh -c "exec '$PROCHUB' attach --name n1 -e 'logs $1* follow' >$DIR/pipe"
    follower=$LAST
    exec {pipe}<"$DIR/pipe"
    read -rt "$SOON" _ <&"$pipe" || fail "no first line"
    : >"$DIR/go"
    on n1 'wait count = 0' || fail "the job goes on"
    freeze "$n2"
    : >"$DIR/lines"
    background reader sh -c "exec cat <&3 >$DIR/lines" 3<&"$pipe"
    reader=$LAST
    exec {pipe}<&-
}

# ends CODE: the follower does so, and its lines are written.
ends()
{
    eventually is_gone "$follower"
    expect_code "$1" wait "$follower"
    wait "$reader"
}

# A node that goes on sends the rest and confirms it, so the follower ends without a warning.
stall late
eventually test -s "$DIR/lines"
kill -CONT "$n2"
ends 0
sed 's/.* //' "$DIR/lines" | cmp - <(seq -f $LINE $COUNT) >&2 || fail "lines are missing"
expect '' cat "$DIR/follower.log"

# Silence is not taken for the end: a node that stays linked is waited for a while, and then named.
stall silent
ends 0
kill -CONT "$n2"
has 'no answer from node n2: its last lines may be missing' "$DIR/follower.log"

# A node that is lost meanwhile is reported as lost. It is a new one, since one that stalls across a
# ping, 30 s after it has connected, is lost only after dead-after (docs/wire.md).
kill -TERM "$n2"
expect_code 0 wait "$n2"
begin_n2
stall lost
kill -KILL "$n2"
ends 0
has 'no connection to node n2' "$DIR/follower.log"
