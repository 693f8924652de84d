#!/usr/bin/env python3
"""examples.py TREE [PAGE...]: runs what the pages tell users to type, as it stands there.

Every fenced block of README.md and docs/*.md says in its first line what it is:

    sh        commands, run one after the other; a `prochub node` stays until the page ends
    prochub   a script of the command language, run by `prochub`, or saved (see below)
    output    what the commands before it print: each line, with any numbers, in this order
    text      anything else

Comments in front of a block, which readers do not see, say how it is run:

    <!-- example: save as NAME -->          a later command uses the script
    <!-- example: kill NODE -->             kill -9 for that node, before the block
    <!-- example: SECONDS s each: WHY -->   commands that take long are ended then, and may not fail before
    <!-- example: not run: WHY -->          nothing of the block
    <!-- example: not run: `COMMAND`: WHY -->   only the commands that begin like that

A page runs in a directory of its own that looks like the tree. Each port of the loopback address in
it stands for a free one. Prints `file:line: reason` for the first fault of each page, and exits 1.
"""
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lib"))
from ports import reserve as reserve_port

KINDS = ("sh", "prochub", "output", "text")
LONGEST = 120  # seconds of a command
SOON = 30  # seconds for what should happen at once
NODE = re.compile(r"(?:prochub|script/console) node\b(?:.*?--name (\w+))?")


class Fault(Exception):
    pass


def blocks_of(text):
    """(line, kind, notes, lines) of each fenced block; indented ones are faults."""
    notes, block, before = [], None, ""
    for at, line in enumerate(text.splitlines(), 1):
        if line.startswith("```"):
            if block:
                yield block
                block, notes = None, []
            elif line[3:] in KINDS:
                block = (at, line[3:], notes, [])
            else:
                raise Fault(at, f"a block that says none of: {', '.join(KINDS)}")
        elif block:
            block[3].append(line)
        elif line.startswith("<!-- example: "):
            notes.append(line[len("<!-- example: "):].removesuffix(" -->"))
        elif line.strip():
            if line.startswith("    ") and not before.strip():
                raise Fault(at, "an indented block; use a fenced one")
            notes = []
        before = line


def statements_of(lines):
    """Commands without their comments; a backslash continues a line."""
    text = "\n".join(lines).replace("\\\n", " ")
    for line in text.splitlines():
        line = re.sub(r"(^|\s)#\s.*", "", line).strip()
        if line:
            yield line


def plain(line):
    """A line of output without what differs from run to run: numbers, times, widths."""
    line = re.sub(r"\d+(\.\d+)?(ms|s|m|h)?(?![a-z])|(?<!\S)-(?!\S)", "0", line)
    return " ".join(line.split())


class Page:
    def __init__(self, tree, build):
        self.top = tempfile.mkdtemp(prefix="ph-page.")
        self.dir = f"{self.top}/tree"
        self.nodes, self.ports, self.saved, self.printed = {}, {}, {}, []
        self.environment = dict(os.environ, HOME=self.top, XDG_RUNTIME_DIR=self.top,
                                PATH=f"{build}:{os.environ['PATH']}")
        self.make_tree(tree, build)

    def make_tree(self, tree, build):
        """The tree by links. The scripts are real, but find everything installed and built."""
        os.makedirs(f"{self.dir}/build/release")
        for name in os.listdir(tree):
            if name not in ("build", "script", ".git"):
                os.symlink(f"{tree}/{name}", f"{self.dir}/{name}")
        shutil.copytree(f"{tree}/script", f"{self.dir}/script")
        with open(f"{self.dir}/script/bootstrap", "w", encoding="utf-8") as file:
            file.write("#!/bin/sh\n")
        with open(f"{self.dir}/build/release/build.ninja", "w", encoding="utf-8") as file:
            file.write("build all: phony\n")
        for program in ("prochub", "prochub-keeper"):
            os.symlink(f"{build}/{program}", f"{self.dir}/build/release/{program}")

    def with_free_ports(self, text):
        def free(match):
            if match[0] not in self.ports:
                self.ports[match[0]] = f"127.0.0.1:{reserve_port()}"
            return self.ports[match[0]]
        return re.sub(r"127\.0\.0\.1:\d+", free, text)

    def start(self, statement):
        return subprocess.Popen(
            ["bash", "-o", "pipefail", "-c", self.with_free_ports(statement)], cwd=self.dir,
            env=self.environment, stdin=subprocess.DEVNULL, start_new_session=True,
            stdout=open(f"{self.top}/out", "w+b"), stderr=open(f"{self.top}/err", "w+b"))

    def said(self, name):
        with open(f"{self.top}/{name}", encoding="utf-8", errors="replace") as file:
            return file.read()

    def start_node(self, name, statement):
        """Until it says that it is ready."""
        node = self.start(f"exec {statement}")
        self.nodes[name] = node
        os.rename(f"{self.top}/err", f"{self.top}/{name}")
        end = time.monotonic() + SOON
        while "is ready" not in self.said(name):
            try:
                node.wait(0.02)
                raise Fault(0, f"ended with {node.returncode}: {statement}\n{self.said(name)}")
            except subprocess.TimeoutExpired:
                if time.monotonic() > end:
                    raise Fault(0, f"not ready in {SOON} s: {statement}") from None

    def run(self, statement, seconds):
        process = self.start(statement)
        try:
            code = process.wait(seconds or LONGEST)
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGTERM)
            process.wait(SOON)
            if not seconds:
                raise Fault(0, f"not done in {LONGEST} s: {statement}") from None
            return
        self.printed += self.said("out").splitlines()
        if code:
            raise Fault(0, f"ended with {code}: {statement}\n{self.said('out')}{self.said('err')}")

    def run_block(self, kind, notes, lines):
        """How many commands it has run."""
        seconds, skipped = 0, []
        for note in notes:
            if match := re.fullmatch(r"kill (\w+)", note):
                self.nodes[match[1]].kill()
                self.nodes.pop(match[1]).wait()
            elif match := re.fullmatch(r"(\d+) s each: .+", note):
                seconds = int(match[1])
            elif match := re.fullmatch(r"not run: (`(.+?)`: )?.+", note):
                skipped.append(match[2] or "")
            elif match := re.fullmatch(r"save as (\S+)", note):
                with open(f"{self.dir}/{match[1]}", "w", encoding="utf-8") as file:
                    file.write(self.with_free_ports("\n".join(lines) + "\n"))
                self.saved[match[1]] = False
                return 0
            else:
                raise Fault(0, f"nobody knows this note: {note}")
        if kind == "prochub":
            with open(f"{self.dir}/script.prochub", "w", encoding="utf-8") as file:
                file.write(self.with_free_ports("\n".join(lines) + "\n"))
            lines = ["prochub -o table script.prochub"]
        count = 0
        for statement in statements_of(lines):
            if any(statement.startswith(begin) for begin in skipped):
                continue
            count += 1
            for name in self.saved:
                self.saved[name] |= name in statement.split()
            if match := NODE.match(statement):
                self.start_node(match[1] or "node", statement.removesuffix("&"))
            else:
                self.run(statement, seconds)
        return count

    def compare(self, lines):
        printed = [plain(line) for line in self.printed]
        for line in filter(None, lines):
            if plain(line) not in printed:
                raise Fault(0, f"not printed there: {line}\n" + "\n".join(self.printed))
            del printed[:printed.index(plain(line)) + 1]

    def end(self):
        """Ends what was started, and nothing else."""
        for node in self.nodes.values():
            node.terminate()
        for name, node in self.nodes.items():
            try:
                if node.wait(SOON):
                    raise Fault(0, f"node {name} ended with {node.returncode}")
            except subprocess.TimeoutExpired:
                node.kill()
                raise Fault(0, f"node {name} did not end") from None


def run_page(tree, build, path):
    """The first fault of a page, or None."""
    page, at, count = Page(tree, build), 1, 0
    try:
        with open(f"{tree}/{path}", encoding="utf-8") as file:
            blocks = list(blocks_of(file.read()))
        for at, kind, notes, lines in blocks:
            if kind == "output":
                page.compare(lines)
            elif kind != "text":
                count += page.run_block(kind, notes, lines)
        page.end()
        for name, used in page.saved.items():
            if not used:
                raise Fault(0, f"nothing uses {name}")
        print(f"{path}: {count} commands")
        return None
    except Fault as fault:
        return f"{path}:{fault.args[0] or at}: {fault.args[1]}"
    finally:
        for node in page.nodes.values():
            node.kill()
            node.wait()
        shutil.rmtree(page.top)


def hide_other_nodes():
    """`prochub attach` finds the only node of the machine: what runs beside this test is not to be seen."""
    if os.environ.get("PH_ALONE"):
        return
    alone = ["unshare", "--mount"] + (["--user", "--map-current-user"] if os.geteuid() else [])
    os.environ["PH_ALONE"] = "1"
    os.execvp(alone[0], alone + ["sh", "-c", 'mount -t tmpfs tmpfs /run && exec "$0" "$@"',
                                 sys.executable] + sys.argv)


def main():
    hide_other_nodes()
    tree, build = os.path.realpath(sys.argv[1]), os.environ["PH_BUILD_DIR"]
    docs = sorted(name for name in os.listdir(f"{tree}/docs") if name.endswith(".md"))
    pages = sys.argv[2:] or ["README.md"] + [f"docs/{name}" for name in docs]
    faults = [fault for page in pages if (fault := run_page(tree, build, page))]
    print("\n".join(faults))
    sys.exit(1 if faults else 0)


main()
