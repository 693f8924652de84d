# fish completion for prochub(1). The program itself knows what may follow.
function __prochub_complete
    set -l words (commandline -opc)
    set -l begun (commandline -ct)
    if string match -q -- '~/*' $words[1]
        set words[1] $HOME(string sub -s 2 -- $words[1])
    end
    for line in (command $words[1] --complete $words[2..] "$begun" 2>/dev/null)
        if test "$line" = :files
            set -l lead (string match -r -- '^--[^=]*=' "$begun")
            for path in (__fish_complete_path (string replace -r -- '^--[^=]*=' '' "$begun"))
                printf '%s\n' "$lead$path"
            end
        else
            printf '%s\n' $line
        end
    end
end
complete -c prochub -f -a '(__prochub_complete)'
