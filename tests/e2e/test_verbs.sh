#!/usr/bin/env bash
# `prochub VERB …`: commands as words of the shell, on the node that runs.
. "$PH_SOURCE_DIR/tests/lib/e2e.sh"

cd "$DIR" || exit 1
expect_code 6 "$PROCHUB" count
has "no node runs here" "$DIR/err"
node n1

# The shell's words arrive as they are: blanks, quotes and what looks like a variable.
expect_code 0 "$PROCHUB" start web 'meta.x=a  $HOME' env.A='b c' -- \
    sh -c 'printf "%s|" "$A" "$@"; echo; exec sleep 100' sh 'a  "q"' "it's" $'\t'
eventually sh -c "\"$PROCHUB\" logs web | grep -q it"
expect "b c|a  \"q\"|it's|"$'\t|' "$PROCHUB" logs web
has '"x":"a  \$HOME"' <("$PROCHUB" child web -o json)

# Globs, expressions in one word or in several, options of prochub anywhere.
expect 1 "$PROCHUB" count 'w*'
expect 1 "$PROCHUB" count where 'state = running'
expect 1 "$PROCHUB" count where state = running
expect_code 0 "$PROCHUB" wait 'count = 1' timeout=1s
expect '{"t":"count","count":1}' "$PROCHUB" -o json count
expect '{"t":"count","count":1}' "$PROCHUB" count -o json
expect 1 "$PROCHUB" count --name n1
expect 1 "$PROCHUB" count where 'id=none or id=web'
expect 1 "$PROCHUB" count where 'id!=none and id!=other'
expect 1 "$PROCHUB" count where 'meta.x=a  $HOME'
expect 0 "$PROCHUB" count where 'meta.x=this or node'
expect 0 "$PROCHUB" count where 'meta.x!=a  $HOME'
for condition in 'id=~^web$' 'id=web and (primary)' 'id= web' "id='web'"; do expect 1 "$PROCHUB" count where "$condition"; done
expect 0 "$PROCHUB" count where meta.x = 'a = b'
expect_code 0 "$PROCHUB" assert 'child web restarts<3'

# A message is text, also if it looks like commands, an expression, a quotation or an option.
expect_code 0 "$PROCHUB" start e module=echo
expect 'hello ; stop web' "$PROCHUB" call e hello ';' stop web
expect 'select where n = 1 ; stop web' "$PROCHUB" call e 'select where' 'n = 1 ; stop web'
expect 'where n = $HOME' "$PROCHUB" call e where 'n = $HOME'
expect '"$HOME"' "$PROCHUB" call e '"$HOME"'
expect '-x timeout=1s' "$PROCHUB" call e -- -x timeout=1s
expect 'timeout=5 is short' "$PROCHUB" call e 'timeout=5 is short'
expect_code 2 "$PROCHUB" send e grep -n x

# Messages and values keep Unicode blanks and quotes; other words stay globs, and a pasted dash is named.
wide=$'山田\xe3\x80\x80太郎'
for text in "$wide" $'12\xe2\x80\xaf000' '«a»' '—'; do expect "$text" "$PROCHUB" call e "$text"; done
expect_code 0 "$PROCHUB" call e $'👩\xe2\x80\x8d💻'
expect_code 0 "$PROCHUB" start "meta.who=$wide" 'meta.t=«a»' 'env.D=~/größe' 日本 -- sleep 100
expect 1 "$PROCHUB" count '日*' where "meta.who='$wide'" and '(' "meta.t='«a»'" and 'id=日本)'
expect_code 2 "$PROCHUB" stop where id != “e”
expect_code 2 "$PROCHUB" start job tags=“web” -- sleep 100
expect_code 0 "$PROCHUB" child 日本 -o json
has "env.D='$DIR/größe'" "$DIR/out"
expect_code 0 "$PROCHUB" stop 日本
for verb in stop call; do
    expect_code 2 "$PROCHUB" $verb –name n1 e
    has 'typographic dash' "$DIR/err"
done

# A mistyped key makes no child, also if its value needs quotes.
expect_code 2 "$PROCHUB" start job 'env.PATH+=$x' -- sleep 100
has 'is no key' "$DIR/err"

# Outside of a message, ; separates commands.
expect_code 0 "$PROCHUB" echo elsewhere it separates ';' stop e
expect 0 "$PROCHUB" count 'e*'
expect 1 "$PROCHUB" count 'w*'

# Neither a directory nor the file of the output is a script; -n is not that of tail.
mkdir logs
has it <("$PROCHUB" logs web)
"$PROCHUB" count >count
expect 1 cat count
rm count
expect_code 2 "$PROCHUB" logs web -n 20
has 'write n=20' "$DIR/err"
expect_code 0 "$PROCHUB" stop -n prod web
has 'checked only' "$DIR/err"

# Errors are those of -e; a word that is no verb may be a slip; a file of that name is a script.
expect_code 3 "$PROCHUB" stop nobody
has "^-e:1:1: not-found: nobody" "$DIR/err"
expect_code 3 "$PROCHUB" staus
has "did you mean the command status" "$DIR/err"
for word in ps ls list; do
    expect_code 3 "$PROCHUB" $word
    has "^prochub: not-found: $word: there is neither such a script nor such a command; did you mean the command children\?" "$DIR/err"
done
expect_code 3 "$PROCHUB" frobnicate
has 'neither such a script nor such a command; see `prochub help`' "$DIR/err"
expect_code 2 "$PROCHUB" -e sstats
has 'did you mean `stats`' "$DIR/err"
expect 'from standard input' "$PROCHUB" - <<<'echo from standard input'
expect_code 2 "$PROCHUB" status -e count
echo 'echo from the file' >nodes
expect 'from the file' "$PROCHUB" nodes

# ~/ is the home directory where a path stands without quotes, and nowhere else.
mkdir "$DIR/bin"
printf '#!/bin/sh\npwd\necho "$DATA $1"\nexec sleep 100\n' >"$DIR/bin/tool"
chmod +x "$DIR/bin/tool"
attach "start tool cwd=~/bin env.DATA=~/data meta.x=~/m log=~/tool.log -- ~/bin/tool ~/arg" >/dev/null ||
    fail "a path with ~/"
eventually grep -q "^$DIR/data ~/arg$" "$DIR/tool.log"
has "^$DIR/bin$" "$DIR/tool.log"
has '"x":"~/m"' <("$PROCHUB" child tool -o json)
expect_code 1 "$PROCHUB" attach -e "start other cwd='~/bin' -- sleep 1"
expect "$DIR/x ~/x" "$PROCHUB" attach -e 'let D ~/x' -e 'echo $D ~/x'

# The help of the commands that take hub options lists them, once.
for command in set create ''; do
    expect_code 0 "$PROCHUB" help hub $command
    has '^  partition=diverge\|majority\|static\|dynamic +default diverge$' "$DIR/out"
    has '^  replica.factor=N\|all +default 2  \(instances\)$' "$DIR/out"
    [[ $(grep -Ec '^  lock.timeout=D +default 60s$' "$DIR/out") == 1 ]] ||
        fail "help hub $command: not one list of options"
done

# `help` also knows the modes of the program that are no commands.
for mode in attach keygen bench; do
    expect_code 0 "$PROCHUB" help $mode
    has "prochub $mode" "$DIR/out"
done
