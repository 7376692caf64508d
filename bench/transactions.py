"""The sections of bench/run that use the load generator in bench/load. Every append has an expected version."""

import argparse
import math
import time
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from stores import Sierra, Store, Tephra, run
from turns import compare, settle

EVENTS_PER_STREAM = 10
EVENTS_PER_FILL = 5_000 * EVENTS_PER_STREAM

# The load generator's STORE argument for each kind of event id. The chart shows the first column.
ID_KINDS = {"with time-ordered ids": "sierra-v7", "with random ids": "sierra-v4", "without ids": "sierra"}


@dataclass(eq=False)
class Column:
    """A server, and the STORE argument with which the load generator drives the server."""

    name: str
    store: Store
    driver: str
    background_delay_seconds: int = 0

    def rate(self, work: str, clients: int, size: int, seconds: float = 0) -> float:
        run_name = f"{time.monotonic_ns() // 1_000_000:x}"
        return float(run("load", self.driver, self.store.port, work, clients, seconds, size, run_name).split()[0])


def compare_appends(title: str, columns: Sequence[Column], options: argparse.Namespace) -> None:
    def appends(column: Column) -> Mapping[str, float]:
        return {
            "1 event, 64 clients": column.rate("append", 64, 1, options.seconds),
            "10 events, 16 clients": column.rate("append", 16, 10, options.seconds),
            "512 events, 4 clients": column.rate("append", 4, 512, options.seconds),
        }

    for column in columns:
        column.background_delay_seconds = column.store.background_delay_seconds
    compare(title, columns, [appends], options)


def measure_reads(work: Path, cleanup: ExitStack, options: argparse.Namespace) -> None:
    fills = math.ceil(options.events / EVENTS_PER_FILL)

    def reads(column: Column) -> Mapping[str, float]:
        return {
            "Read 10 events, 16 clients": column.rate("read", 16, EVENTS_PER_STREAM, options.seconds),
            "Scan, 1 client": column.rate("scan", 1, fills * EVENTS_PER_FILL, options.seconds),
        }

    sierra = Sierra(work / "sierra", options.port, cleanup, options.launcher)
    tephra = Tephra(work / "tephra", options.port + 40, cleanup)
    columns = [Column(sierra.name, sierra, "sierra"), Column(tephra.name, tephra, "tephra")]
    for column in columns:
        for _ in range(fills - 1):
            column.rate("grow", 16, EVENTS_PER_STREAM)
        column.rate("fill", 16, EVENTS_PER_STREAM)
    settle(sierra.background_delay_seconds, options)
    compare("Events read/s", columns, [reads], options)


def measure_appends(work: Path, cleanup: ExitStack, options: argparse.Namespace) -> None:
    """Gives each column its own server, so that no column pays for the events of another."""
    columns = []
    for index, (ids, driver) in enumerate(ID_KINDS.items()):
        sierra = Sierra(work / driver, options.port + 10 * index, cleanup, options.launcher)
        columns.append(Column(f"{sierra.name} {ids}", sierra, driver))
    if options.baseline:
        baseline = Sierra(work / "baseline", options.port + 30, cleanup, options.baseline)
        columns.append(Column(f"{baseline.name} (baseline) without ids", baseline, "sierra"))
    tephra = Tephra(work / "tephra", options.port + 40, cleanup)
    compare_appends("Events appended/s", [*columns, Column(tephra.name, tephra, "tephra")], options)


def measure_tephra(work: Path, _: ExitStack, options: argparse.Namespace) -> None:
    with ExitStack() as running:
        measure_appends(work / "appends", running, options)
    with ExitStack() as running:
        measure_reads(work / "reads", running, options)


def measure_builds(work: Path, _: ExitStack, options: argparse.Namespace) -> None:
    for nodes, size in ((1, "one node"), (3, "three nodes")):
        with ExitStack() as running:
            this = Sierra(work / f"this-{nodes}", options.port, running, options.launcher, nodes)
            baseline = Sierra(work / f"baseline-{nodes}", options.port + 10, running, options.baseline, nodes)
            columns = [Column("This build", this, "sierra"), Column("Baseline", baseline, "sierra")]
            compare_appends(f"Events appended/s without ids, {size}", columns, options)
