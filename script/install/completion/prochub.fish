# fish completion for prochub(1). The program itself knows what may follow.
function __prochub_complete
    set -l words (commandline -opc)
    set -l begun (commandline -ct)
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
