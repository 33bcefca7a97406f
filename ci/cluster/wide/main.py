"""Measures transfers beside one TCP connection on the same link, or upgrades a cluster over it. See ../wide.sh."""

import json
import os
import socket
import sys
import threading
import time
from collections.abc import Callable
from contextlib import closing, suppress
from functools import partial
from statistics import median

from cluster import Cluster, Writer, until, write
from link import NEAR, Link, Shape

MB = 1_000_000
SLOW = Shape(10, 80)
# Each link, and the size that TCP moves over it in about ten seconds.
LINKS = {"far": (Shape(100, 200), 75 * MB), "slow": (SLOW, 10 * MB), "lossy": (Shape(100, 20, 0.01), 10 * MB)}
PAIR_BYTES, PAIRS_AT_ONCE = 1000, 50
FAULT_BUDGET_SECONDS = 2
Figures = dict[str, float]


class Download(threading.Thread):
    """One TCP connection from the far end, which takes bytes until it has so many."""

    def __init__(self, link: Link, algorithm: str, wanted: int) -> None:
        super().__init__(daemon=True)
        time.sleep(0.5)  # The link empties.
        self.wanted, self.received, self.begun = wanted, 0, time.monotonic()
        self.listener = socket.create_server((NEAR, 0))
        self.listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, algorithm.encode())
        with link.far():
            self.socket = socket.socket()
        threading.Thread(target=self.serve, daemon=True).start()
        self.start()

    def serve(self) -> None:
        with self.listener, self.listener.accept()[0] as sender, suppress(OSError):
            while True:
                sender.sendall(bytes(1 << 16))

    def run(self) -> None:
        with self.socket:
            self.socket.connect(self.listener.getsockname())
            while self.received < self.wanted:
                self.received += len(self.socket.recv(1 << 20))

    def mbit(self) -> float:
        self.join()
        return 8 * self.received / MB / (time.monotonic() - self.begun)


def timed(cluster: Cluster, name: str, size: int, transfer: Callable[[], None]) -> Figures:
    elections, writer = cluster.elections(), Writer(10)
    begun, before = time.monotonic(), cluster.link.offered()
    transfer()
    figures = {
        name: 8 * size / MB / (time.monotonic() - begun),
        f"{name} sent": (cluster.link.offered() - before) / size,
    }
    if writer.stop() > FAULT_BUDGET_SECONDS or cluster.elections() > elections:
        sys.exit(f"error: the {name} caused an election, or held up writes")
    fetched = json.loads(cluster.client("status", "--json"))["servers"][2]["counters"]["snapshots_fetched"]
    if bool(fetched) != (name == "snapshot"):
        sys.exit(f"error: server 2 has fetched {fetched} snapshots after the {name}")
    return figures


def fill(cluster: Cluster, size: int) -> None:
    cluster.start(0)
    cluster.start(1)
    for first in range(0, size // PAIR_BYTES, PAIRS_AT_ONCE):
        until("a write", partial(write, 0, [f"{first + key:010}" for key in range(PAIRS_AT_ONCE)], PAIR_BYTES - 10))
    time.sleep(1)  # The metrics follow.


def bring_back(cluster: Cluster) -> None:
    chosen = cluster.metric(0, "committed_slot")
    cluster.start(2)
    until("server 2 has caught up", lambda: cluster.metric(2, "applied_slot") >= chosen)


def export(cluster: Cluster) -> None:
    with cluster.link.far():
        cluster.client("kv", "export", "--to", "backup")


def one_round(link: Link, program: str, size: int) -> Figures:
    figures = {algorithm: Download(link, algorithm, size).mbit() for algorithm in ["cubic", "bbr"]}
    with closing(Cluster(link, program, snapshot_bytes=MB)) as cluster:
        fill(cluster, size)
        figures |= timed(cluster, "snapshot", size, lambda: bring_back(cluster))
    with closing(Cluster(link, program, snapshot_bytes=10 * size)) as cluster:
        fill(cluster, size)
        figures |= timed(cluster, "catch-up", size, lambda: bring_back(cluster))
        return figures | timed(cluster, "export", size, lambda: export(cluster))


def compare(program: str, shape: Shape, size: int) -> None:
    """Prints a row of the table in docs/measurements.md."""
    with closing(Link(shape)) as link:
        rounds = [one_round(link, program, size) for _ in range(int(os.environ.get("ROUNDS", "3")))]
    of = {name: median(figures[name] for figures in rounds) for name in rounds[0]}
    ours = [f"{of[name] / of['cubic']:.2f} | {of[name + ' sent']:.2f}" for name in ["snapshot", "catch-up", "export"]]
    print(f"| {shape} | {size // MB} | {of['cubic']:.1f} | {of['bbr']:.1f} | {' | '.join(ours)} |", flush=True)


def upgrade(old: str, new: str, order: list[int]) -> None:
    """The writes take a third of the link."""
    with closing(Link(SLOW)) as link, closing(Cluster(link, old, snapshot_bytes=64 * MB)) as cluster:

        def await_well() -> None:
            until("all is well", lambda: cluster.client("status").startswith("all well"))

        for server in range(3):
            cluster.start(server)
        await_well()
        cluster.client("transfer", "--to", "0")
        cluster.program, writer, begun = new, Writer(20_000), time.monotonic()
        for server in order:
            time.sleep(2)
            cluster.stop(server)
            time.sleep(3)
            cluster.start(server)
            await_well()
        pause, took = writer.stop(), time.monotonic() - begun
        lost = set(writer.keys) - {json.loads(line).get("key") for line in cluster.client("kv", "export").splitlines()}
        print(f"upgraded {order} in {took:.0f} s: {len(lost)} of {len(writer.keys)} writes lost, pause {pause:.1f} s")
        if lost or pause > FAULT_BUDGET_SECONDS + 24 * SLOW.round_trip_ms / 1000:
            sys.exit("error: the upgrade lost writes, or held them up")


def main(program: str, names: list[str]) -> None:
    if names[:1] == ["upgrade"] and len(names) == 2:
        for order in [2, 1, 0], [0, 1, 2]:
            upgrade(os.path.abspath(names[1]), program, order)
    elif set(names) <= set(LINKS):
        for shape, size in (LINKS[name] for name in names or LINKS):
            compare(program, shape, int(os.environ.get("MEGABYTES", "0")) * MB or size)
    else:
        sys.exit(f"error: name some of the links {', '.join(LINKS)}, or else: upgrade OLD_PROGRAM")


if __name__ == "__main__":
    main(os.path.abspath(sys.argv[1]), sys.argv[2:])
