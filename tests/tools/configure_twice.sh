#!/usr/bin/env bash
# A second run of cmake changes no command. Otherwise it compiles again what is built already, such as
# all that script/test has built ahead.
set -euo pipefail

for run in first second; do
    cmake -S "${PH_SOURCE_DIR:?}" -B build -G Ninja -DPH_BUILD_TESTS=ON >/dev/null
    ninja -C build -t commands >"$run"
done
test -s first
if ! diff first second >changed; then
    echo "FAIL: the second run of cmake changes commands, such as:"
    grep -m 1 '^<' changed
    grep -m 1 '^>' changed
    exit 1
fi
