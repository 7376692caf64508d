"""The section of bench/run that moves history in and out with the command-line tools."""

import argparse
import csv
import os
import shutil
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path

from control_group import MemoryGroup
from orders import cache, files_in
from shop_events import Shop
from stores import HOST, PostgreSql, Sierra, run
from turns import print_table, settle, summarize

TABLE = """
    CREATE TABLE history (position bigserial PRIMARY KEY, stream text, version bigint, id uuid UNIQUE, at bigint,
                          name text, metadata json, payload json, UNIQUE (stream, version));"""
ROWS = ("Import", "Export", "Backup over the network")

# The name of a store, and the tool for each of its ROWS.
Tools = tuple[str, list[Callable[[], object]]]


def write_history(work: Path, count: int) -> None:
    """Writes the same events for both stores. Only the CSV file has the ids and versions, which SierraDB derives."""
    shop = Shop(large=False, metadata=True)
    with (work / "in.jsonl").open("w") as lines, (work / "in.csv").open("w", newline="") as table:
        rows = csv.writer(table)
        for stream, version, name, payload, metadata in shop.events(count):
            head = f'"stream":"{stream}","name":"{name}","timestamp":{shop.millis}'
            lines.write(f'{{{head},"payload":{payload},"metadata":{metadata}}}\n')
            rows.writerow([stream, version, shop.uuid(), shop.millis, name, metadata, payload])


def sierra_tools(turn: Path, cleanup: ExitStack, port: int, launcher: Path) -> Tools:
    settings = ["SIERRA_SCRUB_BYTES_PER_SECOND=0"]
    store = Sierra(turn / "store", port, cleanup, launcher, group=MemoryGroup(0, cleanup), environment=settings)
    address = f"--address={HOST}:{port}"
    return store.name, [
        lambda: run(launcher, "import", turn.parent / "in.jsonl", address, timeout=None),
        lambda: run(launcher, "export", "-o", turn / "out.jsonl", address, timeout=None),
        lambda: run(launcher, "backup", turn / "backup", address, timeout=None),
    ]


def postgres_tools(turn: Path, cleanup: ExitStack, port: int) -> Tools:
    store = PostgreSql(turn / "store", port, cleanup)
    store.execute(TABLE)
    columns = "stream, version, id, at, name, metadata, payload"
    return store.name, [
        lambda: store.execute(f"\\copy history ({columns}) FROM '{turn.parent}/in.csv' CSV"),
        lambda: store.execute(f"\\copy (SELECT row_to_json(h) FROM history h ORDER BY position) TO '{turn}/out.jsonl'"),
    ]


def take_turn(turn: Path, launcher: Path | None, options: argparse.Namespace) -> Iterator[tuple[str, str, float]]:
    """Runs the tools against a new server, which is PostgreSQL without a launcher. Yields store, row and rate."""
    with ExitStack() as cleanup:
        cleanup.callback(shutil.rmtree, turn)
        port = options.port
        name, tools = sierra_tools(turn, cleanup, port, launcher) if launcher else postgres_tools(turn, cleanup, port)
        for row, tool in zip(ROWS, tools, strict=False):
            os.sync()
            settle(Sierra.background_delay_seconds if row == "Export" else 0, options)
            with ExitStack() as cached:
                source = turn.parent / ("in.jsonl" if launcher else "in.csv")
                cache([source] if row == "Import" else files_in(turn / "store"), cached)
                started = time.monotonic()
                tool()
                yield name, row, options.history / (time.monotonic() - started)


def measure(work: Path, _: ExitStack, options: argparse.Namespace) -> None:
    write_history(work, options.history)
    rates: dict[str, dict[str, list[float]]] = defaultdict(lambda: {row: [] for row in ROWS})
    for launcher in [*filter(None, (options.launcher, options.baseline)), None] * options.rounds:
        for name, row, rate in take_turn(work / "turn", launcher, options):
            rates[name][row].append(rate)
    cells = [(name, {row: summarize(each) if each else "" for row, each in rates[name].items()}) for name in rates]
    print_table("Events/s", cells)


SECTIONS = {"transfer": measure}
