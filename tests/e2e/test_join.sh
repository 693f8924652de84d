#!/usr/bin/env bash
# `join` as a command and as a line: one that is refused or only repeated has no effect.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

linked=(--listen 'tcp://127.0.0.1:*')
endpoint_of() { on "$1" config | awk -F'\t' '$2 == "advertise" { print $3 }'; }

# A `join` that is refused during a leave links nothing, which a later link would show.
node a "${linked[@]}"
node b "${linked[@]}" --hub default --hub other --join "$(endpoint_of a)"
node stranger "${linked[@]}"
mkfifo "$DIR/go"
expect_code 0 on a 'wait nodes = 2' 'wait settled = true' 'drain a' \
    "start slow shutdown=1m -- sh -c 'tail -f /dev/null & trap \"cat $DIR/go; exit\" TERM; touch $DIR/armed; wait'"
eventually test -e "$DIR/armed"
expect_code 0 on a 'undrain a'
background leaver "$PROCHUB" attach --name b -e leave
leaver=$LAST
expect_code 0 on b 'wait count(where state = moving) = 1'
expect_code 4 on b "join $(endpoint_of stranger)"
has 'the hub default cannot join: it is leaving' "$DIR/err"
: >"$DIR/go"
rm "$DIR/go"
wait "$leaver" || fail "the leave has failed"
node late "${linked[@]}" --join "$(endpoint_of a)"
expect_code 0 on late 'wait count(slow) = 1' 'wait settled = true'
expect_code 0 on stranger 'assert nodes = 1'

# A `join` of a wrong endpoint does not take a leave back.
expect_code 2 on b 'join nowhere'
expect_code 0 on b 'wait settled = true' 'assert count = 0'

# In a configuration it may stand before the line that creates the first hub.
printf '%s\n' "join $(endpoint_of b)" 'hub create other' >"$DIR/conf"
node early "${linked[@]}" -c "$DIR/conf"
expect_code 0 on early 'wait nodes = 2'
! grep -q 'no hub' "$DIR/early.log" || fail "the line has failed"

# A reload of that file does not bring back a node that has left.
expect_code 0 on b 'use other' 'start stays module=echo on=b'
expect_code 0 on early 'wait count(stays) = 1' leave reload 'start probe module=echo' 'assert nodes = 1'

# A new line that is refused while the first hub is being stopped names that hub.
mkfifo "$DIR/end"
: >"$DIR/ending.conf"
node ending "${linked[@]}" --hub shop --hub other -c "$DIR/ending.conf"
expect_code 0 on ending \
    "start slow shutdown=1m -- sh -c 'tail -f /dev/null & trap \"cat $DIR/end; exit\" TERM; touch $DIR/set; wait'"
eventually test -e "$DIR/set"
background stopper "$PROCHUB" attach --name ending -e 'hub stop shop'
expect_code 0 on ending 'wait stopping = 1'
echo "join $(endpoint_of stranger)" >"$DIR/ending.conf"
expect_code 1 on ending reload
: >"$DIR/end"
has 'ending.conf:1:1: refused: the hub shop cannot join: it is being stopped' "$DIR/err"
