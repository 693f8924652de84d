#!/usr/bin/env bash
# Each test that docs/from-processhub.md names as `FILE: NAME` exists in tests/FILE.
set -euo pipefail
cd "${PH_SOURCE_DIR:?}"
count=0
while IFS=': ' read -r file name; do
    if ! grep -q "^static void $name(void \*\*" "tests/${file%/*}/test_${file#*/}.c"; then
        echo "FAIL: docs/from-processhub.md names $file: $name, which does not exist"
        exit 1
    fi
    count=$((count + 1))
done < <(grep -oE '[a-z]+/[a-z_]+: [a-z_0-9]+' docs/from-processhub.md)
((count > 50))
