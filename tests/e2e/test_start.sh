#!/usr/bin/env bash
# `start` of several children that differ (each=yes), and of programs whose end is waited for.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

# Each child has its own values. A wrong percent sign starts none of them.
node n
line="start app-[1..3] each=yes env.PORT=241%i meta.of=%n -- sh -c 'env >$DIR/%n; exec sleep 100%i'"
expect $'3\t0\t[]' attach "$line"
for i in 1 2 3; do
    eventually grep -q "^PORT=241$i$" "$DIR/app-$i"
done
expect 1 attach 'count where meta.of = app-2'
expect $'0\t3\t[]' attach "$line"
expect_code 4 attach "${line/241/242}"
expect_code 2 attach 'start b-1 b each=yes env.A=%i -- sleep 1000'
has 'b has no number for %i' "$DIR/err"
expect_code 4 attach 'start c-[1..2] each=yes after=c-%i module=echo'
expect 3 attach count
kill "$LAST"
eventually is_gone "$LAST"

# A line of a configuration that counts further starts only the new child.
echo "$line" >"$DIR/conf"
node m -c "$DIR/conf"
sed -i 's/1\.\.3/1..4/' "$DIR/conf"
expect $'new\tapp-4\tdefault\t' attach reload
eventually grep -q "^PORT=2414$" "$DIR/app-4"

# wait=exit returns with the end of the program: its code decides, wherever it runs.
node n1 --listen 'tcp://127.0.0.1:*' --dead-after 10m
seed=$(sed -n 's/.*listen \(tcp[^,]*\),.*/\1/p' "$DIR/n1.log")
node n2 --listen 'tcp://127.0.0.1:*' --join "$seed" --dead-after 10m
n2=$LAST
on() { "$PROCHUB" attach --name n1 -e "$1"; }
eventually on 'assert nodes = 2'
eventually on 'assert settled = true'
owners=$(on 'owner job-[1..20]' | cut -f2 | sort -u | tr '\n' ' ')
[ "$owners" = "n1 n2 " ] || fail "the jobs all belong to $owners"
expect_code 0 on "start job-[1..20] each=yes wait=exit -- sh -c 'echo %i >$DIR/job-%i'"
[ "$(cat "$DIR"/job-* | wc -l)" = 20 ] || fail "some job has not ended"
expect_code 1 on "start job-[1..20] each=yes wait=exit -- sh -c 'exit %i'"
for i in 1 7 20; do
    has "job-$i: exited with code $i$" "$DIR/err"
done
expect_code 0 on "start job-3 wait=exit exit_ok=3,4 -- sh -c 'exit 3'"
expect_code 2 on 'start job wait=exit restart=permanent -- true'
expect_code 5 on 'start late wait=exit timeout=300ms -- sleep 1000'
on 'stop late' >/dev/null

# Ends that are forgotten share one wait, and are not said to go on. None is taken for a success.
on 'hub set remember=0' >/dev/null
expect_code 1 on "start brief-[1..60] wait=exit timeout=${SOON}s -- false"
has 'no node knows how.*remember=' "$DIR/err"
# A look may still see an end amid the step that forgets it.
told='brief-[0-9]+(: exited with code 1$| has ended, and no node knows how.*remember=)'
[ "$(grep -cE "$told" "$DIR/err")" = 60 ] || fail "$(grep -vE "$told" "$DIR/err" | head -n 5)"

# A node that does not answer holds up the wait no longer than its time-out.
freeze "$n2"
expect_code 5 timeout "$SOON" "$PROCHUB" attach --name n1 -e 'start asked on=n1 wait=exit timeout=1s -- true'
kill -CONT "$n2"

# Ends are noted while the start goes on, before they are forgotten.
on 'hub set remember=400' >/dev/null
expect_code 0 on 'start many-[1..600] on=n1 wait=exit -- true'
on 'hub set remember=1000' >/dev/null

# A program is found by the node's PATH, however long that is.
mkdir "$DIR/bin"
printf '#!/bin/sh\necho "found in $PATH"\n' >"$DIR/bin/own-program"
chmod +x "$DIR/bin/own-program"
long=$(printf '/nix/store/%0100d/bin:' {1..100})
expect_code 0 env PATH="$DIR/bin:$long$PATH" "$PROCHUB" -e 'start own wait=exit -- own-program' -e 'logs own'
has "^found in $DIR/bin:/nix/store/0*1/bin:.*/0*100/bin:" "$DIR/out"
