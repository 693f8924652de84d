#!/usr/bin/env bash
# tidy.sh [BUILD_DIR [CHECK...]]: holds the tree against the rules of docs/style.md that a machine can
# see, or against some of them. Prints `file:line: reason` for every fault and exits 1 if there is one.
# With a build directory it looks for mutable globals and circles of calls in the libraries there, too.
set -euo pipefail

build=${1:+$(readlink -f "$1")}
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../.."

for tool in awk clang-format find grep nm objdump tsort; do
    command -v "$tool" >/dev/null || { echo "tidy.sh: needs $tool (script/bootstrap)"; exit 1; }
done
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

rooms=()
for room in engine ipc tui bench tests; do
    [ ! -d "$room" ] || rooms+=("$room")
done
find "${rooms[@]}" -name '*.[ch]' | sort >"$scratch/sources"
mapfile -t sources <"$scratch/sources"

# Every file of the tree, without what is built.
list_files()
{
    { [ -e .git ] && git ls-files -co --exclude-standard 2>/dev/null; } ||
        find . -path ./.git -prune -o -path './build*' -prune -o -type f -printf '%P\n'
}

# $scratch/code/FILE: FILE with its comments and literals blanked, line by line.
blank_comments()
{
    local places=("${sources[@]%/*}")
    mkdir -p "${places[@]/#/$scratch/code/}"
    awk -v out="$scratch/code/" '
    FNR == 1 { if (file) close(file); file = out FILENAME; comment = 0; printf "" >file }
    {
        rest = $0
        code = ""
        while (rest != "") {
            if (comment) {
                end = index(rest, "*/")
                if (!end)
                    break
                rest = substr(rest, end + 2)
                comment = 0
            } else if (match(rest, /\/\*|\/\/|"|\047/)) {
                code = code substr(rest, 1, RSTART - 1)
                token = substr(rest, RSTART, RLENGTH)
                rest = substr(rest, RSTART + RLENGTH)
                if (token == "/*") {
                    comment = 1
                } else if (token == "//") {
                    break
                } else {
                    while (rest != "" && substr(rest, 1, 1) != token)
                        rest = substr(rest, substr(rest, 1, 1) == "\\" ? 3 : 2)
                    rest = substr(rest, 2)
                    code = code token token
                }
            } else {
                code = code rest
                break
            }
        }
        print code >file
    }' "${sources[@]}"
}

# grep_code REGEX REASON [FILTER]: a fault wherever REGEX (Perl) is found in the code of the sources
# whose path matches FILTER (Perl, default: all).
grep_code()
{
    local filter=${3:-.} files
    mapfile -t files < <(grep -P "$filter" "$scratch/sources")
    [ ${#files[@]} -gt 0 ] || return 0
    (cd "$scratch/code" && grep -nHP "$1" "${files[@]}") |
        sed -E "s|^([^:]*:[0-9]+):.*|\1: $2|" || true
}

# The top level is fixed: what else is there got in by mistake.
check_folders()
{
    list_files | grep -P '^(?!(bench|docs|engine|ipc|script|tests|tui|\..*)/)[^/]+/' |
        sed 's|$|:1: folder: the tree has no such folder|' || true
}

# Calls go down, events come up: a folder includes itself and what stands on the lines above it here.
folders='
engine/base
engine/spec engine/strategy
engine/child
engine/hub
engine/cluster
engine/node
ipc/output ipc/language ipc/link
ipc/command
ipc/control
ipc/api
tui/terminal
tui/view
tui/console
tui/program'

check_folder_order()
{
    grep -nHP '^\s*#\s*include\s*"' "${sources[@]}" |
        sed -E 's/^([^:]*):([0-9]+):[^"]*"([^"]*)".*/\1 \2 \3/' | awk -v folders="$folders" '
    BEGIN {
        levels = split(folders, lines, "\n")
        for (i = 1; i <= levels; i++) {
            count = split(lines[i], names, " ")
            for (j = 1; j <= count; j++)
                level[names[j]] = i
        }
    }
    function folder_of(path)
    {
        return match(path, /^[^\/]+\/[^\/]+\//) ? substr(path, 1, RLENGTH - 1) : ""
    }
    {
        from = folder_of($1)
        to = folder_of($3)
        if (from != to && from in level && to in level && level[to] >= level[from])
            printf "%s:%s: folder: %s stands below %s and may not include \"%s\"\n", $1, $2, from, to, $3
    }'
}

# Fields of the cluster half belong to the files that the headers name above them ("By x.c, y.c:"): only
# these write them. What a hub begins with is set where it is made.
check_fields()
{
    local file headers=()
    for file in members member entry more state; do
        [ ! -e "engine/cluster/$file.h" ] || headers+=("engine/cluster/$file.h")
    done
    [ ${#headers[@]} != 0 ] || return 0
    awk -v code="$scratch/code/" '
    FNR == 1 { header = FILENAME ~ /\.h$/; begins = "" }
    header {
        getline line <(code FILENAME)
        if (match($0, /\/\* By [a-z_., ]+:/))
            owners = " " substr($0, RSTART + 6, RLENGTH - 7) ","
        if (match(line, /^struct ph_(cluster|member|member_info|entry|more) \{/)) {
            kind = substr(line, 11, RLENGTH - 12)
            owners = ""
        } else if (line ~ /^}/) {
            kind = ""
        } else if (kind) {
            gsub(/\[[^]]*\]|_Atomic\([^)]*\)/, " ", line)
            for (count = split(line, parts, /[,;]/); count; count--)
                if (match(parts[count], /[a-z_0-9]+ *$/)) {
                    name = substr(parts[count], RSTART)
                    sub(/ *$/, "", name)
                    by[kind "." name] = owners
                }
        }
        next
    }
    /^[a-z].*\(/ { begins = /^(void ph_cluster_create|struct ph_member \*ph_member_add)\(/ }
    begins { next }
    {
        file = FILENAME
        sub(/.*\//, "", file)
        line = $0
        gsub(/ph_entry_edit_more\([^()]*\)/, "more", line)
        while (match(line, /(^|[^a-z_])(cluster|member|other|self|target|entry|more|members\[[^]]*\])->[a-z_]+(\.[a-z_]+|\[[^]]*\])* *([-+|&^]?=[^=]|[-+|&^]?=$|\+\+|--)/)) {
            write = substr(line, RSTART, RLENGTH)
            line = substr(line, RSTART + RLENGTH)
            kind = write ~ /cluster->/ ? "cluster" : write ~ /entry->/ ? "entry" : "member"
            if (write ~ /more->/)
                kind = "more"
            match(write, /->[a-z_]+(\.[a-z_]+)?/)
            name = substr(write, RSTART + 2, RLENGTH - 2)
            if (name ~ /^info\./)
                kind = "member_info"
            sub(kind == "member_info" ? "^info." : "\\..*", "", name)
            owners = by[kind "." name]
            if (owners && index(owners, " " file ",") == 0)
                printf "%s:%d: field: \"%s\" is written by%s, see parts.h\n", \
                       substr(FILENAME, length(code) + 1), FNR, name, substr(owners, 1, length(owners) - 1)
        }
    }' "${headers[@]}" $(sed -n "s|^engine/cluster/.*\.c\$|$scratch/code/&|p" "$scratch/sources")
}

# Who may include whom.
check_layers()
{
    grep -nHP '^\s*#\s*include' "${sources[@]}" | sed -E 's/^([^:]*):([0-9]+):[^<"]*/\1 \2 /' | awk '
    BEGIN {
        split("ctype dlfcn endian errno float inttypes iso646 limits locale math pthread sched " \
              "semaphore setjmp signal stdalign stdarg stdatomic stdbool stddef stdint stdio " \
              "stdlib stdnoreturn string strings time uchar unistd wchar wctype", names, " ")
        for (i in names)
            libc["<" names[i] ".h>"]
        split("arpa/inet dirent elf fcntl link netdb netinet/in netinet/tcp poll pty spawn sys/epoll " \
              "sys/eventfd sys/file sys/inotify sys/ioctl sys/pidfd sys/poll sys/prctl " \
              "sys/select sys/sendfile sys/signalfd sys/socket sys/stat sys/timerfd sys/uio " \
              "sys/un sys/vfs sys/statvfs sys/wait termios ftw glob grp pwd linux/limits " \
              "linux/openat2 sys/statfs", names, " ")
        for (i in names)
            files["<" names[i] ".h>"]
        may["engine"] = "^\"engine/"
        may["ipc"] = "^\"(engine|ipc)/"
        may["tui"] = "^\"(engine|ipc|tui|bench)/"
        may["bench"] = "^\"(engine|ipc|bench)/"
        may["tests"] = "^\"(engine|ipc|tui|bench|tests)/"
    }
    function fault(reason) { printf "%s:%s: %s\n", $1, $2, reason }
    {
        layer = $1
        sub(/\/.*/, "", layer)
        header = $3
        if (header ~ /^"/ && header !~ may[layer])
            fault("layer: " layer " may not include " header " (paths start at the root)")
        if (layer == "tui" && header !~ /^"engine\/(base\/|prochub\.h)/ && \
            header ~ /^"(engine\/|ipc\/link\/|ipc\/control\/(control|remote)\.h)/)
            fault("layer: the program drives a node by prochub.h and the commands, not by " header)
        if (layer == "engine" && header ~ /^</) {
            if (header in files) {
                if ($1 ~ /^engine\/(hub|cluster)\/|^engine\/node\/(machine|jobs)\./)
                    fault("layer: what decides for a hub knows no sockets and files: " header)
            } else if (!(header in libc) && \
                     header !~ /^<((linux|sys|asm|sanitizer|urcu)\/|urcu\.h|xxhash\.h|xxh_x86dispatch\.h)/)
                fault("layer: engine knows libc, pthread, liburcu, xxhash; not " header)
        }
        if (header ~ /^<urcu/ && layer ~ /^(ipc|tui)$/)
            fault("layer: liburcu only in engine/")
        if (header ~ /^<(n?cursesw?|ncursesw?\/.*|term|panel|form|menu)\.?h?/ && \
            header ~ /curses|<term\.h|<panel|<form\.h|<menu/ && $1 != "tui/terminal/term.c")
            fault("layer: ncurses only in tui/terminal/term.c")
        if (header ~ /^<c?zmq/ && layer ~ /^(engine|tui)$/)
            fault("layer: ZeroMQ only in ipc/")
        if (header == "<assert.h>" && layer != "tests")
            fault("banned: <assert.h> is off in release builds; use ph_assert")
        if (header == "<cmocka.h>" && layer != "tests")
            fault("layer: cmocka only in tests/")
    }'
}

check_own_header_first()
{
    local file line first
    for file in "${sources[@]}"; do
        [[ $file == *.c && -e ${file%.c}.h ]] || continue
        first=$(grep -nm1 '^#include' "$file" || echo '1:nothing')
        line=${first%%:*}
        [ "${first#*:}" = "#include \"${file%.c}.h\"" ] ||
            echo "$file:$line: order: the own header comes first"
    done
}

check_lengths()
{
    local file lines limit
    while read -r lines file; do
        case $file in
        engine/prochub.h) limit=600 ;;
        *.h) limit=200 ;;
        *) limit=800 ;;
        esac
        [ "$lines" -le "$limit" ] || echo "$file:$limit: length: $lines lines, at most $limit; split it"
    done < <(wc -l "${sources[@]}" | grep -v ' total$')

    (cd "$scratch/code" && awk '
    /^[A-Za-z_].*\(/ { name = $0; at = FNR }
    /^\{/ { start = FNR }
    /^\}/ {
        if (start && FNR - start > 70)
            printf "%s:%d: length: a function of %d lines, at most 70\n", FILENAME, at, FNR - start
        start = 0
    }' "${sources[@]}")
}

check_banned_calls()
{
    grep_code '(?<![\w.>])(s?rand|rand_r|time)\s*\(' \
        'banned: time and randomness are passed in (ph_now_ms, struct ph_prng)'
    grep_code '(?<![\w.>])(strcpy|strcat|v?sprintf|gets|strtok|alloca)\s*\(' \
        'banned: an unbounded or unchecked call; use struct ph_text, snprintf, memcpy'
    grep_code '(?<![\w.>])(localtime|gmtime|ctime|asctime|system)\s*\(' \
        'banned: not safe with threads'
    grep_code '(?<![\w.>])v?fork\s*\(' \
        'banned: only prochub-keeper makes processes (posix_spawn elsewhere)' \
        '^(engine/(?!child/keeper/)|ipc/|tui/)'
    grep_code '(?<![\w.>])u?sleep\s*\(' 'banned: wait for a condition with a deadline' \
        '^(?!tests/lib/)'
    grep_code '(?<![\w.>])skip\s*\(\s*\)' 'banned: no test skips; a missing tool fails it' '^tests/'
    grep_code '(?<![\w.>])(clock_)?nanosleep\s*\(' \
        'banned: a test waits for a condition with a deadline (tests/lib)' '^tests/(?!lib/)'
    [ ! -d tests ] || grep -rnHP --include='*.sh' --exclude-dir={lib,tools} \
        '(^|[;&|(]|\bdo|\bthen|\belse)\s*sleep\s' tests |
        sed -E 's|^([^:]*:[0-9]+):.*|\1: banned: wait for a condition with a deadline (tests/lib)|' ||
        true
    [ ! -d tests ] || grep -rnHP --include='*.py' --exclude-dir=lib '\btime\.sleep\s*\(' tests |
        sed -E 's|^([^:]*:[0-9]+):.*|\1: banned: wait for a condition with a deadline (tests/lib)|' ||
        true
}

# Words of unfinished work, reasonless exceptions, and paths that exist on one machine only.
check_words()
{
    local words='TO[D]O|FIX[M]E|XX[X]|HAC[K]|not[ ]implemented|unimp[l]emented|place[h]older'
    words="\\b($words|for[ ]now|stu[b]s?)\\b"
    list_files | grep -E '^(engine|ipc|tui|bench|tests|script|\.ci)/|CMakeLists.txt$' |
        xargs -r -d '\n' grep -nHIoP "$words" |
        sed -E 's|^([^:]*:[0-9]+):(.*)|\1: words: "\2" marks unfinished work|' || true
    list_files | xargs -r -d '\n' grep -nHIoP '/(wor[k]|roo[t]|hom[e])/\w+' |
        sed -E 's|^([^:]*:[0-9]+):(.*)|\1: words: "\2" is a path of one machine|' || true
    grep -nHP 'NOLI[N]T(?!END)(?!(NEXTLINE|BEGIN)?\([\w,-]+\): \w)' "${sources[@]}" |
        sed -E 's|^([^:]*:[0-9]+):.*|\1: words: an exception names its check and reason|' || true
}

check_format()
{
    clang-format --dry-run -Werror --style=file "${sources[@]}" 2>&1 |
        sed -nE 's|^([^:]+:[0-9]+):[0-9]+: error: .*|\1: format: clang-format differs (target `format`)|p' |
        awk -F: '!seen[$1]++' || true
}

# Tests are sentences with the rule they prove above them.
check_test_names()
{
    local files
    mapfile -t files < <(grep -P '^tests/\w+/test_\w+\.c$' "$scratch/sources")
    [ ${#files[@]} -gt 0 ] || return 0
    awk '
    /^static void [A-Za-z0-9_]+\(void \*\*[a-z]+\)/ {
        name = $3
        sub(/\(.*/, "", name)
        if (name !~ /^[a-z][a-z0-9]*_[a-z0-9]+_[a-z0-9_]+$/ || name ~ /^test_/)
            printf "%s:%d: test: \"%s\" is not a sentence_like_this\n", FILENAME, FNR, name
        if (before !~ /\*\/$/)
            printf "%s:%d: test: no comment above it that gives the rule\n", FILENAME, FNR
    }
    { before = $0 }' "${files[@]}"
}

# Each test runs.
check_test_list()
{
    [ -d tests ] || return 0
    local file kind name
    while read -r file; do
        kind=${file#tests/} && kind=${kind%%/*}
        name=${file##*/test_} && name=${name%.*}
        if [[ $file == *.c ]]; then
            grep -qP "^\s*ph_test\(\s*$kind\s+$name\b" tests/CMakeLists.txt ||
                echo "$file:1: test: not in tests/CMakeLists.txt: ph_test($kind $name ...)"
        else
            grep -qP "/${file##*/}|^\s*ph_($kind\(|scaled\($kind )$name\b" tests/CMakeLists.txt ||
                echo "$file:1: test: not in tests/CMakeLists.txt: ph_test_command($kind $name ...)"
        fi
    done < <(find tests -mindepth 2 -maxdepth 2 -name 'test_*.c' -o -name 'test_*.sh' | sort)
}

# Objects in writable sections of our static libraries, but for those on the allow-list.
check_globals()
{
    [ -n "$build" ] || return 0
    local libraries member symbol section source place
    mapfile -t libraries < <(find "$build" -name 'libph_*.a' | sort)
    if [ ${#libraries[@]} = 0 ]; then
        echo "CMakeLists.txt:1: globals: no libph_*.a in the build directory; build first"
        return 0
    fi
    objdump -t "${libraries[@]}" | awk '
    /file format/ { member = $1; sub(/:$/, "", member); sub(/\.o$/, "", member) }
    {
        if (match($0, /[ \t](\.t?data|\.t?bss|\*COM\*)[^ \t]*\t/)) {
            section = substr($0, RSTART + 1, RLENGTH - 2)
            symbol = $NF
            if (section ~ /^\.data\.rel\.ro/ || symbol == section || symbol ~ /^\./)
                next
            sub(/\.[0-9]+$/, "", symbol)
            print member, symbol, section
        }
    }' | sort -u | while read -r member symbol section; do
        grep -qE "^$member $symbol [^ ]" tests/tools/globals.allow && continue
        source=$(grep -E "(^|/)$member\$" "$scratch/sources" | head -n 1)
        place=$(grep -nwm1 -- "$symbol" "${source:-/dev/null}" | cut -d: -f1)
        echo "${source:-$member}:${place:-1}: globals: mutable \"$symbol\" in $section"
    done || true
}

# No file calls one that calls it back, over however many others: tsort names the circles.
check_circles()
{
    [ -n "$build" ] || return 0
    local object file objects=()
    while read -r object; do
        file=${object#"$build"/}
        file=${file%%/*}/${file#*.dir/}
        [ ! -e "${file%.o}" ] || objects+=("$object") # it may be left of a file that has moved
    done < <(find "$build" -path "$build/*/CMakeFiles/ph_*.dir/*.o" -not -path "$build/tests/*")
    [ ${#objects[@]} != 0 ] || return 0
    nm -A "${objects[@]}" | awk -v build="$build/" '
    {
        file = substr($1, length(build) + 1)
        sub(/CMakeFiles\/[^\/]*\.dir\//, "", file)
        sub(/\.o:.*/, "", file)
        if ($(NF - 1) == "U")
            wanted[file " " $NF]
        else if ($(NF - 1) ~ /^[A-TV-Z]$/)
            home[$NF] = file
    }
    END {
        for (pair in wanted) {
            split(pair, part, " ")
            if (part[2] in home && home[part[2]] != part[1])
                print part[1], home[part[2]]
        }
    }' | sort | { tsort 2>&1 >/dev/null || true; } | awk '
    function tell() { if (files) print first ":1: circle: these call each other:" files }
    /contains a loop/ { tell(); files = ""; next }
    { first = files ? first : $2; files = files " " $2 }
    END { tell() }'
}

checks=("${@:2}")
[ ${#checks[@]} != 0 ] || checks=(folders folder_order fields layers own_header_first lengths banned_calls
    words format test_names test_list globals circles)
blank_comments
for check in "${checks[@]}"; do
    "check_$check" || echo "tests/tools/tidy.sh:1: broken: check_$check ended with $?"
done >"$scratch/faults"

sort -u "$scratch/faults" | sort -t: -s -k1,1 -k2,2n
[ ! -s "$scratch/faults" ]
