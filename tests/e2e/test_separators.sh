#!/usr/bin/env bash
# The bytes that separate fields and rows inside prochub stay text when a user's text has them.
. "${BASH_SOURCE[0]%/*}/../lib/e2e.sh"

raw=$'a\037b\036c'
quoted='a\u{1f}b\u{1e}c'
shown='a\\x1Fb\\x1Ec' # in tab-separated text

# rows_with NODE COMMAND TEXT: how many rows have the text, and how many there are.
rows_with()
{
    on "$1" "$2" >"$DIR/rows"
    echo "$(grep -cF -- "$3" "$DIR/rows") of $(wc -l <"$DIR/rows")"
}

node n1 --listen 'tcp://127.0.0.1:*'
node n2 --listen 'tcp://127.0.0.1:*' --join "$(sed -n 's/.* listen \([^,]*\), control .*/\1/p' "$DIR/n1.log")"
expect_code 0 on n1 'wait nodes = 2' 'drain n2'

# The reason why a move has failed names the directory.
mkdir "$DIR/$raw"
expect_code 0 on n1 "start p cwd=\"$DIR/$quoted\" shutdown=100ms -- sleep 1000" 'migrate p to n1' 'undrain n2'
rmdir "$DIR/$raw"
expect_code 1 on n1 'migrate p to n2'
expect '1 of 1' rows_with n1 migrations "$shown"
expect '1 of 1' rows_with n2 moves "$shown"

expect_code 0 on n1 "lock priority=1 reason=\"$quoted\""
expect '1 of 1' rows_with n1 locks "$shown"

ln -s /bin/true "$DIR/$raw"
expect_code 0 on n1 "hook add news exec=\"$DIR/$quoted\""
expect '1 of 1' rows_with n1 hooks "$shown"

# A value of metadata adds no member to JSON.
expect_code 0 on n1 "start m module=counter meta.a=\"$quoted\" meta.b=1 meta.c="
for command in 'children m' 'child m' 'registry m'; do
    expect_code 0 "$PROCHUB" attach --name n1 -o json -e "$command"
    has '"meta":\{"a":"a\\u001fb\\u001ec","b":"1","c":""\}' "$DIR/out"
done
