#!/usr/bin/env python3
"""Compares sync=pubsub and sync=gossip: real processes on loopback.

    bench/gossip.py build/release/prochub 3 30 100

A child is killed and given up, about once a second. The two ways take turns in the same hub. Prints a row
for each size and way; docs/scale.md explains the columns.
"""
import contextlib
import os
import signal
import statistics
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True  # nothing is left in the tree
import nodes

WAYS = ("pubsub", "gossip")
COLUMNS = "NODES SYNC ALL_MS WORST_MS ORIGIN MEAN CPU_%"


@contextlib.contextmanager
def script(node, commands):
    """Runs the commands at the node. Gives a function that waits for the next answer."""
    words = [word for command in commands for word in ("-e", command)]
    with subprocess.Popen([node.program, "attach", node.control, "-o", "json", *words],
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield lambda: process.stdout.readline() or sys.exit("a script has ended early")
        finally:
            process.kill()


def start_victims(cluster, count):
    """Returns the pids of new processes on the first node. A restart would change no figure of
    `status`, so `wait` would only see it at its next poll: these fail for good instead."""
    origin = cluster.nodes[0]
    origin.run("try stop all", f"start c-[1..{count}] on=n0 max_restarts=0 -- sleep inf")
    cluster.children = count
    cluster.settle()
    return [child["pid"] for child in origin.ask("children")]


def time_changes(cluster, pids):
    """Seconds from each kill until all other nodes count the child as failed."""
    # The last wait keeps a script from ending while others still wait for the processor.
    waits = [f"wait failed >= {i}" for i in range(len(pids) + 2)]
    with contextlib.ExitStack() as stack:
        watchers = [stack.enter_context(script(node, waits)) for node in cluster.nodes[1:]]
        for seen in watchers:
            seen()
        for pid in pids:
            time.sleep(1)
            began = time.monotonic()
            os.kill(pid, signal.SIGKILL)
            for seen in watchers:
                seen()
            yield time.monotonic() - began


def counters(node):
    stats = node.ask("stats")
    return stats["uptime_ms"] / 1000, stats["links"]["bytes_out"], node.processor_s()


def turn(cluster, way, count):
    """The times of the changes; KiB a second from the origin and from a node; percent of a core."""
    cluster.nodes[0].run(f"hub set sync={way}")
    pids = start_victims(cluster, count)
    time.sleep(3)  # The last answers to a change follow `settled`.
    before = [counters(node) for node in cluster.nodes]
    times = list(time_changes(cluster, pids))
    after = [counters(node) for node in cluster.nodes]
    spans = [[end - begin for end, begin in zip(*pair)] for pair in zip(after, before)]
    rates = [sent / 1024 / seconds for seconds, sent, _ in spans]
    load = statistics.mean(100 * used / seconds for seconds, _, used in spans)
    return times, rates[0], statistics.mean(rates), load


def compare(cluster, args):
    turns = {way: [] for way in WAYS}
    for way in WAYS * args.rounds:
        turns[way].append(turn(cluster, way, args.changes))
    for way in WAYS:
        times, *costs = zip(*turns[way])
        ms = [1000 * seconds for seconds in sum(times, [])]
        figures = [statistics.median(ms), max(ms), *map(statistics.median, costs)]
        print(f"{len(cluster.nodes):9}{way:>9}" + "".join(f"{x:9.2f}" for x in figures), flush=True)


def run(args, size):
    with tempfile.TemporaryDirectory() as directory:
        with contextlib.closing(nodes.Cluster(args, directory)) as cluster:
            cluster.found()
            cluster.grow([f"n{i}" for i in range(1, size)])
            compare(cluster, args)


def main():
    parser = nodes.make_parser(__doc__)
    parser.add_argument("--changes", type=int, default=10, help="in each turn")
    parser.add_argument("--rounds", type=int, default=2, help="turns of each way")
    args = parser.parse_args()
    if min(args.sizes) < 2 or min(args.changes, args.rounds) < 1:
        parser.error("it takes 2 nodes, 1 change and 1 round at least")
    nodes.begin(COLUMNS)
    for size in args.sizes:
        run(args, size)


if __name__ == "__main__":
    main()
