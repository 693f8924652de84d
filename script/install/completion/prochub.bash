# bash completion for prochub(1). The program itself knows what may follow.
_prochub()
{
    local line=${COMP_LINE:0:COMP_POINT} program=${1/#\~\//"$HOME"/} words word
    read -ra words <<<"$line"
    [[ $line != *[[:space:]] ]] || words+=("")
    # bash replaces only what stands behind the last '=' or ':'.
    local kept=${words[-1]%"$2"}
    COMPREPLY=()
    while IFS=$'\t' read -r word _; do
        case $word in
        :files) compopt -o default 2>/dev/null ;;
        *) COMPREPLY+=("${word#"$kept"}") ;;
        esac
    done < <("$program" --complete "${words[@]:1}" 2>/dev/null)
    [[ ${COMPREPLY[0]-} != *[=.] ]] || compopt -o nospace 2>/dev/null
    return 0
}
complete -F _prochub prochub
