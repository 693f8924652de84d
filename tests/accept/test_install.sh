#!/usr/bin/env bash
# `cmake --install` into a prefix of its own, and all that users do with what it has put there.
source "$PH_SOURCE_DIR/tests/lib/e2e.sh"
source "$PH_SOURCE_DIR/tests/lib/old_program.sh"

prefix=$DIR/opt
conf=$prefix/etc/prochub/node.conf
examples=$prefix/share/doc/prochub/examples
PROCHUB=$prefix/bin/prochub
cd "$DIR" || exit
ok() { expect_code 0 "$@"; }
ok cmake --install "$PH_BUILD_DIR" --prefix opt
library=$(find "$prefix" -name libprochub.so.0)
export PKG_CONFIG_PATH=${library%/*}/pkgconfig LD_LIBRARY_PATH=${library%/*} MANPATH=$prefix/share/man
export LC_ALL=C.UTF-8

# The library exports what the header declares and the list in the tree promises, and no more.
cc -E -P "$prefix/include/prochub.h" | grep -oP '\bph_\w+(?=\()' | sort -u >declared
has '^ph_watch_fd$' declared
ok diff declared <(nm -D --defined-only "$library" | awk '$2 != "A" { print $3 }' | cut -d@ -f1 | sort)
ok diff declared <(grep -o 'ph_\w*' "$PH_SOURCE_DIR/ipc/api/libprochub.map" | sort)
expect_code 1 grep -wE 'exit|_exit|signal|stdout|printf|puts|perror' <(nm -Du "$library")
ok cc -std=c99 -Wall -Wextra -pedantic -Werror -fsyntax-only "$prefix/include/prochub.h"
ok c++ -Wall -Werror -fsyntax-only -x c++ "$prefix/include/prochub.h"

# The examples, by pkg-config and by CMake; a module of the first version.
ok cc -Wall -Wextra -Werror -o embed "$examples/embed.c" $(pkg-config --cflags --libs prochub)
ok cc -shared -fPIC $(pkg-config --cflags prochub) -o greeter.so "$examples/greeter.c"
ok cc -o counter_child "$examples/counter_child.c"
mkdir user old
cat >user/CMakeLists.txt <<END
cmake_minimum_required(VERSION 3.25)
project(user C)
find_package(prochub 0.1 REQUIRED)
add_executable(embed $examples/embed.c)
target_link_libraries(embed prochub::prochub)
END
ok cmake -S user -B user/build -DCMAKE_PREFIX_PATH="$prefix"
ok cmake --build user/build
git -C "$PH_SOURCE_DIR" archive "$old_commit" engine/prochub.h docs/examples/greeter.c | tar -xC old
ok cc -shared -fPIC -I old -o old/greeter.so old/docs/examples/greeter.c
for modules in . old; do
    ok "$PROCHUB" --modules $modules -e 'start g module=greeter' -e 'call g Ada'
    has 'Hello, Ada' out
done

# Counters in three languages go to the embedder, which finds the keeper by its library, and back.
counters_hold() { expect $'5\n5\n5' "$PROCHUB" attach --name "$1" -e{'call c-1','call c-2','call c-3'}' get'; }
node n1 -c "$conf" --listen 'tcp://127.0.0.1:*'
n1=$LAST endpoint=$(grep -om1 'tcp://[0-9.:]*' n1.log)
ok attach "start c-1 socket=yes -- $DIR/counter_child" \
    "start c-2 socket=yes -- python3 $examples/counter_child.py" \
    "start c-3 socket=yes -- sh $examples/counter_child.sh" 'send c-'{1..3}' inc 5' 'migrate all to n1'
ok ./embed "$endpoint" 'c-[1..3]'
[ ! -s err ] || fail "the library has written: $(cat err)"
has '^event [0-9]+ \(cause [0-9]+\): node_' out
expect 3 grep -c '^c-. is running on embedder$' out
counters_hold n1
expect_code 1 user/build/embed "$endpoint" nobody
has '^nobody: no such child' out

# The library can be loaded while a program runs.
ok python3 -c '
import ctypes
library, node = ctypes.CDLL("libprochub.so.0", ctypes.RTLD_GLOBAL), ctypes.c_void_p()
assert library.ph_node_create(None, ctypes.byref(node), None) == 0
assert library.ph_module_load(node, b"old/greeter.so", None) == 0
library.ph_node_destroy(node)'

# SIGTERM to the main process alone, as KillMode=mixed sends it, loses no state.
node n2 --listen 'tcp://127.0.0.1:*' --join "$endpoint"
ok "$PROCHUB" attach --name n2 -e 'wait nodes = 2' -e 'wait settled = true' -e 'migrate all to n1'
kill -TERM "$n1"
ok wait "$n1"
counters_hold n2

# The unit, and the configuration with all its examples switched on.
unit=$prefix/lib/systemd/system/prochub.service
ok systemd-analyze verify "$unit"
expect_code 1 grep prochub <<<"$(cat err)"
has '^KillMode=mixed$' "$unit"
has '^RestartSec=3$' "$unit"
check=$(sed -n 's/^ExecReload=\(.*--check\)/\1/p' "$unit")
sed -i 's/^#\([a-z]\)/\1/' "$conf"
ok eval "$check"
echo 'strat web' >>"$conf"
ok cmake --install "$PH_BUILD_DIR" --prefix "$prefix" # keeps the edit
expect_code 2 eval "$check"

# The man pages have every option, command and key of the program.
for page in prochub prochub-{keeper,commands,config,module}; do
    MANWIDTH=200 ok man --warnings "$page"
    [ ! -s err ] || fail "$page: $(cat err)"
    mv out "$page.txt"
done
lists()
{
    local words
    words=$("$PROCHUB" --complete "${@:2}" | cut -f1) && [ "$words" ] || fail "no words for ${*:2}"
    for word in $words; do
        grep -qF -- "$word" "$1.txt" || fail "man $1 lacks $word"
    done
}
lists prochub --
lists prochub-commands help ''
lists prochub-commands start ''
lists prochub-config hub create ''
has '^BUILT-IN MODULES$' prochub-commands.txt
has 'metrics=' prochub-config.txt
has 'void ph_reply\(' prochub-module.txt

# Tab in each shell.
screen() { tmux -S "$DIR/tmux" "$@"; }
shows() { screen capture-pane -p | grep -qF -- "$1"; }
completes()
{
    screen -f /dev/null new-session -d -x 200 "PATH=$prefix/bin:\$PATH exec $1"
    PIDS+=("$(screen display -p '#{pid}')")
    screen send-keys "$2; echo re''ady" Enter
    eventually shows ready
    screen send-keys 'prochub migrate c-1 --keep-g' Tab mo Tab h Tab
    eventually shows 'prochub migrate c-1 --keep-going mode=hot'
    screen kill-server
    eventually is_gone "${PIDS[-1]}"
}
mkdir -p .local/share/fish/generated_completions # or fish reads all man pages in the background
completes 'bash --norc +o history' "source $prefix/share/bash-completion/completions/prochub"
completes 'zsh -f' "fpath+=$prefix/share/zsh/site-functions; autoload compinit; compinit -uD"
completes 'fish --private' "source $prefix/share/fish/vendor_completions.d/prochub.fish"
