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
