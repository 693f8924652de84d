# Makes a man page of the Markdown that docs/ uses. Variables: root (the tree), page, version.
#
# Three kinds of lines bring text from elsewhere, so that nothing is written twice:
#   @table NAME            rows of `prochub --tables`, from tables.tsv
#   @section FILE HEADING  what stands below that heading, up to the next one
#   @code FILE [MARK]      the file; or from the line with MARK to the next `#ifdef`
# What is not found fails the build.

function replace(text, old, new,    done, at) {
    while ((at = index(text, old))) {
        done = done substr(text, 1, at - 1) new
        text = substr(text, at + length(old))
    }
    return done text
}

function escape(text) {
    text = replace(replace(text, "\\", "\\e"), "-", "\\-")
    return "\\&" replace(replace(replace(text, "'", "\\(aq"), "~", "\\(ti"), "…", "...")
}

# Code becomes bold, and a link its words.
function inline(text,    parts, count, i, out) {
    while (match(text, /\]\([^)]*\)/)) {
        out = substr(text, 1, RSTART - 1)
        text = substr(text, RSTART + RLENGTH)
        if (match(out, /\[[^[]*$/))
            out = substr(out, 1, RSTART - 1) substr(out, RSTART + 1)
        text = out text
    }
    count = split(escape(replace(text, "**", "")), parts, "`")
    out = parts[1]
    for (i = 2; i <= count; i++)
        out = out (i % 2 ? "\\fR" : "\\fB") parts[i]
    return out
}

function flush() {
    if (paragraph != "")
        print opening "\n" inline(paragraph)
    paragraph = ""
    opening = ".PP"
}

# A table becomes a list, which fits every terminal.
function row(line,    cells, count, i, text) {
    count = split(replace(line, "\\|", "\001"), cells, / *\| */)
    if (++rows == 1)
        has_default = cells[count - 1] == "default"
    if (rows <= 2)
        return
    for (i = 3; i < count; i++)
        if (cells[i] != "" && has_default && i == count - 1)
            text = text (text == "" ? "" : ". ") "Default: " cells[i]
        else if (cells[i] != "")
            text = text (text == "" ? "" : ": ") cells[i]
    print replace(".TP\n" inline(cells[2]) "\n" inline(text), "\001", "|")
}

function markdown(line) {
    if (line !~ /^\|/)
        rows = 0
    if (!fenced && line ~ /^(```|#|\||\* |$)/)
        flush()
    if (line ~ /^```/)
        print (fenced = !fenced) ? ".IP\n.EX" : ".EE"
    else if (fenced)
        print escape(line)
    else if (sub(/^# /, "", line))
        print ".SH " line
    else if (sub(/^## /, "", line))
        print ".SS " line
    else if (line ~ /^\|/)
        row(line)
    else if (line != "" && line !~ /^<!--/) {
        if (sub(/^\* /, "", line))
            opening = ".IP \\(bu 2"
        sub(/^ +/, "", line)
        paragraph = paragraph (paragraph == "" ? "" : " ") line
    }
}

function table(name,    line, fields) {
    while ((getline line <"tables.tsv") > 0) {
        split(line, fields, "\t")
        if (fields[1] == name && ++found)
            print fields[2] == "" ? ".SS " fields[3] : ".TP\n" inline("`" fields[2] "`") "\n" inline(fields[3])
    }
    close("tables.tsv")
}

function section(file, heading,    line, inside) {
    while ((getline line <file) > 0)
        if (!fenced && sub(/^#+ /, "", line))
            found += inside = line == heading
        else if (inside)
            markdown(line)
    close(file)
}

function code(file, mark,    line) {
    print ".PP\n.EX"
    found = mark == ""
    while ((getline line <file) > 0 && !(found && mark != "" && line ~ /^#ifdef/))
        if (found)
            print escape(line)
        else
            found = index(line, mark)
    print ".EE"
    close(file)
}

# The first line says what the page is about.
NR == 1 {
    split(page, title, ".")
    printf ".\\\" -*- coding: UTF-8 -*-\n.TH %s %s \"\" \"prochub %s\"\n", toupper(title[1]), title[2], version
    print ".nh\n.ad l\n.SH NAME\n" title[1] " \\- " $0
    next
}

/^@/ {
    flush()
    found = 0
    rest = substr($0, length($1 $2) + 3)
    if ($1 == "@table")
        table($2)
    else if ($1 == "@section")
        section(root "/" $2, rest)
    else if ($1 == "@code")
        code(root "/" $2, rest)
    if (!found) {
        print FILENAME ":" NR ": nothing found for: " $0 >"/dev/stderr"
        exit 1
    }
    next
}

{ markdown($0) }
END { flush() }
