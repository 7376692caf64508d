"""The sections of bench/scale-out that compare what the same operation costs in clusters of different sizes."""

import argparse
import json
import statistics
import time
import uuid
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass
from functools import cache, partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import decisions
from closed_loop import encode, send_requests
from feed import Connection
from local_cluster import PORTS_PER_CLUSTER, LocalCluster, checked
from stores import HOST, run

STREAM_NAMESPACE = uuid.UUID("219bd637-e279-53e9-9e2b-eabe5d9120cc")
STREAMS_PER_NODE = 4000
PAYLOAD = json.dumps({"note": "x" * 120})
FOLLOWED_EVENTS = 1000
SECONDS = 5


@dataclass(frozen=True)
class Size:
    """Clusters that run at the same time, and share the load."""

    clusters: int
    nodes: int
    partitions: int

    def __str__(self) -> str:
        return f"{self.clusters} x {self.nodes} nodes x {self.partitions} partitions"


type Clusters = Sequence[LocalCluster]

# Runs operations on all clusters at once, and returns their number.
type Workload = Callable[[Clusters], float]


@contextmanager
def running(options: argparse.Namespace, sizes: Sequence[tuple[Path, Size]]) -> Iterator[list[Clusters]]:
    """Starts the clusters with only the first JIT compiler, because so many optimizing compilers would never finish."""
    with ExitStack() as cleanup:
        ports = iter(range(options.port, 65_536, PORTS_PER_CLUSTER))

        def start(launcher: Path, size: Size) -> LocalCluster:
            settings = {"partition_count": size.partitions, "heap": "768m", "java_opts": "-XX:TieredStopAtLevel=1"}
            cluster = cleanup.enter_context(LocalCluster(launcher, next(ports), **settings))
            cluster.start(range(size.nodes), size.nodes)
            return cluster

        groups = [[start(launcher, size) for _ in range(size.clusters)] for launcher, size in sizes]
        for clusters in groups:
            for cluster in clusters:
                cluster.settle()
        yield [*groups]


@cache
def partition_hash(stream: str) -> int:
    return uuid.uuid5(STREAM_NAMESPACE, stream).int >> 46 & 0xFFFF


def streams_by_node(cluster: LocalCluster, is_routed: bool) -> dict[int, list[str]]:
    streams = [f"order-{number:012}" for number in range(STREAMS_PER_NODE * len(cluster.nodes))]
    if not is_routed:
        return dict.fromkeys(cluster.nodes, streams)
    leaders = cluster.leaders()
    return {
        node: [stream for stream in streams if leaders[partition_hash(stream) % len(leaders)] == node]
        for node in cluster.nodes
    }


def requests(
    command: str, arguments: Sequence[str], count: int, pipeline: int, clusters: Clusters, is_routed: bool = True
) -> float:
    """Sends each node the same number of requests, from a process of its own."""
    marker = b"has_more" if command == "ESCAN" else b"timestamp"
    by_port = {
        cluster.port + node: [encode(command, stream, *arguments) for stream in streams]
        for cluster in clusters
        for node, streams in streams_by_node(cluster, is_routed).items()
    }
    with ProcessPoolExecutor(len(by_port)) as processes:
        sent = [processes.submit(send_requests, *target, count, pipeline, marker) for target in by_port.items()]
    for each in sent:
        each.result()
    return count * len(by_port)


single_appends = partial(requests, "EAPPEND", ("Changed", "PAYLOAD", PAYLOAD), 4000, 1)
pipelined_appends = partial(requests, "EAPPEND", ("Changed", "PAYLOAD", PAYLOAD), 25_600, 16)
loads = partial(requests, "ESCAN", ("-", "+"), 6000, 1)
ROUTED = {"pipelined append": pipelined_appends, "single append": single_appends, "load": loads}


def feed_page(connection: Connection, token: str, *options: object) -> Any:
    connection.send(["EFEED", "AFTER", token, "COUNT", 1000, "FORMAT", "JSON", *options])
    return json.loads(checked(connection).split("\r\n")[1])


def replayed_events(clusters: Clusters) -> float:
    (cluster,) = clusters
    consumer = Connection(cluster.port)
    page: Any = {"token": "", "caught_up": False}
    events, deadline = 0, time.monotonic() + SECONDS
    with closing(consumer.socket):
        while not page["caught_up"] and time.monotonic() < deadline:
            page = feed_page(consumer, page["token"])
            events += len(page["events"])
    return events


def followed_events(clusters: Clusters) -> float:
    """One consumer waits for each append, which another node receives."""
    (cluster,) = clusters
    consumer, writer = Connection(cluster.port), Connection(cluster.port + len(cluster.nodes) - 1)
    with closing(consumer.socket), closing(writer.socket):
        page = feed_page(consumer, "", "FROM", "LATEST")
        for number in range(FOLLOWED_EVENTS):
            writer.send(["EAPPEND", f"live-{number}", "Changed", PAYLOAD])
            checked(writer)
            while not (page := feed_page(consumer, page["token"], "BLOCK", 5000))["events"]:
                pass
    return FOLLOWED_EVENTS


def client_decisions(program: Sequence[object], clusters: Clusters) -> float:
    """Runs one application process for each node. A process is given only one address, and finds the leaders."""
    urls = [f"redis://{HOST}:{cluster.port}" for cluster in clusters for _ in cluster.nodes]
    with ThreadPoolExecutor(len(urls)) as threads:
        rates = list(threads.map(lambda url: float(run(*program, url, "client", 3 * SECONDS)), urls))
    return sum(rates) * 3 * SECONDS


def counters(clusters: Clusters) -> dict[str, float]:
    return {"syncs": sum(each.syncs() for each in clusters), "frames": sum(each.frames() for each in clusters)}


def cost(workload: Workload, clusters: Clusters) -> dict[str, float]:
    counted = counters(clusters)  # outside the measured time, because the metrics take CPU time
    cpu_before = sum(cluster.cpu_seconds() for cluster in clusters)
    operations = workload(clusters)
    totals = {"CPU microseconds": 1e6 * (sum(cluster.cpu_seconds() for cluster in clusters) - cpu_before)}
    totals |= {name: count - counted[name] for name, count in counters(clusters).items()}
    return {name: total / operations for name, total in totals.items()}


def compare(pair: Sequence[Clusters], workloads: Mapping[str, Workload], rounds: int) -> None:
    """Prints the medians of both sides, and of their ratios in each round. An additional first round warms up."""
    for name, workload in workloads.items():
        costs = [[cost(workload, clusters) for clusters in pair] for _ in range(1 + rounds)][1:]
        for figure in costs[0][0]:
            first, second = ([each[side][figure] for each in costs] for side in (0, 1))
            line = f"  {name}, {figure}: {statistics.median(first):.3f} against {statistics.median(second):.3f}"
            if all(second):
                ratios = sorted(a / b for a, b in zip(first, second, strict=True))
                line += f", ratio {statistics.median(ratios):.2f} ({ratios[0]:.2f} to {ratios[-1]:.2f})"
            print(line, flush=True)


def compare_sizes(options: argparse.Namespace, first: Size, second: Size, workloads: Mapping[str, Workload]) -> None:
    print(f"{first} against {second}", flush=True)
    with running(options, [(options.launcher, first), (options.launcher, second)]) as pair:
        compare(pair, workloads, options.rounds)


NINE_NODES = Size(clusters=1, nodes=9, partitions=1008)
THREE_CLUSTERS = Size(clusters=3, nodes=3, partitions=336)
EVERYTHING: dict[str, Workload] = {**ROUTED, "replayed event": replayed_events, "followed event": followed_events}


def nine_nodes(options: argparse.Namespace) -> None:
    compare_sizes(options, NINE_NODES, THREE_CLUSTERS, ROUTED)


def any_node(options: argparse.Namespace) -> None:
    workloads = {name: partial(workload, is_routed=False) for name, workload in ROUTED.items()}
    compare_sizes(options, Size(1, 9, 1024), Size(1, 3, 1024), EVERYTHING | workloads)


def partitions(options: argparse.Namespace) -> None:
    compare_sizes(options, Size(1, 3, 1024), Size(1, 3, 32), EVERYTHING)


def fill_carts(cluster: LocalCluster) -> None:
    for first in range(0, decisions.STREAMS, 500):
        cluster.call(0, *(["EAPPEND", f"cart-{first + n}", "Added", decisions.PAYLOAD] for n in range(500)))


def clients(options: argparse.Namespace) -> None:
    print(f"{NINE_NODES} against {THREE_CLUSTERS}", flush=True)
    sizes = [(options.launcher, NINE_NODES), (options.launcher, THREE_CLUSTERS)]
    with TemporaryDirectory() as work, running(options, sizes) as pair:
        for cluster in (*pair[0], *pair[1]):
            fill_carts(cluster)
        workloads = {
            "decision in Go": partial(client_decisions, decisions.build_go(Path(work, "decide"))),
            "decision in Python": partial(client_decisions, decisions.PYTHON),
        }
        compare(pair, workloads, options.rounds)


def small_stores(options: argparse.Namespace) -> None:
    """Compares the default sizes with the build in --baseline."""
    if options.baseline:
        for size in (Size(1, 1, 32), Size(1, 3, 32)):
            print(f"{size}: {options.launcher} against {options.baseline}", flush=True)
            with running(options, [(options.launcher, size), (options.baseline, size)]) as pair:
                compare(pair, EVERYTHING, options.rounds)


SECTIONS: dict[str, Callable[[argparse.Namespace], None]] = {
    "nine-nodes": nine_nodes,
    "any-node": any_node,
    "partitions": partitions,
    "clients": clients,
    "small-stores": small_stores,
}
