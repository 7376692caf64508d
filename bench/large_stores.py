"""The sections of bench/run for stores that are larger than their memory."""

import argparse
import shutil
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from control_group import ControlGroup, DiskGroup, MemoryGroup
from feed import Connection
from orders import LOAD, Orders, Turn, cache, evict, files_in
from stores import AggregateStore, PostgreSql, Redis, Sierra
from turns import Workload, compare, print_table

# The offsets of the stores' ports. "unlimited" is this build without a memory limit.
STORES = {"sierra": 0, "tenfold": 5, "unlimited": 10, "baseline": 15, "postgres": 20, "redis": 25}
MIN_DATA_PER_MEMORY = 5
HANG_SECONDS = 3
APPENDS_PER_STREAM = 8


def add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument_group(f"sections {', '.join(SECTIONS)}").add_argument
    add("--stores", nargs="+", choices=STORES, default=list(STORES), metavar="STORE", help="the stores to measure")
    add("--data", type=Path, help="a directory that keeps the prepared stores for later runs")
    add("--memory", type=int, default=448, help="memory limit of each store in MB")
    add("--orders", type=int, default=260_000, help="streams of 20 events")
    add("--open-orders", type=int, default=5_000, help="streams whose events are interleaved")
    add("--appends", type=int, default=4_000_000, help="pipelined appends of the section sustained")
    add("--warm-up", type=float, default=8, help="seconds of each store's first turn, which does not count")
    add("--postgres-settings", default="", help="further settings, as 'name=value name=value'")


def selected(options: argparse.Namespace, *kinds: str) -> list[str]:
    return [kind for kind in kinds if kind in options.stores and (kind != "baseline" or options.baseline)]


def start(
    kind: str, directory: Path, group: ControlGroup, cleanup: ExitStack, options: argparse.Namespace
) -> AggregateStore:
    port = options.port + STORES[kind]
    if kind == "redis":
        return Redis(directory, port, cleanup, group)
    if kind == "postgres":
        settings = f"shared_buffers={options.memory // 4}MB effective_cache_size={options.memory * 3 // 4}MB jit=off"
        settings += " effective_io_concurrency=200 checkpoint_timeout=30min wal_buffers=16MB wal_compression=lz4"
        settings += f" wal_level=minimal max_wal_senders=0 {options.postgres_settings}"
        return PostgreSql(directory, port, cleanup, group, settings)
    # The scrub would start after every restart, and its reads would count as those of the clients.
    environment = ["SIERRA_SCRUB_BYTES_PER_SECOND=0"]
    if isinstance(group, DiskGroup):
        environment.append("JDK_JAVA_OPTIONS=-XX:ZCollectionInterval=0.5")
    launcher = options.baseline if kind == "baseline" else options.launcher
    store = Sierra(directory, port, cleanup, launcher, group=group, environment=environment)
    store.name += ", ten times the data" if kind == "tenfold" else ""
    return store


def open_orders(kind: str, group: ControlGroup, cleanup: ExitStack, options: argparse.Namespace) -> Orders:
    """Starts a store with a cold page cache. The first use fills the store, without a memory limit."""
    streams = options.orders * (10 if kind == "tenfold" else 1)
    directory = options.data / f"{kind}-{streams}-{options.open_orders}"
    if not (directory / "filled").exists():
        shutil.rmtree(directory, ignore_errors=True)
        started = time.monotonic()
        with ExitStack() as filling:
            unlimited = MemoryGroup(0, filling)
            store = start(kind, directory, unlimited, filling, options)
            Orders(store, unlimited, streams, options).fill(options.open_orders, options.wait)
        (directory / "filled").touch()
        print(f"filled {directory} in {time.monotonic() - started:.0f} s", file=sys.stderr)
    evict(files_in(directory))  # a cached page counts against the limit only if the group has read it
    return Orders(start(kind, directory, group, cleanup, options), group, streams, options)


def with_size(orders: Orders, options: argparse.Namespace) -> Orders:
    """Adds the size of the data and the memory limit to the name of a store."""
    data = orders.store.directory / ("data/base" if isinstance(orders.store, PostgreSql) else "node0")
    megabytes = sum(path.stat().st_blocks for path in files_in(data)) >> 11
    orders.name += f" ({megabytes:,} MB in {options.memory:,} MB)"
    if megabytes < MIN_DATA_PER_MEMORY * options.memory:
        print(f"warning: {orders.name} has too little data; raise --orders", file=sys.stderr)
    return orders


def row(name: str, operation: Callable[[Orders], Turn], writes: bool = False) -> Workload[Orders]:
    def workload(orders: Orders) -> Mapping[str, float]:
        turn = operation(orders)
        figures = {"per second": turn.rate, "p99 in µs": turn.p99_micros}
        figures["bytes read each"] = turn.read_bytes / turn.operations
        if writes:
            figures["bytes written each"] = turn.written_bytes / turn.operations
        return {f"{name}: {unit}": figure for unit, figure in figures.items()}

    return workload


LOADS = [row("Loads, 50 clients", lambda o: o.load(50)), row("Loads, 1 client", lambda o: o.load(1))]
GETS = [row("Events by id, 50 clients", lambda o: o.get(50))]
COMMANDS = [row("Loads with an append, 50 clients", lambda o: o.load_and_append(50), writes=True)]
REPLAY = [row("Events replayed", Orders.replay)]


def compare_warm(
    title: str,
    stores: Sequence[Orders],
    rows: Sequence[Workload[Orders]],
    options: argparse.Namespace,
    awaits_jit: bool = True,
) -> None:
    for orders in stores:
        orders.seconds = options.warm_up
        rows[0](orders)
        orders.seconds = options.seconds
    # A suspended store has no background work to wait for.
    compare(title, stores, rows, argparse.Namespace(rounds=options.rounds, wait=False), awaits_jit)


def measure_limited(
    kinds: Sequence[str], rows: Sequence[Workload[Orders]], _: Path, cleanup: ExitStack, options: argparse.Namespace
) -> None:
    stores = [
        with_size(open_orders(kind, MemoryGroup(options.memory, cleanup), cleanup, options), options)
        for kind in selected(options, *kinds)
    ]
    compare_warm("Larger than memory", stores, rows, options)


def measure_in_memory(_: Path, cleanup: ExitStack, options: argparse.Namespace) -> None:
    kinds = selected(options, "sierra", "baseline")
    stores = [open_orders(kind, MemoryGroup(0, cleanup), cleanup, options) for kind in kinds]
    for orders in stores:
        cache(files_in(orders.store.directory), cleanup)
    hot = row("Loads of 1,000 streams, 50 clients", lambda o: o.load(50, "-s", 1_000))
    appends = row("Appends with an expected version, 50 clients", lambda o: o.append(50), writes=True)
    compare_warm("In the page cache", stores, [*LOADS, hot, appends], options)


def measure_sustained(work: Path, cleanup: ExitStack, options: argparse.Namespace) -> None:
    """Prints totals, because a median would omit the turns with index merges. Redis needs all its data in memory."""
    stores = []
    for kind in selected(options, "sierra", "unlimited", "baseline", "redis"):
        megabytes = options.memory if kind == "sierra" else 0
        group = MemoryGroup(megabytes, cleanup)
        store = start(kind, work / kind, group, cleanup, options)
        store.name += f" in {megabytes:,} MB" if megabytes else ", no memory limit"
        stores.append(Orders(store, group, options.appends // APPENDS_PER_STREAM, options))
    for in_flight, count in ((16, options.appends), (1, options.appends // 10)):
        turns: dict[Orders, list[Turn]] = {orders: [] for orders in stores}
        for orders in stores:
            orders.append_unconditionally(in_flight, count // 2)  # includes a segment roll and a merge
        for _ in range(options.rounds):
            for orders in stores:
                turns[orders].append(orders.append_unconditionally(in_flight, count // options.rounds))
                print(f"{orders.name}, {in_flight} in flight: {turns[orders][-1]}", file=sys.stderr)
        title = f"{count:,} appends, 50 clients with {in_flight} in flight"
        print_table(title, [(orders.name, totals(turns[orders])) for orders in stores])


def totals(turns: Sequence[Turn]) -> dict[str, str]:
    count = sum(turn.operations for turn in turns)
    figures = {
        "Per second": count / sum(turn.operations / turn.rate for turn in turns),
        "p99 in µs, mean of the turns": sum(turn.p99_micros for turn in turns) / len(turns),
        "CPU time each, in ns": 1_000 * sum(turn.cpu_micros for turn in turns) / count,
        "Bytes read each": sum(turn.read_bytes for turn in turns) / count,
        "Bytes written each, by the process": sum(turn.written_bytes for turn in turns) / count,
        "Bytes written each, on the device": sum(turn.device_written_bytes for turn in turns) / count,
    }
    return {name: f"{figure:,.0f}" for name, figure in figures.items()}


def slowest_ping_millis(kind: str, segments_hang: bool, options: argparse.Namespace) -> float:
    """Sends PINGs while loads wait for segments or for indexes, and the JVM collects garbage twice a second."""
    with ExitStack() as cleanup, ThreadPoolExecutor() as pool:
        group = DiskGroup(cleanup)
        orders = open_orders(kind, group, cleanup, options)
        orders.seconds = 1
        orders.load(1, "-n", 50)  # loads classes and maps the segments, so that no read hangs while opening a file
        files = set(files_in(orders.store.directory / "node0"))
        hanging = {path for path in files if (path.suffix == ".evts") == segments_hang}
        cache(files - hanging, cleanup)
        evict(hanging)

        def slowest_ping() -> float:
            slowest, deadline = 0.0, time.monotonic() + HANG_SECONDS
            while (sent := time.monotonic()) < deadline:
                connection.send()
                connection.receive()
                slowest = max(slowest, time.monotonic() - sent)
                time.sleep(0.005)
            return slowest

        with orders.running():
            connection = Connection(orders.store.port)
            cleanup.enter_context(connection.socket)
            with group.reads_hanging(orders.store.directory):
                loads = pool.submit(orders.generate, 4, LOAD["resp"], "")
                pings = pool.submit(slowest_ping)
                time.sleep(HANG_SECONDS)
                has_hung = not loads.done()
            loads.result()
            if not has_hung:
                raise RuntimeError("no load had to wait for the disk; raise --orders")
            return pings.result() * 1000


def measure_hang(_: Path, __: ExitStack, options: argparse.Namespace) -> None:
    rows = {"Segments": True, "Indexes": False}
    columns = [
        (kind, {name: f"{slowest_ping_millis(kind, segments, options):,.0f}" for name, segments in rows.items()})
        for kind in selected(options, "sierra", "baseline")
    ]
    print_table(f"Slowest `PING` in ms while reads hang for {HANG_SECONDS} s", columns)


SECTIONS: dict[str, Callable[[Path, ExitStack, argparse.Namespace], None]] = {
    "large-loads": partial(measure_limited, ("sierra", "postgres", "tenfold"), LOADS),
    "large-ids": partial(measure_limited, ("sierra", "postgres", "tenfold"), GETS),
    "large-commands": partial(measure_limited, ("sierra", "postgres", "tenfold"), COMMANDS),
    "replay": partial(measure_limited, ("sierra", "baseline"), REPLAY),
    "in-memory": measure_in_memory,
    "sustained": measure_sustained,
    "hang": measure_hang,
}
