#!/usr/bin/env python3
"""How long commands for many children take: real processes on loopback, and an attached script.

    bench/commands.py build/release/prochub 2 3 --children 500000 --state

Unlike `prochub bench` it includes the selection of the children, the node's log and the journal.
Prints a row for each size; docs/bench.md explains the columns.
"""
import contextlib
import statistics
import sys
import tempfile
import time

sys.dont_write_bytecode = True  # nothing is left in the tree
import nodes

COLUMNS = "NODES START MOVE RESTART AGAIN STOP"


class Cluster(nodes.Cluster):
    def start(self, name, keys):
        state = ["--state", f"{self.directory}/{name}.state"] if self.args.state else []
        super().start(name, [*keys, *state])

    def time(self, command):
        """Seconds until its answer."""
        began = time.monotonic()
        self.nodes[0].run(f"{command} timeout={nodes.PATIENCE_S}s")
        took_s = time.monotonic() - began
        self.nodes[0].run(f"wait settled = true timeout={nodes.PATIENCE_S}s")
        return took_s


def figures(args, size):
    ids = f"c-[1..{args.children}]"
    with tempfile.TemporaryDirectory() as directory:
        with contextlib.closing(Cluster(args, directory)) as cluster:
            cluster.found()
            cluster.grow([f"n{i}" for i in range(1, size)])
            yield cluster.time(f"start {ids} module=counter tags=all {args.spec}")
            cluster.time(f"migrate {ids} to n0")
            yield cluster.time(f"migrate {ids} to n1")
            yield cluster.time(f"restart {ids}")
            yield cluster.time(f"migrate {ids} to n0")
            yield cluster.time("stop tag:all")


def main():
    parser = nodes.make_parser(__doc__)
    parser.add_argument("--children", type=int, default=500000, help="counters in the hub")
    parser.add_argument("--rounds", type=int, default=5, help="each with new nodes")
    parser.add_argument("--state", action="store_true", help="give each node a journal")
    parser.add_argument("--spec", default="", help="further keys of the children, such as rules")
    args = parser.parse_args()
    if min(args.sizes) < 2 or args.children < 1 or args.rounds < 1:
        parser.error("it takes 2 nodes, a child and a round at least")
    nodes.begin(COLUMNS)
    for size in args.sizes:
        rounds = [list(figures(args, size)) for _ in range(args.rounds)]
        print(f"{size:9}" + "".join(f"{statistics.median(times):9.2f}" for times in zip(*rounds)))


if __name__ == "__main__":
    main()
