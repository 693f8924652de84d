#!/usr/bin/env bash
# Hubs that are created while something else is in the way: another creation, or another node.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

# Of several sessions that create the same hub, each succeeds.
node n1 --state "$DIR/n1.state"
for i in 1 2 3 4; do
    background "creator$i" "$PROCHUB" attach --name n1 -e 'wait count = 1' -e "$(printf 'hub create h%d\n' {1..8})"
    creators+=("$LAST")
done
expect_code 0 on n1 'start go module=echo'
for creator in "${creators[@]}"; do
    wait "$creator" || fail "a creation has failed"
done

# The control socket is there before any hub, whose children may call it. So a node that cannot have it
# opens no journal.
expect_code 4 "$PROCHUB" node --name n2 --state "$DIR/n2.state" --control "ipc://$DIR/prochub/n1.sock"
has 'node n1' "$DIR/err"
expect '' find "$DIR/n2.state" -name '*.journal'
