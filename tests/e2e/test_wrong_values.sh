#!/usr/bin/env bash
# A wrong value is found before a script or a reload changes anything, unless its line may fail.
. "${BASH_SOURCE[0]%/*}/../lib/e2e.sh"

mark="start mark wait=exit -- touch $DIR/ran"

for wrong in 'signal a HUPP' 'restart a at_a_time=0' 'migrate a onto n1' 'migrations puase' \
    'migrations retry' 'quorum reset 0' 'conflict drop x' 'lock for=0' 'hub set' 'hub set remembr=1' \
    'hub create h remember=x' 'hub create a/b' 'hook add news' 'hook add news exec=relative' \
    'lock name=a/b' 'unlock name=a/b' 'hook remove a/b'; do
    expect_code 2 "$PROCHUB" --check -e "$wrong"
    expect_code 2 "$PROCHUB" -e "$mark" -e "$wrong"
    has '^-e2:1:[0-9]+: usage: ' "$DIR/err"
    [ ! -e "$DIR/ran" ] || fail "a line before '$wrong' has run"
done
expect_code 0 "$PROCHUB" --check -e 'hook add news exec=~/bin/tell' -e 'signal a $SIGNAL'

# The error says what would be right, also when the line runs.
for wrong in 'lock name=$N' 'unlock name=$N' 'hook remove $N' 'owner "$N"'; do
    expect_code 2 "$PROCHUB" -e "let N 'a b' ; $wrong"
    has 'usage: .*a b.*: .* 1 to (64 characters|255 bytes)' "$DIR/err"
done

# With `try`, -k or a variable the line fails by itself.
expect 0 "$PROCHUB" -e 'try signal a HUPP ; count ; exit ; signal a HUPP'
expect_code 2 "$PROCHUB" -k -e 'hub set remembr=1' -e "$mark"
rm "$DIR/ran"
expect_code 2 "$PROCHUB" -e "$mark ; let S HUPP ; signal a \$S"
has 'is no signal' "$DIR/err"
rm "$DIR/ran"
printf '%s\n' "$mark" 'hub set remembr=1' >"$DIR/extra"
expect_code 0 "$PROCHUB" -e "try source $DIR/extra"
rm "$DIR/ran"
expect_code 2 "$PROCHUB" -e "try count ; let FILE $DIR/extra ; source \$FILE"
[ ! -e "$DIR/ran" ] || fail "a line of a file with a wrong value has run"

# A line that an `exit` comes before does no harm, in whichever file they stand.
wrong='signal a HUPP'
echo 'exit 7' >"$DIR/exits"
echo 'source exits' >"$DIR/nested"
echo "$wrong" >"$DIR/wrong"
for ends in "source $DIR/exits" "source $DIR/nested" "try source $DIR/nested" "source $DIR/ex*ts" \
    "let FILE $DIR/exits ; source \$FILE" "source /dev/stdin" 'exit 7' \
    "start cp wait=exit -- cp $DIR/exits $DIR/later ; source $DIR/later"; do
    for rest in "$wrong" "source $DIR/wrong"; do
        rm -f "$DIR/later"
        expect_code 7 "$PROCHUB" -e "$ends ; $rest" < <(echo 'exit 7')
        rm -f "$DIR/later"
        expect_code 7 "$PROCHUB" -e "$ends" -e "$rest" < <(echo 'exit 7')
    done
done
echo count >"$DIR/plain"
for script in "$wrong ; source $DIR/exits" "source $DIR/plain ; $wrong" "try source $DIR/none ; $wrong" \
    "source $DIR/wrong ; exit"; do
    expect_code 2 "$PROCHUB" -e "$mark ; $script"
    [ ! -e "$DIR/ran" ] || fail "a line of '$script' has run"
done

# A node starts in spite of such a line, but takes no edit until it is mended.
printf '%s\n' 'hub set remembr=1' 'hook add news' 'start a module=echo' >"$DIR/conf"
expect_code 2 "$PROCHUB" node -c "$DIR/conf" --check
node n1 -c "$DIR/conf"
expect 1 on n1 count
printf '%s\n' 'start b module=echo' 'hub set remembr=1' >"$DIR/conf"
expect_code 1 on n1 diff
has 'conf:2:1: usage: .*remembr' "$DIR/err"
expect_code 1 on n1 reload
has 'nothing was changed' "$DIR/err"
expect_code 0 on n1 'assert count = 1 and child a state = running'
sed -i 's/^hub/try hub/' "$DIR/conf"
expect_code 0 on n1 reload 'assert count = 1 and child b state = running'
echo 'hub set remembr=1' >"$DIR/extra"
printf '%s\n' 'start d module=echo' 'try source extra' "let TELL /bin/true" 'hook add news exec=$TELL' >"$DIR/conf"
expect_code 0 on n1 reload 'assert child d state = running'

cp "$DIR/conf" "$DIR/good"
printf '%s\n' 'let FILE extra' 'source $FILE' >"$DIR/conf"
expect_code 1 on n1 reload
has 'nothing was changed' "$DIR/err"
mv "$DIR/good" "$DIR/conf"

# A handler is not removed because its line has become wrong.
sed -i 's|/bin/true|relative|' "$DIR/conf"
expect_code 1 on n1 reload
has /bin/true <(on n1 hooks)

# What only the hub can refuse fails by itself, and JSON tells what the rest has changed.
printf '%s\n' 'start c module=echo' 'hub set partition=static' >"$DIR/conf"
expect_code 1 "$PROCHUB" attach --name n1 -o json -e reload
has '^\{"t":"reloaded".*"new".*"c"' "$DIR/out"
