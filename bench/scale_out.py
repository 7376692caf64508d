"""Measures what more nodes and partitions cost. All nodes share this machine, which must run Linux."""

import argparse
import statistics
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

import scale_out_capacity
import scale_out_cost
from current_reads import current_reads
from local_cluster import LocalCluster, wait_until
from stores import PAYLOAD, ROOT, extract, run

PARTITIONS = 1024


def report(name: str, figures: list[float]) -> None:
    print(f"{name}: median {statistics.median(figures):,.2f} of", *(f"{each:,.2f}" for each in figures), flush=True)


def append(stream: str) -> list[object]:
    return ["EAPPEND", stream, "Changed", "PAYLOAD", PAYLOAD]


def settled(launcher: Path, port: int, nodes: int, partitions: int, cleanup: ExitStack) -> LocalCluster:
    cluster = cleanup.enter_context(LocalCluster(launcher, port, partition_count=partitions))
    cluster.start(range(nodes), nodes)
    cluster.settle()
    return cluster


def seconds_to_form(options: argparse.Namespace) -> float:
    with LocalCluster(options.launcher, options.port, partition_count=PARTITIONS) as cluster:
        cluster.start(range(options.nodes), options.nodes)
        listening = time.monotonic()
        # The leader answers EPSEQ, and only once the partition accepts appends.
        wait_until("all partitions serve", lambda: all(
            cluster.call(0, *(["EPSEQ", first + each] for each in range(64))) for first in range(0, PARTITIONS, 64)
        ))
        return time.monotonic() - listening


def formation(options: argparse.Namespace) -> None:
    seconds = [seconds_to_form(options) for _ in range(options.starts)]
    report(f"seconds from listening to serving, {options.nodes} nodes", seconds)


def idle(options: argparse.Namespace) -> None:
    """Measures both clusters during the same minute, which includes one heartbeat of each dormant partition."""
    with ExitStack() as cleanup:
        clusters = {
            partitions: settled(options.launcher, options.port + 200 * number, 3, partitions, cleanup)
            for number, partitions in enumerate((32, PARTITIONS))
        }
        time.sleep(70)  # lets the partitions become dormant
        before = {partitions: cluster.cpu_seconds() for partitions, cluster in clusters.items()}
        time.sleep(60)
        for partitions, cluster in clusters.items():
            share = (cluster.cpu_seconds() - before[partitions]) / 60 / 3
            report(f"idle node, percent of a core, {partitions} partitions", [100 * share])


def throughput(cluster: LocalCluster) -> float:
    flags = f"-p {cluster.port} -c 50 -P 16 -n 100000 -r 10000 --csv".split()
    return float(extract(r'","([\d.]+)"', run("redis-benchmark", *flags, *append("order-__rand_int__"))))


def failover_seconds(cluster: LocalCluster) -> float:
    """Kills a node of an idle cluster, and waits for an append to each of 200 streams."""
    cluster.settle()
    time.sleep(8)
    started = time.monotonic()
    cluster.kill(2)
    cluster.call(0, *(append(f"order-{number}") for number in range(200)))
    seconds = time.monotonic() - started
    cluster.start([2], 3)
    return seconds


def three_nodes(options: argparse.Namespace) -> None:
    with ExitStack() as cleanup:
        launchers = [options.launcher, *([options.baseline] if options.baseline else [])]
        clusters = [settled(each, options.port + 200 * n, 3, 32, cleanup) for n, each in enumerate(launchers)]
        for name, measure, warm_up in (("appends per second", throughput, 4), ("failover in s", failover_seconds, 0)):
            rounds = [[measure(cluster) for cluster in clusters] for _ in range(warm_up + options.rounds)]
            for number, launcher in enumerate(launchers):
                report(f"{name}, {launcher}", [figures[number] for figures in rounds[warm_up:]])


SECTIONS: dict[str, Callable[[argparse.Namespace], None]] = {
    "formation": formation,
    "idle": idle,
    "three-nodes": three_nodes,
    "current-reads": current_reads,
    **scale_out_cost.SECTIONS,
    **scale_out_capacity.SECTIONS,
}


def absolute(path: str) -> Path:
    return Path(path).resolve()


def main() -> None:
    parser = argparse.ArgumentParser(prog="bench/scale-out", description=__doc__)
    add = parser.add_argument
    add("--sections", nargs="+", choices=SECTIONS, default=list(SECTIONS), help="the sections to run")
    add("--launcher", type=absolute, default=ROOT / "bin/sierradb", help="the build to measure")
    add("--baseline", type=absolute, help="a release to compare with in three-nodes and small-stores")
    add("--port", type=int, default=23_100, help="the first of 800 ports")
    add("--nodes", type=int, default=9, help="size of the cluster in formation, at most 20")
    add("--starts", type=int, default=10, help="clusters to form")
    add("--rounds", type=int, default=3, help="alternating rounds of each comparison")
    options = parser.parse_args()
    run(options.launcher, "--version")  # builds a checkout once, before the nodes start
    for section in options.sections:
        SECTIONS[section](options)


if __name__ == "__main__":
    main()
