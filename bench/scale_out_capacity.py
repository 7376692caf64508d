"""The sections of bench/scale-out that measure remote reads, copying and disk use."""

import argparse
import re
import time
from collections.abc import Callable
from pathlib import Path

from local_cluster import LocalCluster, wait_until
from stores import extract, run

EVENTS = 50_000
BUCKETS = 4


def fill(cluster: LocalCluster, events: int) -> None:
    for first in range(0, events, 500):
        cluster.call(0, *(["EAPPEND", f"order-{n % 20_000}", "Changed", "x" * 150] for n in range(first, first + 500)))


def packets_to_peers(cluster: LocalCluster) -> int:
    sockets = [line for line in run("ss", "-tinpOH").splitlines() if f"pid={cluster.nodes[0].pid}," in line]
    peers = "\n".join(line for line in sockets if f":{cluster.port} " not in line)
    return sum(map(int, re.findall(r"data_segs_out:(\d+)", peers)))


def feed_requests(options: argparse.Namespace) -> None:
    """Counts the packets of a node that lacks 128 partitions, less the idle rate. Each page has a new connection."""
    with LocalCluster(options.launcher, options.port, partition_count=256, replication_factor=1) as cluster:
        cluster.start(range(2), 2)
        cluster.settle()
        pages, token = 20, ""
        fill(cluster, 1000 * pages)
        before = packets_to_peers(cluster)
        time.sleep(5)
        idle_rate = (packets_to_peers(cluster) - before) / 5
        before, started = packets_to_peers(cluster), time.monotonic()
        for _ in range(pages):
            token = extract(r"token\r\n\$\d+\r\n(\S+)", cluster.call(0, ["EFEED", "AFTER", token, "COUNT", 1000]))
        packets = packets_to_peers(cluster) - before - idle_rate * (time.monotonic() - started)
        print(f"requests to one peer for a feed page: {packets / pages:.1f}", flush=True)


def bytes_read(cluster: LocalCluster, node: int) -> int:
    return int(Path(f"/proc/{cluster.nodes[node].pid}/io").read_text().split()[1])


def report_reads(cluster: LocalCluster, name: str, new_nodes: list[int], stored: int) -> None:
    """Counts the system calls of the nodes that were already running, including reads from the page cache."""
    before = {node: bytes_read(cluster, node) for node in cluster.nodes}
    cluster.start(new_nodes, 3)
    cluster.settle()
    factor = sum(bytes_read(cluster, node) - before[node] for node in before) / stored / len(new_nodes)
    print(f"bytes read for each new node, {name}: {factor:.2f} times the store of {stored / 1e6:.0f} MB", flush=True)


def copying(options: argparse.Namespace) -> None:
    for events in (EVENTS, 10 * EVENTS):
        settings = {"segment_size_bytes": "512KB", "bucket_count": 1, "threads_write": 1, "scrub_bytes_per_second": 0}
        with LocalCluster(options.launcher, options.port, **settings) as cluster:
            cluster.start([0], 1)
            fill(cluster, events)
            cluster.kill(0)
            stored = sum(file.stat().st_size for file in cluster.directory.glob("node0/**/data.evts"))
            cluster.start([0], 3)
            report_reads(cluster, "one node to three", [1, 2], stored)
            cluster.kill(2)
            (cluster.directory / "node2").rename(cluster.directory / "replaced")
            report_reads(cluster, "replaced disk", [2], stored)


def disk_bytes(cluster: LocalCluster, node: int) -> int:
    return int(run("du", "-sB1", cluster.directory / f"node{node}").split()[0])


def disk_use(options: argparse.Namespace) -> None:
    with LocalCluster(options.launcher, options.port, segment_size_bytes="1MB", bucket_count=BUCKETS) as cluster:
        cluster.start(range(3), 3)
        cluster.settle()
        fill(cluster, 4 * EVENTS)
        cluster.start(range(3, 6), 6)
        before = [disk_bytes(cluster, node) for node in range(3)]
        run(options.launcher, "cluster", "resize", 6, "--address", f"127.0.0.1:{cluster.port}")
        cluster.settle()
        info = cluster.info(0)
        voters = [extract(r"voters=([\d+]+)", value) for value in info.values() if "voters=" in value]
        removals = {(node, p % BUCKETS) for node in range(3) for p, held in enumerate(voters) if str(node) not in held}
        wait_until("the old nodes delete the moved partitions", lambda: all(
            f"bucket {bucket}: removed partitions" in (cluster.directory / f"node{node}.log").read_text()
            for node, bucket in removals
        ) and not list(cluster.directory.glob("*/buckets/*/*.obsolete")))
        shares = (f"{disk_bytes(cluster, node) / before[node]:.0%}" for node in range(3))
        print("disk use of the old nodes after growing from three to six:", *shares, flush=True)


SECTIONS: dict[str, Callable[[argparse.Namespace], None]] = {
    "feed-requests": feed_requests,
    "copying": copying,
    "disk-use": disk_use,
}
