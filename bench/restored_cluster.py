"""The section of bench/backup that times the return of a whole cluster after a disaster."""

import argparse
import time
from collections import defaultdict
from pathlib import Path

from local_cluster import LocalCluster
from orders import evict, files_in
from scale_out import report
from standby import BATCH_EVENTS, SETTINGS, Region, await_success
from stores import HOST, run

NODES = 3
PARTITIONS = 32


def link_copy(source: Path, destination: Path) -> None:
    """Copies a directory whose files are replaced rather than changed."""
    run("cp", "-al", source, destination)
    (destination / "LOCK").unlink(missing_ok=True)


def append_to_every_partition(cluster: LocalCluster) -> bool:
    return bool(cluster.call(0, *(["EAPPEND", f"first-{number}", "Appended"] for number in range(10 * PARTITIONS))))


def recover(region: Region) -> dict[str, float]:
    """Returns the seconds from the start of the promotion to each milestone."""
    source = region.source
    with LocalCluster(source.launcher, source.port + 1, source.directory, **SETTINGS) as cluster:
        target = cluster.directory / "target"
        link_copy(Path(region.target), target)
        for index in range(NODES):
            link_copy(region.standby, cluster.directory / f"node{index}")
        evict(files_in(source.directory))
        started = time.monotonic()
        region.tool("restore", target, "--dir", cluster.directory / "node0")
        seconds = {"promoted": time.monotonic() - started}
        cluster.launch(range(NODES), NODES)
        await_success(lambda: append_to_every_partition(cluster))
        seconds["appends with two copies"] = time.monotonic() - started
        region.tool("backup", target, "--address", f"{HOST}:{cluster.port}", "--take-over", "--yes")
        seconds["first recovery point"] = time.monotonic() - started
        return seconds


def compare(region: Region, options: argparse.Namespace) -> None:
    region.add_deltas(50)
    region.prepare()
    print(
        f"{region.batches * BATCH_EVENTS:,} events, base {region.stored_megabytes():,.0f} MB,",
        f"open segments {region.open_megabytes():,.0f} MB",
    )
    region.source.kill(0)
    figures: dict[str, list[float]] = defaultdict(list)
    for _ in range(options.rounds):
        for milestone, seconds in recover(region).items():
            figures[f"  seconds until {milestone}"].append(seconds)
    for name, each in figures.items():
        report(name, each)
    region.source.start([0], 1)


def measure(options: argparse.Namespace) -> None:
    with LocalCluster(options.launcher, options.port, options.target_parent, **SETTINGS) as source:
        region = Region(source, str(source.directory / "target"))
        source.start([0], 1)
        for _ in region.grow(options.standby_events):
            compare(region, options)
