#compdef prochub
# zsh completion for prochub(1). The program itself knows what may follow.
local program=${words[1]/#\~\//$HOME/} line word result=1
local -a whole keys
for line in ${(f)"$($program --complete "${(@Q)words[2,CURRENT]}" 2>/dev/null)"}; do
    word=${line%%$'\t'*}
    line=${${line/$'\t'/:}%:}
    case $word in
    :files)
        compset -P 1 '--*='
        _files && result=0
        ;;
    *[=.]) keys+=($line) ;;
    *) whole+=($line) ;;
    esac
done
_describe prochub whole -- keys -S '' && result=0
return result
