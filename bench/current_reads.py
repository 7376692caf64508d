"""The cost of current reads, for bench/scale-out: loads of a stream on three nodes, with and without READONLY."""

import argparse
import statistics
from array import array
from collections.abc import Mapping
from functools import partial

from local_cluster import LocalCluster, wait_until
from stores import EVENT_PAYLOAD, ROOT, STREAMS, run
from turns import print_table, summarize, warm_up

NODES = 3
EVENTS = 20
TURN_SECONDS = 2
LOAD = "ESCAN $1 0 + FIELDS 3 stream_version event_name payload"

# The clients of each row, and the loads that each client sends at once.
ROWS = {"50 clients, pipelines of 16": (50, 16), "50 clients": (50, 1), "1 client": (1, 1)}

# The options of aggregate-client for each column.
MODES = {"Current": (), "`READONLY`": ("-c", "READONLY")}


class Streams:
    """Streams of equal length in a cluster. The clients are spread over all nodes."""

    name = "three nodes"
    background_delay_seconds = 0

    def __init__(self, cluster: LocalCluster) -> None:
        self.ports = ",".join(str(cluster.port + index) for index in cluster.nodes)
        self.generator = cluster.directory / "aggregate-client"
        self.versions = cluster.directory / "versions"
        self.versions.write_bytes(array("i", [EVENTS] * STREAMS).tobytes())
        run("cc", "-O2", "-o", self.generator, ROOT / "bench/aggregate-client.c")
        self.generate(8, EVENTS, "", f"EAPPEND $1 Changed PAYLOAD {EVENT_PAYLOAD}", "-p", 64, "-f", STREAMS)

    def generate(self, clients: int, events: int, load: str, append: str, *flags: object) -> float:
        arguments = ("resp", self.ports, clients, TURN_SECONDS, self.versions, events, len(EVENT_PAYLOAD))
        return float(run(self.generator, *flags, *arguments, load, append).split()[0])

    def loads(self, row: str) -> Mapping[str, float]:
        """Returns the loads per second in each mode, measured one after the other."""
        clients, pipeline = ROWS[row]
        return {mode: self.generate(clients, EVENTS, LOAD, "", "-p", pipeline, *MODES[mode]) for mode in MODES}

    def round_trip_micros(self) -> float:
        """Returns the time of a PING, which crosses the same network as a message between nodes."""
        return 1e6 / self.generate(1, 0, "PING", "")


def ratio(rounds: list[Mapping[str, float]]) -> str:
    ratios = [rates["Current"] / rates["`READONLY`"] for rates in rounds]
    return f"{statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"


def current_reads(options: argparse.Namespace) -> None:
    with LocalCluster(options.launcher, options.port, heap="1g") as cluster:
        cluster.start(range(NODES), NODES)
        cluster.settle()
        streams = Streams(cluster)
        wait_until("all replicas have the events", lambda: streams.loads("50 clients"))
        warm_up(streams, [partial(Streams.loads, row=row) for row in ROWS], awaits_jit=True)
        rates: dict[str, list[Mapping[str, float]]] = {row: [] for row in ROWS}
        round_trips = []
        for _ in range(options.rounds):
            for row, rounds in rates.items():
                rounds.append(streams.loads(row))
            round_trips.append(streams.round_trip_micros())

    columns = [(mode, {row: summarize([each[mode] for each in rates[row]]) for row in ROWS}) for mode in MODES]
    print_table("Streams loaded/s, three nodes", [*columns, ("Ratio", {row: ratio(rates[row]) for row in ROWS})])
    times = {f"Load, {mode}": summarize([1e6 / each[mode] for each in rates["1 client"]]) for mode in MODES}
    print_table("One client", [("Microseconds", times | {"Round trip of `PING`": summarize(round_trips)})])
