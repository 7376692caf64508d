"""The section of bench/run that restores a backup, fills a cluster from the restored node, and replaces a disk."""

import argparse
import shutil
import statistics
import time
from collections import defaultdict
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from pathlib import Path

from feed import Connection
from local_cluster import LocalCluster, checked, wait_until
from orders import evict, files_in
from stores import HOST, PostgreSql, Sierra, run
from turns import print_table, settle, summarize

EVENTS_PER_STREAM = 20
QUIET_SECONDS = 10
MAX_COPY_SECONDS = 3_600


def seconds_of(action: Callable[[], object]) -> float:
    started = time.monotonic()
    action()
    return time.monotonic() - started


def append_p99_millis(port: int, action: Callable[[], object]) -> float:
    """Appends about 100 times a second while the action runs."""
    connection = Connection(port)
    millis: list[float] = []
    with closing(connection.socket), ThreadPoolExecutor(1) as thread:
        running = thread.submit(action)
        while not running.done():
            started = time.monotonic()
            connection.send(["EAPPEND", f"live-{len(millis) % 1_000}", "Ticked"])
            checked(connection)
            millis.append(1_000 * (time.monotonic() - started))
            time.sleep(0.01)
        running.result()
    return statistics.quantiles(millis, n=100, method="inclusive")[-1]


def start_and_fill(cluster: LocalCluster, indexes: list[int]) -> None:
    """Starts nodes, and waits until each partition has three replicas."""
    cluster.start(indexes, 3)
    goal = {
        "cluster_state": "ok",
        "cluster_size": "3",
        "cluster_partitions_to_move": "0",
        "cluster_partitions_with_few_copies": "0",
    }
    wait_until(
        "all replicas are complete",
        lambda: all(goal.items() <= cluster.info(index).items() for index in range(3)),
        MAX_COPY_SECONDS,
    )


def restore(cluster: LocalCluster, backup: Path) -> dict[str, float]:
    restored = cluster.directory / "node0"
    copy = cluster.directory / "copy"
    evict(files_in(backup))
    restoring = seconds_of(lambda: run(cluster.launcher, "restore", backup, "--dir", restored, timeout=None))
    evict(files_in(restored))
    copying = seconds_of(lambda: run("sh", "-c", 'cp -r "$0" "$1" && sync', restored, copy, timeout=None))
    megabytes = int(run("du", "-sm", copy).split()[0])
    shutil.rmtree(copy)
    return {"Store, MB": megabytes, "`restore`, ms": 1_000 * restoring, "`cp` and `sync`, ms": 1_000 * copying}


def replace_disk(cluster: LocalCluster) -> dict[str, float]:
    for index in range(3):
        cluster.kill(index)
    evict(files_in(cluster.directory))
    start_and_fill(cluster, [0, 1, 2])
    append_p99_millis(cluster.port, lambda: time.sleep(QUIET_SECONDS))  # warms up
    before = append_p99_millis(cluster.port, lambda: time.sleep(QUIET_SECONDS))

    cluster.kill(2)
    shutil.rmtree(cluster.directory / "node2")
    time.sleep(3)  # the other nodes elect new leaders
    started = time.monotonic()
    during = append_p99_millis(cluster.port, lambda: start_and_fill(cluster, [2]))
    return {
        "Replace one of three disks, ms": 1_000 * (time.monotonic() - started),
        "p99 of appends before, ms": before,
        "p99 of appends meanwhile, ms": during,
    }


def copy_postgres(postgres: PostgreSql) -> float:
    replica = postgres.directory / "replica"
    evict(files_in(postgres.directory))
    seconds = seconds_of(lambda: run("pg_basebackup", "-d", postgres.address, "-c", "fast", "-D", replica))
    shutil.rmtree(replica)
    return seconds


def recover(work: Path, launcher: Path, options: argparse.Namespace) -> dict[str, float]:
    with LocalCluster(launcher, options.port, work, heap="768m") as cluster:
        figures = restore(cluster, work / "backup")
        figures["Fill two empty nodes, ms"] = 1_000 * seconds_of(lambda: start_and_fill(cluster, [0, 1, 2]))
        settle(Sierra.background_delay_seconds, options)
        return figures | replace_disk(cluster)


def measure(work: Path, cleanup: ExitStack, options: argparse.Namespace) -> None:
    streams = max(1, options.history // EVENTS_PER_STREAM)
    oldest = options.baseline or options.launcher
    with ExitStack() as running:
        Sierra(work / "source", options.port, running, oldest).fill(streams, EVENTS_PER_STREAM)
        run(oldest, "backup", work / "backup", f"--address={HOST}:{options.port}", timeout=None)
    shutil.rmtree(work / "source")
    postgres = PostgreSql(work / "postgres", options.port + 45, cleanup)
    postgres.fill(streams, EVENTS_PER_STREAM)

    figures: dict[Path, dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))
    for launcher in [*filter(None, (options.launcher, options.baseline))] * options.rounds:
        for row, figure in recover(work, launcher, options).items():
            figures[launcher][row].append(figure)
        figures[launcher]["`pg_basebackup`, ms"].append(1_000 * copy_postgres(postgres))
    columns = [
        (run(launcher, "--version").splitlines()[0], {row: summarize(each) for row, each in rows.items()})
        for launcher, rows in figures.items()
    ]
    print_table("Recovery", columns)


SECTIONS = {"recovery": measure}
