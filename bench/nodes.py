#!/usr/bin/env python3
"""What a node costs in a hub of N: real processes on loopback, with default times.

    bench/nodes.py build/release/prochub 3 10 30 60

Prints one row for each size; docs/scale.md explains the columns.
"""
import argparse
import contextlib
import glob
import json
import os
import signal
import subprocess
import sys
import tempfile
import time

PATIENCE_S = 90


class Node:
    """A running `prochub node`, in a session of its own as under a service manager."""

    def __init__(self, program, directory, name, options):
        self.program = program
        self.control = f"ipc://{directory}/{name}.sock"
        self.log = f"{directory}/{name}.log"
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen(
                [program, "node", "--name", name, "--control", self.control, "--workers", "1",
                 "--listen", "tcp://127.0.0.1:*", *options],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)

    def await_ready(self):
        deadline = time.monotonic() + PATIENCE_S
        while " is ready" not in (said := read(self.log)):
            if self.process.poll() is not None or time.monotonic() > deadline:
                sys.exit(f"a node does not start: {said}")
            time.sleep(0.01)

    def run(self, *commands, form="tsv"):
        words = [word for command in commands for word in ("-e", command)]
        done = subprocess.run([self.program, "attach", self.control, "-o", form, *words],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if done.returncode:
            sys.exit(f"{'; '.join(commands)}: {done.stderr.strip()}")
        return done.stdout

    def ask(self, command):
        return json.loads(self.run(command, form="json"))

    def processor_s(self):
        """The ticks in /proc/PID/stat are too coarse for a node that mostly sleeps."""
        total_ns = 0
        for path in glob.glob(f"/proc/{self.process.pid}/task/*/schedstat"):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                total_ns += int(read(path).split()[0])
        return total_ns / 1e9

    def resident_bytes(self):
        return int(read(f"/proc/{self.process.pid}/statm").split()[1]) * os.sysconf("SC_PAGESIZE")

    def sent_bytes(self):
        return self.ask("stats")["links"]["bytes_out"]

    def kill(self):
        self.process.kill()
        self.process.wait()


class Cluster:
    """Nodes that all join the first one."""

    def __init__(self, args, directory):
        self.args, self.directory = args, directory
        self.nodes, self.join, self.children = [], [], 0

    def make_keys(self, name):
        """Returns the options for a node of that name."""
        if not self.args.keys:
            return []
        keys = f"{self.directory}/{name}.keys"
        line = [self.nodes[0].run(f"invite {name}").strip()] if self.nodes else []
        subprocess.run([self.args.program, "keygen", keys, *line], check=True, capture_output=True)
        return ["--keys", keys]

    def start(self, name, keys):
        options = [*keys, *self.join, *self.args.options.split()]
        self.nodes.append(Node(self.args.program, self.directory, name, options))

    def found(self):
        self.start("n0", self.make_keys("n0"))
        self.nodes[0].await_ready()
        self.join = ["--join", self.nodes[0].ask("nodes")[0]["endpoint"]]

    def settle(self):
        """`settled` is true on one node when all members have the same view and children."""
        conditions = [f"nodes = {len(self.nodes)}",
                      f"count(where state = running) = {self.children}", "settled = true"]
        self.nodes[0].run(*(f"wait {condition} timeout={PATIENCE_S}s" for condition in conditions))

    def measure(self, change):
        """Seconds until the hub has settled, and the processor time of a node meanwhile, in ms."""
        before = {node: node.processor_s() for node in self.nodes}
        began = time.monotonic()
        change()
        self.settle()
        took_s = time.monotonic() - began
        return took_s, 1000 * self.mean(lambda node: node.processor_s() - before.get(node, 0))

    def grow(self, names):
        keys = {name: self.make_keys(name) for name in names}
        return self.measure(lambda: [self.start(name, keys[name]) for name in names])

    def start_children(self):
        self.children = self.args.children
        self.nodes[0].run(f"start c-[1..{self.children}] module=counter timeout={PATIENCE_S}s")

    def idle(self):
        """Per node: percent of a core, and KiB sent a second."""
        time.sleep(3)  # The last answers to a change follow `settled`.
        sent, used_s = self.nodes[0].sent_bytes(), self.mean(Node.processor_s)
        began = time.monotonic()
        time.sleep(self.args.seconds)
        used_s = self.mean(Node.processor_s) - used_s
        took_s = time.monotonic() - began
        return 100 * used_s / took_s, (self.nodes[0].sent_bytes() - sent) / 1024 / took_s

    def mean(self, figure):
        return sum(map(figure, self.nodes)) / len(self.nodes)

    def close(self):
        for node in self.nodes:
            node.process.kill()
        for node in self.nodes:
            node.process.wait()


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


COLUMNS = "NODES FORM_S FORM_MS START_S START_MS IDLE_% KIB/S MIB DEATH_S DEATH_MS JOIN_S JOIN_MS"


def figures(cluster, size):
    cluster.found()
    yield from cluster.grow([f"n{i}" for i in range(1, size)])
    yield from cluster.measure(cluster.start_children)
    yield from cluster.idle()
    yield cluster.mean(Node.resident_bytes) / 2**20
    yield from cluster.measure(lambda: cluster.nodes.pop().kill())
    yield from cluster.grow([f"n{size}"])


def make_parser(doc):
    """With the arguments that Cluster needs."""
    parser = argparse.ArgumentParser(description=doc.splitlines()[0])
    parser.add_argument("program", help="path of prochub")
    parser.add_argument("sizes", type=int, nargs="+", help="numbers of nodes, 2 or more")
    parser.add_argument("--keys", action="store_true", help="link the nodes with keys")
    parser.add_argument("--options", default="", help="further options for each node")
    return parser


def begin(columns):
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # The nodes end with the script.
    print("".join(f"{name:>9}" for name in columns.split()))


def main():
    parser = make_parser(__doc__)
    parser.add_argument("--children", type=int, default=20000, help="counters in the hub")
    parser.add_argument("--seconds", type=float, default=10, help="length of the idle time")
    args = parser.parse_args()
    if min(args.sizes) < 2:
        parser.error("a hub needs 2 nodes to lose one")
    begin(COLUMNS)
    for size in args.sizes:
        with tempfile.TemporaryDirectory() as directory:
            with contextlib.closing(Cluster(args, directory)) as cluster:
                print(f"{size:9}", end="")
                for figure in figures(cluster, size):
                    print(f"{figure:9.2f}", end="", flush=True)
                print()


if __name__ == "__main__":
    main()
