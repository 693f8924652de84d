#!/usr/bin/env bash
# jemalloc's thread, which gives freed memory back to the system.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

# A node has it.
node n
eventually grep -qx jemalloc_bg_thd /proc/"$LAST"/task/*/comm

# It does not exist before main, where it would delay each start of the program.
MALLOC_CONF=stats_print:true expect_code 0 "$PROCHUB" --version
has 'background_thread: false)' "$DIR/err"
