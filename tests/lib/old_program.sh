# old_program.sh: the program of an earlier version, built from the repository's history. Source it after
# accept.sh.
#
# It is the version whose clusters and state directories later ones have to work with (docs/wire.md). It
# stays in the build folder, that of all presets in one place: only the first run has to build it.
# shellcheck shell=bash

old_commit=e479e5d65211bae56e905ab8ece41e8781e4de79

# build_old: the path of the old program is in $old_prochub then; its keeper is beside it.
build_old()
{
    local place=$PH_BUILD_DIR
    [ "${place%/*}" != "$PH_SOURCE_DIR/build" ] || place=${place%/*}
    place=$place/old/$old_commit
    old_prochub=$place/build/prochub
    mkdir -p "$place"
    exec {old_lock}>"$place/lock"
    flock "$old_lock"
    [ -e "$place/done" ] || build_old_in "$place"
    exec {old_lock}>&-
}

build_old_in()
{
    local launcher=()
    need git tar cmake
    git -C "$PH_SOURCE_DIR" cat-file -e "$old_commit^{commit}" 2>/dev/null ||
        fail "this clone has no commit $old_commit to build the old program from: run" \
            "'git fetch --unshallow' in $PH_SOURCE_DIR (a tree without history: clone the repository)"
    ! command -v ccache >/dev/null || launcher=(-DCMAKE_C_COMPILER_LAUNCHER=ccache)
    rm -rf "$1/tree" "$1/build"
    mkdir "$1/tree"
    git -C "$PH_SOURCE_DIR" archive "$old_commit" | tar -x -C "$1/tree"
    # It gets little work, so optimising it would take longer than it saves.
    cmake -S "$1/tree" -B "$1/build" -G Ninja -DCMAKE_BUILD_TYPE=Release -DPH_BUILD_TESTS=OFF \
        -DCMAKE_C_FLAGS_RELEASE=-DNDEBUG "${launcher[@]}" >"$1/log" 2>&1 ||
        fail "the old program cannot be configured: see $1/log"
    cmake --build "$1/build" --target prochub prochub-keeper >>"$1/log" 2>&1 ||
        fail "the old program does not build: see $1/log"
    touch "$1/done"
}
