# fish completion for prochub(1). The program itself knows what may follow.
function __prochub_complete
    set -l words (commandline -opc)
    set -l begun (commandline -ct)
    for line in (command $words[1] --complete $words[2..] "$begun" 2>/dev/null)
        if test "$line" = :files
            __fish_complete_path "$begun"
        else
            printf '%s\n' $line
        end
    end
end
complete -c prochub -f -a '(__prochub_complete)'
