#!/usr/bin/env python3
"""Plants each bug of mutants/ and demands that it is found. docs/simulator.md describes the patches.

Only what a patch touches is compiled, in a temporary directory, and linked before the libraries of
the build. A failure counts only if the tree itself passes the same run.
"""
import argparse
import concurrent.futures
import contextlib
import difflib
import functools
import os
import pathlib
import re
import resource
import shlex
import shutil
import subprocess
import sys
import tempfile
import time

SOURCE = pathlib.Path(__file__).resolve().parents[2]
FOUND_BY = "Found by: "
CHUNK = 50  # seeds per run, so that a mutant that hangs is noticed soon
HANDOVER_SEEDS = 3
EARLY = 10  # a search reaches such a seed at once, so it is not written down
SEEDS_LIMIT_S, OTHER_LIMIT_S = 60, 1800  # processor time, so that the load does not matter


class Fault(Exception):
    """Why a mutant does not count as found."""


def run(command, directory):
    done = subprocess.run(command, cwd=directory, text=True, errors="replace", check=False,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return done.returncode, done.stdout


def must(command, directory):
    code, output = run(command, directory)
    if code:
        raise Fault(f"{command[0]} failed:\n{output[-2000:]}")
    return output


def without(words, *options):
    """The words without these options and their values."""
    return [word for before, word in zip([""] + words, words)
            if word not in options and before not in options]


def output_of(command):
    return command[command.index("-o") + 1]


class Mutant:
    def __init__(self, path, way=None):
        self.path = path
        self.lines = path.read_text().splitlines(keepends=True)
        self.files = [line[6:].split()[0] for line in self.lines if line.startswith("+++ b/")]
        named = self.lines.pop(1)[len(FOUND_BY):] if self.lines[1].startswith(FOUND_BY) else ""
        self.way = (way or named).split()
        self.is_test = bool(self.way) and not self.way[0].startswith("--")
        self.program = "prochub-sim"
        if self.is_test:
            self.program = "tests/test_" + self.way[0].replace("/", "_")

    def apply(self, scratch, fuzz):
        """Makes patched copies of its files. Returns them by their originals."""
        copies = {SOURCE / file: scratch / file for file in self.files}
        for original, copy in copies.items():
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(original, copy)
        must(["patch", "-s", "-f", f"--fuzz={fuzz}", "-p1", "-i", self.path], scratch)
        return copies

    def refit(self, scratch):
        """Writes the patch again, with the lines that stand around its changes now."""
        text = self.path.read_text().split("diff --git")[0]
        for file, pair in zip(self.files, self.apply(scratch, 3).items()):
            old, new = (each.read_text().splitlines(keepends=True) for each in pair)
            text += f"diff --git a/{file} b/{file}\n"
            text += "".join(difflib.unified_diff(old, new, f"a/{file}", f"b/{file}", n=2))
        self.path.write_text(text)

    def attempts(self, seeds):
        """Arguments of the runs: the named seed or case first, then a search with the rest."""
        if self.is_test:
            yield []
            return
        if "--seed" in self.way:
            yield without(self.way, "--share") if "--case" in self.way else self.way
        if "--handovers" in self.way:
            yield self.search() + ["--seeds", str(min(seeds, HANDOVER_SEEDS))]
            return
        for first in range(1, seeds + 1, CHUNK):
            count = min(CHUNK, seeds + 1 - first)
            yield self.search() + ["--seed", str(first), "--seeds", str(count)]

    def search(self):
        return without(self.way, "--seed", "--seeds", "--case")

    def write(self, place):
        early = "--case" not in place and int(place[1]) <= EARLY
        way = self.search() + ([] if early else place)
        named = [FOUND_BY + " ".join(way) + "\n"] if way else []
        self.path.write_text("".join(self.lines[:1] + named + self.lines[1:]))


class Build:
    """How Ninja has built the programs."""

    def __init__(self, directory, programs, jobs):
        self.directory = directory
        must(["ninja", f"-j{jobs}", *programs], directory)
        self.commands = {program: self.read_commands(program) for program in programs}
        self.inputs = {}
        for block in must(["ninja", "-t", "deps"], directory).split("\n\n"):
            head, *files = block.split("\n")
            self.inputs[head.split(":")[0]] = {self.resolve(file.strip()) for file in files}

    @functools.cache
    def resolve(self, file):
        return (self.directory / file).resolve()

    def read_commands(self, program):
        lines = must(["ninja", "-t", "commands", program], self.directory).splitlines()
        link = [word for word in shlex.split(lines[-1]) if word not in (":", "&&")]
        compiles = [shlex.split(line) for line in lines if " -MF " in line]
        # A launcher such as ccache stands before the compiler.
        return [words[words.index(link[0]):] for words in compiles], link

    def plant(self, mutant, scratch):
        """Builds the mutant's program in `scratch`, and returns its path."""
        copies = mutant.apply(scratch, 0)
        compiles, link = self.commands[mutant.program]
        own = {command[-1] for command in compiles if output_of(command) in link}
        objects = {}
        for command in compiles:
            # A file that the program compiles for itself hides the one in a library.
            hidden = command[-1] in own and output_of(command) not in link
            if hidden or self.inputs[output_of(command)].isdisjoint(copies):
                continue
            source = self.resolve(command[-1])
            made = objects[output_of(command)] = scratch / f"{len(objects)}.o"
            flags = without(command[1:], "-o", "-c", "-MF", "-MT")
            must([command[0], f"-I{scratch}", *flags, "-w", "-g0", "-O1", "-o", made,
                  "-c", copies.get(source, source)], self.directory)
        rest = [word for word in without(link[1:], "-o") if word not in objects]
        must([link[0], *objects.values(), *rest, "-s", "-o", scratch / "mutant"], self.directory)
        return scratch / "mutant"


def fails(program, mutant, words, scratch):
    """The output of a run that fails; None if it passes."""
    limit = OTHER_LIMIT_S if "--handovers" in words else SEEDS_LIMIT_S
    words = words if mutant.is_test else [*words, "--quiet", "--stop"]
    code, output = run(["sh", "-c", f'ulimit -t {limit}; exec "$@"', "sh", program, *words],
                       scratch)
    return f"{output}\nFAIL: it crashed or hung (exit {code})" if code else None


def place_of(output):
    """Options that repeat the failed run alone; empty if the output does not name it."""
    found = re.search(r"^(?:case=(\S+) )?seed=(\d+) .*result=FAIL$", output, re.M)
    if not found:
        return []
    return ["--seed", found[2]] + (["--case", found[1]] if found[1] else [])


def find(build, mutant, options, scratch):
    program = build.plant(mutant, scratch)
    for words in mutant.attempts(options.seeds):
        output = fails(program, mutant, words, scratch)
        if not output:
            continue
        place = place_of(output)
        if place:
            words = without(mutant.search(), "--share") + place
        way = " ".join(words or mutant.way)
        if fails(build.directory / mutant.program, mutant, words, scratch):
            raise Fault(f"the tree itself fails {way}")
        if place and options.write:
            mutant.write(place)
        reason = re.search(r"^(FAIL: |\[  FAILED  \] |.*assertion failed).*", output, re.M)[0]
        return f"found by {way}: {reason}"
    raise Fault(f"NOT FOUND: {mutant.lines[0].strip()}")


def judge(build, options, mutant):
    began = time.monotonic()
    with tempfile.TemporaryDirectory() as scratch:
        try:
            found, text = True, find(build, mutant, options, pathlib.Path(scratch))
        except Fault as fault:
            found, text = False, fault
    print(f"{mutant.path.stem} ({time.monotonic() - began:.0f} s): {text}", flush=True)
    return found


def applies(path, refits):
    if not run(["patch", "-s", "-f", "--dry-run", "--fuzz=0", "-p1", "-i", path], SOURCE)[0]:
        return True
    if refits:
        with tempfile.TemporaryDirectory() as scratch, contextlib.suppress(Fault):
            Mutant(path).refit(pathlib.Path(scratch))
            print(f"{path.stem}: fitted to the code; see that it still breaks the same")
            return True
    print(f"FAIL: {path} does not apply: the code it breaks has changed")
    return False


def read_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help="only these mutants")
    parser.add_argument("--build", type=pathlib.Path, help="build directory (build/dev)",
                        default=os.environ.get("PH_BUILD_DIR", SOURCE / "build/dev"))
    parser.add_argument("--seeds", type=int, default=2000, help="end of a search (2000)")
    parser.add_argument("--jobs", type=int, default=1, help="mutants at a time (1)")
    parser.add_argument("--way", help="use this instead of the `Found by:` of each patch")
    parser.add_argument("--write", action="store_true",
                        help="note in each patch what found it; with --check: renew its context")
    parser.add_argument("--check", action="store_true", help="only see that the patches apply")
    options = parser.parse_args()
    known = {path.stem: path for path in sorted(SOURCE.glob("tests/sim/mutants/*.patch"))}
    for name in set(options.names) - set(known):
        parser.error(f"there is no mutant {name}")
    return options, [known[name] for name in options.names or known]


def main():
    options, paths = read_options()
    if options.check:
        return not all([applies(path, options.write) for path in paths])
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    mutants = [Mutant(path, options.way) for path in paths]
    try:
        build = Build(options.build.resolve(), {each.program for each in mutants}, options.jobs)
    except (Fault, OSError) as fault:
        return f"mutants.py: needs a build by Ninja (cmake --preset dev): {fault}"
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        found = sum(pool.map(functools.partial(judge, build, options), mutants))
    print(f"{found} of {len(mutants)} mutants found")
    return found < len(mutants)


if __name__ == "__main__":
    sys.exit(main())
