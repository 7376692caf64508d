#!/usr/bin/env python3
"""Measures a polling consumer group before, during and after an outage of some streams.

One worker parses each JSON page, and has a handler that takes no time. The rounds alternate.
"""

import argparse
import json
import re
import statistics
import time
from contextlib import ExitStack
from pathlib import Path

from feed import PAYLOAD, Connection
from local_cluster import LocalCluster, checked

PORT = 9700
PAGE_EVENTS = 100
HEALTHY_EVENTS = 100_000
FAILING_STREAMS = 10_000
DELAYED_STREAMS = 100_000


class Worker:
    """The only member of a group, which rejects the events named Bad during an outage."""

    def __init__(self, cluster: LocalCluster, group: str, prefix: str, count: int) -> None:
        self.connection = Connection(cluster.port)
        self.command = ["EFEED", "GROUP", group, "w", "STREAMPREFIX", prefix, "COUNT", count, "FORMAT", "JSON"]
        self.token = ""
        self.rejections: list[object] = []
        self.delay: int | None = None
        self.handled = self.rejected = 0

    def poll(self) -> None:
        self.connection.send([*self.command, "BLOCK", 100, "ACK", self.token, *self.rejections])
        reply = self.connection.receive()
        page = json.loads(reply[reply.index(b"{") : reply.rindex(b"}") + 1])
        self.token, self.rejections = page["token"], []
        for event in page["events"]:
            if event["event_name"] == "Bad" and self.delay is not None:
                position = event["partition_id"], event["partition_sequence"]
                self.rejections += ["REJECT", *position, "ConnectionError()", "DELAY", self.delay]
                self.rejected += 1
            else:
                self.handled += 1

    def reject(self, events: int, delay: int) -> None:
        self.delay, goal = delay, self.rejected + events
        while self.rejected < goal:
            self.poll()
        self.poll()

    def rate(self, events: int) -> float:
        """Handles events, and returns the events per second."""
        start, goal = time.perf_counter(), self.handled + events
        while self.handled < goal:
            self.poll()
        seconds = time.perf_counter() - start
        self.poll()
        return events / seconds


def append(cluster: LocalCluster, prefix: str, name: str, streams: int) -> None:
    connection = Connection(cluster.port)
    for first in range(0, streams, 1000):
        connection.send(*(["EAPPEND", f"{prefix}{i:036}", name, PAYLOAD] for i in range(first, first + 1000)))
        checked(connection)


def retained_bytes(cluster: LocalCluster, group: str, first: int = 0) -> int:
    """Returns the payload bytes that a group's stream has from a version on."""
    total = 0
    while True:
        page = cluster.call(0, ["ESCAN", f"$group-{group}", first, "+", "COUNT", 1000])
        total += sum(int(length) for length in re.findall(r"payload\r\n\$(\d+)", page))
        versions = re.findall(r"stream_version\r\n:(\d+)", page)
        if not versions:
            return total
        first = int(versions[-1]) + 1


def report(rates: dict[str, list[float]]) -> None:
    """Prints the medians of the rates and of their ratios to the first row, without the warm-up round."""
    base = next(iter(rates.values()))[1:]
    for name, values in rates.items():
        ratios = sorted(value / normal for value, normal in zip(values[1:], base, strict=True))
        spread = f"{statistics.median(ratios):.2f} ({ratios[0]:.2f} to {ratios[-1]:.2f})"
        print(f"{name:40} {statistics.median(values[1:]):9,.0f} events/s  {spread}", flush=True)


def measure_healthy(cluster: LocalCluster, count: int, rounds: int) -> None:
    workers = {"no failures": Worker(cluster, "plain", "a-", count)}
    workers["beside failing streams"] = failing = Worker(cluster, "failing", "a-", count)
    append(cluster, "a-bad-", "Bad", FAILING_STREAMS)
    workers["no failures"].rate(FAILING_STREAMS)
    failing.reject(FAILING_STREAMS, delay=5000)
    for _ in range(rounds + 1):
        append(cluster, "a-good-", "Good", HEALTHY_EVENTS)
    rates: dict[str, list[float]] = {name: [] for name in workers}
    for _ in range(rounds):
        for name, worker in workers.items():
            rates[name].append(worker.rate(HEALTHY_EVENTS))
    report(rates)


def measure_recovery(cluster: LocalCluster, count: int, rounds: int) -> None:
    append(cluster, "b-", "Bad", DELAYED_STREAMS)
    rates: dict[str, list[float]] = {"no failures": [], "after the outage": []}
    for i in range(rounds):
        worker = Worker(cluster, f"delayed{i}", "b-", count)
        # Retries during the outage count too, so a few streams may remain new.
        worker.reject(DELAYED_STREAMS, delay=1000)
        time.sleep(1)
        rates["no failures"].append(Worker(cluster, f"normal{i}", "b-", count).rate(DELAYED_STREAMS))
        worker.delay = None
        rates["after the outage"].append(worker.rate(DELAYED_STREAMS))
    report(rates)


def measure_storage(cluster: LocalCluster, count: int, minutes: int) -> None:
    append(cluster, "c-", "Bad", FAILING_STREAMS)
    worker = Worker(cluster, "stored", "c-", count)
    worker.reject(2 * FAILING_STREAMS, delay=5000)
    print(f"{retained_bytes(cluster, 'stored') / worker.rejected:.0f} bytes of state per rejection", flush=True)
    start = time.monotonic()
    for minute in range(1, minutes + 1):
        while time.monotonic() < start + 60 * minute:
            worker.poll()
        disk = sum(file.stat().st_blocks * 512 for file in (cluster.directory / "node0").rglob("*") if file.exists())
        retained = retained_bytes(cluster, "stored")
        print(f"minute {minute}: {worker.rejected:,} rejections, {retained:,} B kept, {disk:,} B of files", flush=True)


def compare(clusters: dict[str, LocalCluster], count: int, rounds: int) -> None:
    rates: dict[str, list[float]] = {name: [] for name in clusters}
    for cluster in clusters.values():
        append(cluster, "d-", "Good", HEALTHY_EVENTS)
    for i in range(rounds):
        for name, cluster in clusters.items():
            rates[name].append(Worker(cluster, f"compared{i}", "d-", count).rate(HEALTHY_EVENTS))
    report(rates)


def start_cluster(stack: ExitStack, launcher: Path, port: int, nodes: int, parent: Path | None = None) -> LocalCluster:
    cluster = stack.enter_context(LocalCluster(launcher, port, parent, heap="768m"))
    cluster.start(range(nodes), nodes)
    if nodes > 1:
        cluster.settle()
    return cluster


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("section", choices=["healthy", "recovery", "storage", "compare"])
    parser.add_argument("--nodes", type=int, default=1)
    parser.add_argument("--count", type=int, default=PAGE_EVENTS, help="events per page")
    parser.add_argument("--rounds", type=int, default=6, help="including the warm-up; minutes for storage")
    parser.add_argument("--other", type=Path, help="the bin/sierradb of the release to compare with")
    options = parser.parse_args()
    launchers = {"other release": options.other.resolve()} if options.other else {}
    launchers["this build"] = Path(__file__).resolve().parent.parent / "bin/sierradb"
    with ExitStack() as stack:
        clusters = {}
        for i, (name, launcher) in enumerate(launchers.items()):
            clusters[name] = cluster = start_cluster(stack, launcher, PORT + 50 * i, options.nodes)
        if options.section == "compare":
            compare(clusters, options.count, options.rounds)
        else:
            sections = {"healthy": measure_healthy, "recovery": measure_recovery, "storage": measure_storage}
            sections[options.section](cluster, options.count, options.rounds)


if __name__ == "__main__":
    main()
