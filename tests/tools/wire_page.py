#!/usr/bin/env python3
"""wire_page.py TREE: holds the numbers in docs/wire.md against the code, both ways.

Each list of numbers in the page has its enumeration: a number without its name, a name with another
number, one that is missing and one that the code does not have are faults. Prints `file:line: reason`
for each and exits 1. Names are those of the code without their prefix, in lower case.
"""
import re
import sys

PAGE = "docs/wire.md"
FRAMES = "engine/cluster/frames.h"
NUMBERS = "engine/cluster/wire_numbers"
PAIR = re.compile(r"(\d+|`[A-Z]`)\s*\|?\s*`(\w+)`")


def read(path):
    with open(f"{sys.argv[1]}/{path}", encoding="utf-8") as file:
        return file.read()


def code(path):
    text = re.sub(r"/\*.*?\*/|//[^\n]*", "", read(path), flags=re.S)
    return text.replace("\\\n", "\n")


def named(names, prefix):
    return {str(number).lstrip("-"): name[len(prefix):].lower() for name, number in names}


def enumeration(path, name, prefix):
    """The constants of the enumeration that has NAME before or in its braces, with their numbers."""
    found = [body for head, body in re.findall(r"enum\s*(\w*)\s*{([^}]*)}", code(path))
             if name == head or re.search(rf"\b{name}\b", body)]
    number, constants = -1, []
    for constant in filter(None, (part.strip() for part in found[0].split(","))):
        constant, _, value = (part.strip() for part in constant.partition("="))
        if value and not re.fullmatch(r"\d+|'.'", value):
            continue  # made of others
        letter = value.startswith("'")
        number = f"`{value[1]}`" if letter else int(value) if value else number + 1
        if constant.startswith(prefix) and not re.search(r"(VERBS|MODES|MAX)$", constant):
            constants.append((constant, number))
    return named(constants, prefix)


def fixed(prefix):
    """What wire_numbers.c fixes for good, held against the enumerations by the compiler."""
    pairs = re.findall(rf"SAME\(({prefix}\w+), (-?\d+)\)", code(NUMBERS + ".c"))
    return named(pairs, prefix)


def frames():
    names = re.findall(r"X\(PH_FRAME_\w+, (\w+)\)", code(FRAMES))
    return {str(number): name for number, name in enumerate(names)}


def requests():
    return named(re.findall(r"{(PH_EVENT_\w+), (\d+)}", code(NUMBERS + ".c")),
                 "PH_EVENT_")


def states():
    return fixed("PH_STATE_") | enumeration(NUMBERS + ".h", "PH_STATE_NUMBER_GONE",
                                            "PH_STATE_NUMBER_")


# How the list begins in the page (a heading row: the table; another row: that row), and the code's.
LISTS = {
    "| type | frame |": frames(),
    "| flag | of `heartbeat` |": enumeration(FRAMES, "PH_HEARTBEAT_LEAVING", "PH_HEARTBEAT_"),
    "| code | name |": fixed("PH_E"),
    "| verb of `request` |": requests(),
    "| verb of `move_requests`, `move_replies` |": enumeration("engine/cluster/move_record.h",
                                                                "ph_move_verb", "PH_MOVE_"),
    "| state of a placement |": states(),
    "| outcome of a request |": fixed("PH_OUTCOME_"),
    "| mode of a pin |": enumeration("engine/prochub.h", "ph_move_mode", "PH_MOVE_"),
    "| order about moves |": fixed("PH_MOVES_"),
    "| partition strategy |": fixed("PH_PARTITION_"),
    "| class | frame |": enumeration("ipc/link/wire.h", "ph_wire_class", "PH_WIRE_"),
    "| frame | name |": enumeration("ipc/control/frame.h", "ph_frame_type", "PH_FRAME_"),
}


def rows_of(lines, begin):
    """(line number, text) of the table that BEGIN heads, or of the row that it begins."""
    start = next((i for i, line in enumerate(lines) if line.startswith(begin)), None)
    if start is None:
        return None
    if not (start + 1 < len(lines) and lines[start + 1].startswith("|---")):
        return [(start + 1, lines[start])]
    end = next((i for i in range(start, len(lines)) if not lines[i].startswith("|")), len(lines))
    return [(i + 1, lines[i]) for i in range(start + 2, end)]


def faults_of(lines, begin, wanted):
    rows = rows_of(lines, begin)
    if rows is None:
        yield 1, f"no list that begins with '{begin}'"
        return
    seen = {}
    for at, text in rows:
        pairs = PAIR.findall(text)
        if not pairs:
            yield at, "a row without a number and its name"
        for number, name in pairs:
            if number in seen:
                yield at, f"{number} is there twice"
            seen[number] = name
            if wanted.get(number) != name.lower():
                yield at, f"{number} is `{name}` here, and {wanted.get(number, 'nothing')} in the code"
    for number in sorted(wanted.keys() - seen.keys()):
        yield rows[-1][0], f"{number} `{wanted[number]}` of the code is missing after '{begin}'"


def main():
    lines = read(PAGE).splitlines()
    faults = [fault for begin, wanted in LISTS.items() for fault in faults_of(lines, begin, wanted)]
    empty = [begin for begin, wanted in LISTS.items() if not wanted]
    for at, reason in sorted(faults):
        print(f"{PAGE}:{at}: {reason}")
    for begin in empty:
        print(f"tests/tools/wire_page.py:1: finds no numbers in the code for '{begin}'")
    sys.exit(1 if faults or empty else 0)


main()
