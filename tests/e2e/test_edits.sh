#!/usr/bin/env bash
# A program that goes on with the new values of its line: its check, its log file and its start follow the
# edit, and what a hook has set stays.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

conf=$DIR/conf
edit()
{
    sed -i "$1" "$conf"
    expect_code 0 attach reload
}
failures() { attach "history $1" | grep -c check_failed; }
has_failed() { [ "$(failures "$1")" -ge "$2" ]; }

touch "$DIR/well" "$DIR/other"
cat >"$conf" <<END
start hung alive=0 check='exec:test -e $DIR/well' check.every=100ms check.failures=999 -- sleep 1000
start fine alive=0 check='exec:test -e $DIR/other' check.every=20ms check.failures=1 -- sleep 1000
start talks alive=0 log=$DIR/first -- sh -c 'while sleep 0.05; do echo line; done'
END
umask 027
node n -c "$conf"
expect_code 0 attach 'wait running = 3'

# A program that hangs at the time of an edit is restarted, although its check never succeeds again.
rm "$DIR/well"
eventually has_failed hung 1
edit s/check.failures=999/check.failures=3/
expect_code 0 attach 'wait child hung state = starting'

# A child that was tried by hand and then written down runs on, with the defaults of a configuration.
tried="start tried -- sh -c 'grep Umask /proc/self/status >>$DIR/masks; exec sleep 1000'"
expect_code 0 attach "$tried"
eventually grep -qs 0022 "$DIR/masks"
echo "$tried" >>"$conf"
expect_code 0 attach reload
has 'changed' "$DIR/out"
expect '' attach diff
expect 0022 cut -f2 "$DIR/masks"
expect_code 0 attach 'restart tried'
eventually grep -q 0027 "$DIR/masks"

# A new check that is wrong ends no healthy program.
edit "s|$DIR/other|$DIR/typo|"
eventually has_failed fine 3
expect_code 0 attach 'assert child fine state = running' 'assert child fine restarts = 0'

# A log file in a directory that is made too late.
edit "s|$DIR/first|$DIR/logs/second|"
has_complained() { attach 'history talks' | grep -q "log_failed.*cannot open log file '$DIR/logs/second'"; }
eventually has_complained
mkdir "$DIR/logs"
eventually grep -qs line "$DIR/logs/second"
expect 1 grep -c log_failed <(attach 'history talks')

# A time to live that was far too long.
echo 'start young alive=1h -- sleep 1000' >>"$conf"
edit ''
edit 's/alive=1h/alive=1ms/'
expect_code 0 attach 'wait child young state = running'

# The first line of an instance does not continue the last one of its predecessor.
echo "start cut alive=0 log=$DIR/cut -- sh -c 'printf open; exec sleep 1000'" >>"$conf"
edit ''
eventually grep -qs open "$DIR/cut"
expect_code 0 attach 'restart cut'
has_two_lines() { [ "$(cat "$DIR/cut")" = $'open\nopen' ]; }
eventually has_two_lines

# A socket goes to a new service, for which its former owner waits.
echo "start back alive=0 listen=ipc://$DIR/port -- sleep 1000" >>"$conf"
edit ''
expect_code 0 attach 'wait child back state = running'
edit "s|^start back .*|start back alive=0 after=front -- sleep 1000\nstart front alive=0 listen=ipc://$DIR/port -- sleep 1000|"
expect_code 0 attach 'wait child front state = running' 'wait child back state = running'

# The instance runs as the hook has altered it, also after an edit.
printf '#!/bin/sh\necho env.HOOKED=yes\necho shutdown=7s\n' >"$DIR/alter"
chmod +x "$DIR/alter"
expect_code 0 attach "hook add child_data_alter exec=$DIR/alter"
echo "start altered alive=0 tags=old shutdown=1s backoff=1s -- sleep 1000" >>"$conf"
edit ''
expect_code 0 attach 'wait child altered state = running'
edit 's/tags=old shutdown=1s backoff=1s/tags=new shutdown=2s backoff=2s/'
attach 'child altered' >"$DIR/child"
for word in env.HOOKED shutdown=7s backoff=2s tags=new; do
    has "$word" "$DIR/child"
done

# A line whose program is given up at once is applied. The child moves with its rules then, too.
echo '# empty' >"$DIR/pair"
node a --listen 'tcp://127.0.0.1:*' -c "$DIR/pair"
node b --listen 'tcp://127.0.0.1:*' --join "$(grep -o 'tcp://[0-9.:]*' "$DIR/a.log" | head -n 1)"
expect_code 0 on a 'wait nodes = 2'
echo "start picky on=a max_restarts=0 retry=0 -- sh -c 'test -e $DIR/mended && exec sleep 1000; exit 1'" >"$DIR/pair"
expect_code 0 on a reload 'wait child picky state = failed'
: >"$DIR/mended"
sed -i 's/on=a/on=b/' "$DIR/pair"
expect_code 0 on a reload 'wait child picky state = running' 'assert child picky node = b'

# A line that would close a circle is refused, and is applied once the other one has gone.
printf '%s\n' 'start one after=two module=counter' 'start two module=counter' >"$DIR/circle"
node c -c "$DIR/circle"
sed -i 's/start two/start two after=one/' "$DIR/circle"
expect_code 1 on c reload
sed -i 's/ after=two//' "$DIR/circle"
expect_code 0 on c reload
has after=one <(on c 'child two')
echo 'start three four after=three module=counter' >>"$DIR/circle"
expect_code 1 on c reload
expect 2 on c count

# The instance of `slow` ends only when it may, and notes its version. Its replacement outlasts a stop.
cat >"$DIR/slow" <<'END'
/bin/sleep 1000 &
trap 'read -r _ <"$2.may"; exit 0' TERM
echo "$1" >"$2.version"
wait
END
mkfifo "$DIR/slow.may"
let_it_end() { timeout "$SOON" sh -c 'echo >"$0"' "$DIR/slow.may" || fail "slow was not told to end"; }
slow() { echo "start slow shutdown=1h alive=0 -- sh $DIR/slow $1 $DIR/slow"; }
replace() { slow "$1" | sed "s/ -- / if_exists=replace wait=no ${2:-} -- /"; }
runs_version() { grep -qsx "$1" "$DIR/slow.version"; }
slow 1 >"$DIR/lone"
node l -c "$DIR/lone"
eventually runs_version 1
expect_code 0 on l "$(replace 2)" 'stop slow wait=no'
let_it_end
expect_code 0 on l 'wait children = 0' 'start slow'
eventually runs_version 2

# A line that is refused, since its child is being stopped, is applied by the next reload.
expect_code 0 on l 'stop slow wait=no'
slow 3 >"$DIR/lone"
expect_code 1 on l reload
has 'is being stopped' "$DIR/err"
let_it_end
expect_code 0 on l 'wait children = 0' reload
eventually runs_version 3

# The rollback of a replacement gives way to the request that has overtaken it.
expect_code 0 on l "$(replace 5 on_failure=rollback)" "$(replace 6)" 'start slow'
let_it_end
eventually runs_version 6

# A start joins a restart that is under way, and that outlasts a `listen`.
expect_code 0 on l 'restart slow wait=no' "$(replace 4)" "listen 'tcp://127.0.0.1:*'"
let_it_end
eventually runs_version 4
expect_code 0 on l 'stop slow wait=no'
let_it_end

# With links, as without: a start that is given up fails, and a replacement that cannot be executed removes nothing.
expect_code 1 on l 'start brief on=l max_restarts=0 alive=1h -- false'
expect_code 0 on l 'start late alive=1h wait=no -- sleep 1000' 'wait child late pid > 0'
expect_code 1 on l "start late if_exists=replace -- $DIR/missing"
expect 1 on l 'count where id = late'
