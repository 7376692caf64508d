"""The sections of bench/run for `segment.codec`."""

import argparse
import json
import os
import shutil
import subprocess
import time
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from pathlib import Path

import large_stores
from control_group import MemoryGroup
from feed import Connection
from orders import CREATE_TABLE, INDEX_TABLE, Orders, cache, evict, files_in
from shop_events import Event, Shop
from stores import PostgreSql, Sierra, extract, run
from turns import print_table

SEGMENT_MEGABYTES = 64  # small, so that the newest segments, which stay plain, hold few of the events
APPENDS_PER_SECOND = 10_000
CODECS = ("none", "zstd")


def start(codec: str, work: Path, group: MemoryGroup, cleanup: ExitStack, options: argparse.Namespace) -> Sierra:
    settings = f"SEGMENT_CODEC={codec} SEGMENT_SIZE_BYTES={SEGMENT_MEGABYTES}MB BUCKET_COUNT=1 SCRUB_BYTES_PER_SECOND=0"
    environment = ["SIERRA_" + setting for setting in settings.split()]
    port = options.port + 10 * CODECS.index(codec)
    store = Sierra(work / codec, port, cleanup, options.launcher, group=group, environment=environment)
    store.name += f", `{codec}`"
    return store


def status(store: Sierra, field: str) -> int:
    info = store.call("INFO persistence")
    if error := extract(r"compression_last_error:(.*)", info).strip():
        raise RuntimeError(f"compression failed: {error}")
    return int(extract(rf"compression_{field}:(\d+)", info))


def await_compression(store: Sierra) -> None:
    time.sleep(3)  # until the last sealed segment is indexed and counted
    while status(store, "pending_segments"):
        time.sleep(0.5)


def sierra_bytes(store: Sierra, events: Sequence[Event]) -> tuple[int, int]:
    """Returns the plain and the compressed size of the events, with indexes and without preallocated space."""
    connection = Connection(store.port)
    with connection.socket:
        for first in range(0, len(events), 200):
            batch = events[first : first + 200]
            connection.send(*(["EAPPEND", e.stream, e.name, e.payload, "METADATA", e.metadata] for e in batch))
            connection.receive()
    (bucket,) = json.loads(run(store.launcher, "stats", "--json", "--dir", store.data))["buckets"]
    # Random data, which does not shrink and is not counted, takes the place of the newest segments.
    padding = f"redis-cli -e -p {store.port} -r {2 * SEGMENT_MEGABYTES + 2} -x EAPPEND padding Padding PAYLOAD"
    subprocess.run(padding.split(), input=os.urandom(1 << 20), stdout=subprocess.DEVNULL, check=True)
    await_compression(store)
    saved = status(store, "logical_bytes") - status(store, "stored_bytes")
    store.cleanup.close()
    indexes = sum(path.stat().st_size for path in files_in(store.data / "buckets") if ".evts" not in path.name)
    return bucket["data_bytes"] + indexes, bucket["data_bytes"] + indexes - saved


def postgres_bytes(store: PostgreSql, events: Sequence[Event]) -> int:
    rows = "".join("\t".join(map(str, event)) + "\n" for event in events)
    store.execute(f"{CREATE_TABLE}\nCOPY orders ({', '.join(Event._fields)}) FROM STDIN;\n{rows}\\.\n{INDEX_TABLE}")
    size = store.execute("SELECT pg_total_relation_size('orders'); DROP TABLE orders;")
    return int(extract(r"(\d+)", size))


def measure_size(work: Path, cleanup: ExitStack, options: argparse.Namespace) -> None:
    postgres = PostgreSql(work / "postgres", options.port + 20, cleanup)
    columns: dict[str, dict[str, str]] = {"SierraDB, `none`": {}, "SierraDB, `zstd`": {}, postgres.name: {}}
    for large, metadata, count in ((False, True, 300_000), (False, False, 300_000), (True, True, 150_000)):
        events = list(Shop(large, metadata).events(count))
        payload_bytes = sum(len(event.payload) for event in events) / count
        row = f"{payload_bytes:,.0f} bytes of payload, {len(events[0].metadata)} of metadata"
        sierra = start("zstd", work, MemoryGroup(0, cleanup), cleanup, options)
        sizes = (*sierra_bytes(sierra, events), postgres_bytes(postgres, events))
        shutil.rmtree(sierra.directory)
        for column, size in zip(columns.values(), sizes, strict=True):
            column[row] = f"{size / count:,.0f}"
    print_table("Bytes for each event, with indexes", list(columns.items()))


def paced_appends(orders: Orders) -> Mapping[str, float]:
    append = "EAPPEND new-$1 ItemAdded PAYLOAD $5 METADATA $6"
    turn = orders.turn(lambda: orders.generate(50, "", append, "-p", 1, "-r", APPENDS_PER_SECOND))
    return {"Appends per second": turn.rate, "p99 in µs": turn.p99_micros}


def loads_in_memory(orders: Orders) -> Mapping[str, float]:
    before = orders.group.cpu_seconds()
    loads = orders.load(50).operations
    return {
        "Loads that miss the read cache: µs of CPU each": (orders.group.cpu_seconds() - before) * 1e6 / loads,
        "Cached loads per second": orders.load(50, "-s", 1_000).rate,
    }


def measure_speed(work: Path, cleanup: ExitStack, options: argparse.Namespace) -> None:
    servers = cleanup.enter_context(ExitStack())

    def open_orders(codec: str, megabytes: int) -> tuple[Sierra, Orders]:
        group = MemoryGroup(megabytes, servers)
        store = start(codec, work, group, servers, options)
        return store, Orders(store, group, options.orders, options)

    open_orders("none", 0)[1].fill(options.open_orders, options.wait)
    servers.close()
    shutil.copytree(work / "none", work / "zstd")
    os.sync()

    (_, plain), (server, compressed) = (open_orders(codec, 0) for codec in CODECS)
    title = "While segments are compressed"  # a longer warm-up could outlast the compression
    large_stores.compare_warm(title, [plain, compressed], [paced_appends], options, awaits_jit=False)
    with compressed.running():
        if not status(server, "pending_segments"):
            print("\nCompression ended before the last round; raise --orders.")
        await_compression(server)
    cache(files_in(work), servers)
    large_stores.compare_warm("In the page cache", [plain, compressed], [loads_in_memory], options)
    servers.close()

    evict(files_in(work))
    stores = [large_stores.with_size(open_orders(codec, options.memory)[1], options) for codec in CODECS]
    large_stores.compare_warm("Larger than memory", stores, [large_stores.LOADS[0], *large_stores.REPLAY], options)


SECTIONS = {"zstd-size": measure_size, "zstd-speed": measure_speed}
