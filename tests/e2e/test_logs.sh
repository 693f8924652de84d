#!/usr/bin/env bash
# What programs write: the bytes, the lines of several in order of time, and their files.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

on()
{
    "$PROCHUB" attach --name "$1" "${@:3}" -e "$2"
}

node n1 --listen 'tcp://127.0.0.1:*'
n1=$LAST
seed=$(sed -n 's/.* is ready, listen \([^,]*\), control .*/\1/p' "$DIR/n1.log")

# A pipe gets the bytes that were written, also of a line that is longer than any buffer.
{
    printf '%s\n' '{"msg":"say \"hi\""}'
    printf '\tat Main.java:1\n\033[32mok\033[0m\nfrom Windows\r\n'
    head -c 20000 /dev/zero | tr '\0' x
    echo
    echo end
} >"$DIR/written"
on n1 "start p -- sh -c 'cat $DIR/written; exec sleep 1000'" >/dev/null
eventually sh -c "'$PROCHUB' attach --name n1 -e 'logs p n=1' | grep -qx end"
on n1 'logs p' >"$DIR/read"
cmp "$DIR/written" "$DIR/read" >&2 || fail "the bytes are not those that were written"
on n1 'logs p' -o table >"$DIR/read"
has '^\\x09at Main.java:1$' "$DIR/read"

# Of several, wherever they run, the lines come in order of time, each with its id.
node n2 --listen 'tcp://127.0.0.1:*' --join "$seed"
on n1 'wait nodes = 2' || fail "n2 is not there"
mkfifo "$DIR/a" "$DIR/b"
for id in a b; do
    on n1 "start turn-$id -- cat $DIR/$id" >/dev/null
done
exec {a}<>"$DIR/a" {b}<>"$DIR/b" # also for reading: after a move cat may not have opened it yet
on n1 'migrate turn-a to n1' >/dev/null
on n1 'migrate turn-b to n2' >/dev/null
# say ID NUMBER TEXT: the next one speaks when this one was heard.
say()
{
    echo "$3" >&"$2"
    eventually sh -c "'$PROCHUB' attach --name n1 -e 'logs turn-$1 n=1' | grep -qx $3"
}
say a "$a" one
say b "$b" two
say a "$a" three
say b "$b" four
for name in n1 n2; do
    expect $'turn-a | one\nturn-b | two\nturn-a | three\nturn-b | four' on "$name" 'logs turn-*'
    expect $'turn-a | three\nturn-b | four' on "$name" 'logs turn-a turn-b n=1'
done
on n2 'logs turn-* since=1h' -o jsonl >"$DIR/read"
[ "$(wc -l <"$DIR/read")" = 4 ] || fail "four objects"
has '"id":"turn-b".*"text":"four"' "$DIR/read"
expect '' on n1 'logs turn-* since=0s'
expect_code 3 on n1 'logs turn-a nobody'
expect_code 2 on n1 'logs'
expect_code 2 on n1 'logs turn-a since=yesterday'

# Who follows several sees what comes, and leaves with the last one.
on n1 'stop turn-*' >/dev/null
exec {a}>&- {b}>&-
on n1 'drain n2' >/dev/null
for id in a b; do
    on n1 "start turn-$id -- sh -c 'cat $DIR/$id; exec sleep 1000'" >/dev/null
done
background follow "$PROCHUB" attach --name n1 -e 'logs turn-* follow'
follow=$LAST
echo late >"$DIR/b"
eventually grep -qx 'turn-b | late' "$DIR/follow.out"
on n1 'stop turn-*' >/dev/null
eventually is_gone "$follow"

# Those that start later are seen, too, on each node, once, and in order of time; also short ones.
on n1 'undrain n2' >/dev/null
# owned_by NODE: an id that the node would run.
owned_by()
{
    local i=0
    while ! "$PROCHUB" attach --name n1 -e "owner late-$1-$i" | grep -q "$1$"; do
        i=$((i + 1))
    done
    echo "late-$1-$i"
}
here=$(owned_by n1)
there=$(owned_by n2)
on n1 "start late-first -- sh -c 'echo stored; exec sleep 1000'" >/dev/null
eventually sh -c "'$PROCHUB' attach --name n1 -e 'logs late-first' | grep -qx stored"
background later "$PROCHUB" attach --name n1 -e 'logs late-* follow'
later=$LAST
eventually grep -qx 'late-first | stored' "$DIR/later.out"
on n1 "start $there restart=temporary -- sh -c 'echo one; echo two'" >/dev/null
eventually grep -qx "$there | two" "$DIR/later.out"
on n1 "start $here restart=temporary -- echo three" >/dev/null
eventually grep -qx "$here | three" "$DIR/later.out"
on n1 "wait count($there) = 0" || fail "$there has not ended"
on n1 "start $there restart=temporary -- echo four" >/dev/null
eventually grep -qx "$there | four" "$DIR/later.out"
on n1 'stop late-first' >/dev/null
eventually is_gone "$later"
printf '%s\n' 'late-first | stored' "$there | one" "$there | two" "$here | three" "$there | four" >"$DIR/expected"
cmp "$DIR/expected" "$DIR/later.out" >&2 || fail "what came later is not shown once, in order"

# A log file that cannot be made fails the start; one that was moved is made again.
expect_code 1 on n1 'start q log=/no/such/place/log -- sleep 1000'
has "cannot open log file '/no/such/place/log'" "$DIR/err"
on n1 "start q log=$DIR/q.txt -- sh -c 'cat $DIR/a; cat $DIR/a; exec sleep 1000'" >/dev/null
echo first >"$DIR/a"
eventually grep -qx first "$DIR/q.txt"
mv "$DIR/q.txt" "$DIR/q.1"
kill -HUP "$n1"
eventually test -e "$DIR/q.txt"
echo second >"$DIR/a"
eventually grep -qx second "$DIR/q.txt"

# The reader of a named pipe begins only when the pipe is full, and gets everything.
mkfifo "$DIR/pipe"
exec {pipe}<>"$DIR/pipe"
on n1 "start piped on=n1 log=$DIR/pipe -- sh -c 'seq 40000; exec sleep 1000'" >/dev/null
eventually sh -c "'$PROCHUB' attach --name n1 -e 'logs piped n=1' | grep -qx 40000"
timeout "$SOON" head -n 40000 <&"$pipe" >"$DIR/read"
seq 40000 | cmp - "$DIR/read" >&2 || fail "the pipe has lost output"

# Each line is shown or counted, also if the ring holds far fewer than a burst has.
mkfifo "$DIR/go"
seq -f %0200g 900 >"$DIR/burst"
on n1 "start burst on=n1 log_bytes=4k -- sh -c 'echo begun; cat $DIR/go $DIR/burst; exec sleep 1000'" >/dev/null
background burst "$PROCHUB" attach --name n1 -e 'logs burst follow'
eventually grep -qx begun "$DIR/burst.out"
: >"$DIR/go"
adds_up()
{
    local missed
    missed=$(awk '/lines were too fast/ { sum += $1 } END { print sum + 0 }' "$DIR/burst.log")
    (($(wc -l <"$DIR/burst.out") + missed == 901))
}
eventually adds_up

# A reader is told when more children come than it can follow. Module children do not count.
on n1 "start many-0 on=n1 -- sh -c 'echo begun; exec sleep 1000'" >/dev/null
on n1 'start many-[1..999] on=n1 after=never wait=no -- sleep 1000' >/dev/null
on n1 'start many-m-[1..9000] on=n1 module=counter' >/dev/null
eventually on n1 'assert count >= 10000' 2>/dev/null
background many "$PROCHUB" attach --name n1 -e 'logs many-* scope=local follow'
eventually grep -q begun "$DIR/many.out"
[ ! -s "$DIR/many.log" ] || fail "1000 children are refused"
on n1 'start many-1000 on=n1 -- sleep 1000' >/dev/null
eventually grep -q 'more than 1000 children on a node' "$DIR/many.log"
