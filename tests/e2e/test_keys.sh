#!/usr/bin/env bash
# Nodes with keys on one machine, whose operator makes mistakes and mends them.
. "${BASH_SOURCE[0]%/*}/../lib/e2e.sh"

cd "$DIR" || exit 1
ANY='tcp://127.0.0.1:*'

# says NODE COMMAND TEXT: the answer or a note has that text.
says()
{
    local said
    said=$(on "$1" "$2" 2>&1)
    [[ $said == *"$3"* ]]
}

endpoint_of()
{
    grep 'is ready' "$1.log" | grep -oE 'tcp://127\.0\.0\.1:[0-9]+'
}

: >empty.conf
"$PROCHUB" keygen unseen >/dev/full 2>/dev/null && fail "the key was not printed"
"$PROCHUB" keygen k1 >/dev/null || fail "keygen"
node n1 --keys k1 --listen "$ANY" -c empty.conf
N1_AT=$(endpoint_of n1)

# A node that was refused links once its key is allowed. The logs of both have the reason.
KEY2=$("$PROCHUB" keygen k2)
cp k1/node.pub k2/allowed/n1.pub
node n2 --keys k2 --listen "$ANY" --join "$N1_AT"
eventually says n2 nodes 'does not allow the key'
eventually grep -Fe "has no link with $N1_AT: the node there does not allow the key" n2.log
eventually grep -Fe "has no link with 127.0.0.1: its key may not link here: $KEY2" n1.log
expect_code 0 on n1 "key allow n2 $KEY2"
eventually on n1 'assert nodes = 2'
! says n1 nodes 'may not link' || fail "a key that is allowed is shown as refused"

# A node without keys calls again after it has met one with keys.
node wrong --keys k2 --listen "$ANY"
WRONG=$LAST
PLAIN_AT=$(endpoint_of wrong)
node plain1 --listen "$ANY" --join "$PLAIN_AT"
eventually says plain1 nodes 'this one has none'
kill "$WRONG" && wait "$WRONG"
node plain2 --listen "$PLAIN_AT"
eventually on plain1 'assert nodes = 2'
expect_code 0 on n2 "join $PLAIN_AT"
eventually says n2 nodes 'is that of the node there, or it has no keys'

# A broken file of keys fails a reload that has a configuration, too. The configuration is
# applied and answered as usual; if it is broken as well, both are said.
echo "revoke $KEY2" >k1/allowed/typo.pub
expect_code 1 on n1 reload
has 'failed: .*typo.pub:1: that is no key' err
expect_code 1 "$PROCHUB" attach --name n1 -o jsonl -e reload
has '"t":"reloaded"' out
echo nonsense >empty.conf
expect_code 1 on n1 reload
has 'typo.pub:1: that is no key' err
has 'the configuration is broken' err
: >empty.conf
rm k1/allowed/typo.pub
expect_code 0 on n1 reload

# A key from another node that cannot be written is said once, and written when that is possible.
KEY3=$("$PROCHUB" keygen k3)
mv k2/allowed k2/away
expect_code 0 on n1 "key allow n3 $KEY3"
eventually grep 'keys cannot be written: .*n3.pub' n2.log
mv k2/away k2/allowed
eventually grep -Fe "$KEY3" k2/allowed/n3.pub
expect 1 grep -c 'keys cannot be written' n2.log

# A command whose write fails says so each time, holds on all nodes, and is written later. An
# invitation that fails leaves no key.
KEY4=$("$PROCHUB" keygen k4)
mv k1/allowed k1/away
for command in 'key revoke n3' 'key revoke n3' "key allow n4 $KEY4" "key allow n4 $KEY4"; do
    on n1 "$command" 2>err && fail "$command has not failed"
    has 'the change holds' err
done
on n1 'invite n5' 2>err && fail "invite has not failed"
eventually says n2 keys $'n3\trevoked'
mv k1/away k1/allowed
expect_code 0 on n1 "key allow n4 $KEY4"
has "$KEY4" k1/allowed/n4.pub
eventually grep revoked k1/allowed/n3.pub
! says n1 keys $'n5\t' || fail "the key of an invitation that has failed is allowed"

# All keys of a name are revoked, however many it has.
for ((i = 0; i < 17; i++)); do
    echo 'invite many'
done >invitations
expect_code 0 "$PROCHUB" attach --name n1 invitations
expect_code 0 on n1 'key revoke many'
expect 17 grep -c revoked k1/allowed/many.pub

# A key that begins with a dash is no option.
for key in "-k${KEY4:2}" "--${KEY4:2}"; do
    expect_code 0 "$PROCHUB" key allow dash "$key" --name n1
    has "^$key\$" k1/allowed/dash.pub
done

# A node that revokes its own keys says what that means.
expect_code 0 on n1 'key revoke n1'
has 'that is this node' err

# One file can have the whole list, also when it is revoked. A file that is too long is not cut.
"$PROCHUB" keygen full >/dev/null || fail "keygen"
printf '%042dA\n' {1..4095} >full/allowed/w.pub
node full --keys full --listen "$ANY"
expect_code 0 on full 'key revoke w'
expect 4095 grep -c revoked full/allowed/w.pub
expect_code 0 on full reload
printf "%1048576s\nrevoked $KEY4\n" '' >full/allowed/long.pub
expect_code 1 on full reload
has 'long.pub: more than 1048576 bytes' err

# read_only NAME OPTIONS...: a node that links with `source`, and may not write to its allowed/.
read_only()
{
    local name=$1 weak=()
    shift
    [ "$(id -u)" != 0 ] || weak=(setpriv --bounding-set -dac_override)
    "$PROCHUB" keygen "$name" "$(on source "invite $name" 2>/dev/null)" >/dev/null || fail "keygen"
    chmod a-w "$name/allowed"
    background "$name" "${weak[@]}" "$PROCHUB" node --name "$name" --keys "$name" --listen "$ANY" \
        --join "$(endpoint_of source)" "$@"
}

# Where a node may not write, a reload forgets allowed keys that are in no file, but no revoked one.
# Allowing a key that it knows succeeds; a change fails, and is not called refused.
"$PROCHUB" keygen source >/dev/null || fail "keygen"
node source --keys source --listen "$ANY"
read_only fixed
expect_code 0 on source "key allow n3 $KEY3" "key allow n4 $KEY4"
eventually says fixed keys $'n4\tallowed'
expect_code 0 on fixed "key allow n3 $KEY3"
expect_code 1 on fixed 'key revoke n4'
has 'failed: the change holds' err
eventually grep revoked source/allowed/n4.pub
rm source/allowed/n3.pub
expect_code 0 on source reload
expect_code 0 on fixed reload
! says fixed keys $'n3\t' || fail "a key that is in no file is still allowed"
says fixed keys $'n4\trevoked' || fail "a revocation is forgotten"
chmod u+w fixed/allowed
expect_code 0 on fixed reload
eventually grep revoked fixed/allowed/n4.pub

# A failed write does not hide that a later revocation cannot be written either.
read_only later
eventually grep 'keys cannot be written' later.log
expect_code 0 on source 'key revoke fixed'
unsaved_twice()
{
    [ "$(on later events | grep -c keys_unsaved)" -ge 2 ]
}
eventually unsaved_twice
chmod u+w later/allowed

# A write that fails before the node has a hub is said once there is one.
echo 'try hub create x bad=1' >early.conf
read_only early -c early.conf
eventually says early keys $'n4\trevoked'
expect_code 1 grep 'keys cannot be written' early.log
expect_code 0 on early 'hub create x'
eventually grep 'keys cannot be written' early.log
chmod u+w early/allowed

# A node with several hubs says a failed write in one line, which is a warning.
read_only hubs --hub a --hub b
eventually grep 'keys cannot be written' hubs.log
expect_code 0 on hubs shutdown
eventually is_gone "$LAST"
expect 1 grep -c 'keys cannot be written' hubs.log
has 'warning .*keys cannot be written' hubs.log
chmod u+w hubs/allowed

# The command that an invitation comes with names the cluster.
"$PROCHUB" keygen named >/dev/null || fail "keygen"
node named --keys named --listen "$ANY" --cluster prod
expect_code 0 on named 'invite guest'
has ' --cluster prod$' "$DIR/err"
