#!/usr/bin/env bash
# Mistakes in the lines that set a node up: `node` and `hub create`.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

# A node does not start without the hub that its file was to create.
FILE=$DIR/conf
printf '%s\n' 'hub create default shutdown.timeut=20s' 'start a module=counter' >"$FILE"
expect_code 2 timeout "$SOON" "$PROCHUB" node -c "$FILE"
has "conf:1:12: usage: unknown hub option 'shutdown.timeut'" "$DIR/err"
node going -k -c "$FILE"

# A file that it sources may have one.
echo 'hub create main' >"$DIR/main"
printf '%s\n' 'hub create x bad=1' 'source main' >"$DIR/sources"
node sources -c "$DIR/sources"
expect_code 0 on sources 'use main'

# --check finds that and wrong settings, also in a file that is sourced.
echo 'hub create x nosuch=1' >"$DIR/more"
for line in 'node heartbeat=abc' 'node nosuch=1' 'hub create x partition=static' 'hub create a/b' \
    'source more'; do
    echo "$line" >"$FILE"
    expect_code 2 "$PROCHUB" node -c "$FILE" --check
done
has '/more:1:12: ' "$DIR/err"

# It leaves alone what may fail, what has variables, and what an option of the command line may complete.
printf '%s\n' 'try hub create x bad=1' 'let t 5s' 'hub create y lock.timeout=$t' 'node join=tcp://127.0.0.1:1' >"$FILE"
printf '%s\n' exit 'hub create z bad=1' >>"$FILE"
expect_code 0 "$PROCHUB" node -c "$FILE" --check

# With another hub the node starts, and does not advise to remove the journal of the one that has failed.
expect_code 0 "$PROCHUB" --name two --state "$DIR/state" -e 'hub create x' -e 'use x' -e 'start a module=counter'
printf '%s\n' 'hub create x bad=1' 'hub create y' >"$FILE"
node two -c "$FILE" --state "$DIR/state"
has 'hub x does not run here: mend its `hub create`' "$DIR/two.log"

# A first `hub create` ends the default hub, so the advice to add one keeps that.
expect_code 0 "$PROCHUB" --name one --state "$DIR/one" -e 'hub create x' -e 'use x' -e 'start a module=counter'
node one --state "$DIR/one"
has 'add `hub create x` at the end of the configuration and `hub create default` at its top' "$DIR/one.log"
kill "$LAST"
wait "$LAST"

# A setting in a sourced file, or a second value, is one that no restart applies: all say so, and none advises one.
echo 'node label=ssd' >"$DIR/part"
printf '%s\n' 'node weight=2 workers=1 workers=1' 'node weight=5' 'source part' >"$FILE"
says_why()
{
    cp "$1" "$DIR/said"
    expect 1 grep -c 'conf:2:.* weight is given twice, and the first value counts, 2: remove one' "$DIR/said"
    expect 1 grep -c 'part:1:.* label has no effect in a file that is sourced: move it' "$DIR/said"
    expect 0 grep -c 'restart\|workers' "$DIR/said"
}
expect_code 0 "$PROCHUB" node -c "$FILE" --check
says_why "$DIR/err"
node unused -c "$FILE"
says_why "$DIR/unused.log"
expect_code 0 on unused diff
[ ! -s "$DIR/out" ] || fail "a row for what never changes: $(cat "$DIR/out")"
says_why "$DIR/err"
expect_code 1 on unused reload
says_why "$DIR/err"

# A setting that is moved to a sourced file is lost at the next start, and `reload` says that.
printf '%s\n' 'node workers=1' 'source part' >"$FILE"
echo 'node weight=2' >"$DIR/part"
expect_code 0 on unused reload
has '^node.weight=[[:space:]]' "$DIR/out"
has 'part:1:1: warning: weight has no effect' "$DIR/err"

# Of two configurations the last runs, and `config` shows it. A warning says which value of an option counts.
echo 'start a module=echo' >"$DIR/a.conf"
echo 'start b module=echo' >"$DIR/b.conf"
node both -c "$DIR/a.conf" -c "$DIR/b.conf" --name other --log-format json
expect_code 0 on both 'wait child b state = running' 'assert children = 1' config
has "^node.config.$DIR/b.conf" "$DIR/out"
has '^\{.*"warning".*--config is given more than once, and the last value counts: .*/b.conf"' "$DIR/both.log"
has '^\{.*--name is given more than once, and the first value counts: both"' "$DIR/both.log"
expect 0 "$PROCHUB" -o json -o tsv -e count
has '^prochub: warning: --output is given more than once, and the last value counts: tsv$' "$DIR/err"
expect_code 0 "$PROCHUB" --name x --name x --label a --label b --hub a --hub b -k -k -e count -e hubs
[ ! -s "$DIR/err" ] || fail "a warning that nobody needs: $(cat "$DIR/err")"

# A client runs its command in spite of an option that it does not use, and says in one line why that has no effect.
warns_once()
{
    expect_code 0 "$PROCHUB" "${@:2}"
    [ "$(cat "$DIR/out")" = 1 ] || fail "another output: $(cat "$DIR/out")"
    has "^prochub: warning: $1" "$DIR/err"
    [ "$(wc -l <"$DIR/err")" = 1 ] || fail "more than one line: $(cat "$DIR/err")"
}
BOTH=ipc://$DIR/prochub/both.sock
warns_once '--name has no effect: --control chooses' --control "$BOTH" --name two count
warns_once '--name has no effect: the endpoint' attach "$BOTH" --name two -e count
warns_once '--control has no effect: the endpoint' attach --control "ipc://$DIR/none" "$BOTH" -e count
warns_once '--state has no effect: it sets a node up' --name both count --state "$DIR/x" --state "$DIR/y"
warns_once '--label has no effect: it sets a node up' attach --name both --label ssd -e count
warns_once '--hub is given more than once, and the first value counts: default' --name both --hub default --hub x count

# What chooses the node or its hub gets no warning.
for choice in --name=both "--control=$BOTH" "$BOTH"; do
    expect 1 "$PROCHUB" attach "$choice" --hub default -e count
    [ ! -s "$DIR/err" ] || fail "a warning that nobody needs: $(cat "$DIR/err")"
done

# A mode behind an option is explained, and `node` stays a command there.
expect_code 2 "$PROCHUB" -c "$DIR/a.conf" node
has 'the mode comes first: write `prochub node OPTIONS`' "$DIR/err"
expect_code 3 "$PROCHUB" -o json attach
has 'the mode comes first: write `prochub attach OPTIONS`' "$DIR/err"
expect_code 0 "$PROCHUB" --name both node
has 'warning: this starts no node; the mode comes first' "$DIR/err"

# The log has a warning about the configuration at level warning, and an error at level error, also after a reload.
echo 'start a module=echo tags=x tags=y' >"$FILE"
node levels -c "$FILE" --log-format journal
echo 'use "b:1:1: warning: c"' >>"$FILE"
expect_code 1 on levels reload
expect 2 grep -c '^<4>.*conf:1:.*warning: tags=' "$DIR/levels.log"
has '^<3>.*conf:2:' "$DIR/levels.log"

# A remark has the level notice, and the need of a restart is a warning, although neither names a place.
printf '%s\n' 'node weight=2' 'start a module=echo' >"$FILE"
node remarks -c "$FILE" --state "$DIR/remarks"
expect_code 0 on remarks 'stop a' shutdown
eventually is_gone "$LAST"
node remarks -c "$FILE" --state "$DIR/remarks" --log-format journal
echo 'start a module=echo' >"$FILE"
expect_code 0 on remarks reload
has '^<5>stopped earlier by a command' "$DIR/remarks.log"
has '^<4>weight changes only with a restart' "$DIR/remarks.log"
expect 0 grep -c '^<3>' "$DIR/remarks.log"

# The name of a file makes no warning of an error and no error of a warning, in the log and in `config_refused`.
for name in 'a:1:1: warning: b' 'a:1:1: usage: b'; do
    echo 'start a module=echo tags=x tags=y' >"$DIR/$name"
    node named -c "$DIR/$name" --log-format journal
    echo 'use nohub' >>"$DIR/$name"
    expect_code 1 on named reload
    expect 2 grep -c '^<4>.*b:1:.*tags=' "$DIR/named.log"
    has '^<3>/.*b:2:.*nohub' "$DIR/named.log"
    eventually sh -c "'$PROCHUB' --name named events where type = config_refused | grep -q 'b:2:.*nohub'"
    expect_code 0 on named shutdown
    eventually is_gone "$LAST"
done

# If the command line overrules a setting that is given twice, the warning names the value that counts.
printf '%s\n' 'node weight=2' 'node weight=5' >"$FILE"
expect_code 0 "$PROCHUB" node -c "$FILE" --weight 3 --check
has 'conf:2:.* weight is given twice, and the command line overrules both with 3' "$DIR/err"
node overruled -c "$FILE" --weight 3
expect_code 0 on overruled diff
has 'conf:2:.* weight is given twice, and the command line overrules both with 3' "$DIR/err"
