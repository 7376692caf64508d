"""The orders of a web shop (order-events.h) in a store that runs in a control group."""

import argparse
import mmap
import os
import signal
import time
from array import array
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import NamedTuple

from control_group import ControlGroup, disk_of
from feed import TOKEN, Connection
from stores import AggregateStore, PostgreSql, Sierra, run

EVENTS_PER_ORDER = 20
PAYLOAD_BYTES = 128
SECTOR_BYTES = 512
MAP_LOCKED = 0x2000

# Statements of aggregate-client.c, by protocol.
LOAD = {
    "resp": "ESCAN $1 $2 + FIELDS 4 stream_version event_name metadata payload",
    "postgres": "SELECT version, name, metadata, payload FROM orders"
    " WHERE stream = $1 AND version >= $2 ORDER BY version",
}
GET = {"resp": "EGET $7", "postgres": "SELECT * FROM orders WHERE event_id = $7::uuid"}
APPEND = {
    "resp": "EAPPEND $1 ItemAdded EXPECTED_VERSION $3 PAYLOAD $5 METADATA $6",
    "postgres": "INSERT INTO orders (stream, version, payload, metadata) VALUES ($1, $4, $5, $6)",
}

CREATE_TABLE = """
    CREATE TABLE orders (position bigserial, time timestamptz DEFAULT now(), event_id uuid DEFAULT uuidv7(),
                         version int, stream text COLLATE "C", name text DEFAULT 'ItemAdded',
                         payload text, metadata text);"""
# Building the indexes last is faster, and makes them smaller than they would be in production.
INDEX_TABLE = "ALTER TABLE orders ADD PRIMARY KEY (position), ADD UNIQUE (event_id), ADD UNIQUE (stream, version);"
FILL_POSTGRES = f"""
    BEGIN;
    {CREATE_TABLE}
    \\copy orders (stream, version, payload, metadata) FROM PROGRAM '{{generator}}' (FREEZE)
    COMMIT;
    SET maintenance_work_mem = '1GB';
    {INDEX_TABLE}
    VACUUM ANALYZE orders;
    \\copy (SELECT event_id FROM orders WHERE position % 8 = 0) TO '{{ids}}'
    CHECKPOINT;"""


class Turn(NamedTuple):
    rate: float
    p99_micros: float
    operations: float
    read_bytes: int
    written_bytes: int
    device_written_bytes: int  # includes the file system's journal, and other programs
    cpu_micros: int


def files_in(directory: Path) -> list[Path]:
    return [path for path in directory.rglob("*") if path.is_file()]


def evict(files: Iterable[Path]) -> None:
    """Removes the pages that no process has mapped from the page cache."""
    for path in files:
        with path.open("rb") as file:
            os.fsync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def cache(files: Iterable[Path], cleanup: ExitStack) -> None:
    """Locks files in the page cache, because some hosts evict idle pages even while memory is free."""
    for path in files:
        with suppress(FileNotFoundError), path.open("rb") as file:  # a running server deletes merged indexes
            if os.fstat(file.fileno()).st_size:
                cleanup.enter_context(mmap.mmap(file.fileno(), 0, mmap.MAP_SHARED | MAP_LOCKED, mmap.PROT_READ))


class Orders:
    """The server is suspended between its turns, so its background work counts in full and slows no other store."""

    background_delay_seconds = 0

    def __init__(self, store: AggregateStore, group: ControlGroup, streams: int, options: argparse.Namespace) -> None:
        self.store = store
        self.name = store.name
        self.group = group
        self.streams = streams
        self.seconds: float = options.seconds
        self.token = ""
        self.ids = store.directory / "event-ids"
        self.versions = store.directory / "versions"
        if not self.versions.exists():
            self.versions.write_bytes((array("i", [EVENTS_PER_ORDER]) * streams).tobytes())
        store.cleanup.callback(group.send, signal.SIGCONT)
        group.send(signal.SIGSTOP)

    @contextmanager
    def running(self) -> Iterator[None]:
        self.group.send(signal.SIGCONT)
        yield
        self.group.send(signal.SIGSTOP)

    def fill(self, open_orders: int, wait: bool) -> None:
        """Appends all events, saves a sample of their ids, and waits for the index merges."""
        with self.running():
            if isinstance(self.store, PostgreSql):
                generator = f"aggregate-client -o -f {open_orders} -s {self.streams} rows {EVENTS_PER_ORDER}"
                self.store.execute(FILL_POSTGRES.format(generator=generator, ids=self.ids))
                return
            append = APPEND["resp"].replace(" EXPECTED_VERSION $3", "")
            self.generate(32, "", append, "-p", 128, "-f", open_orders, "-w", self.ids)
            before = None
            time.sleep(Sierra.background_delay_seconds if wait else 0)
            while wait and before != (written_megabytes := self.group.disk_bytes()[1] >> 20):
                before = written_megabytes
                time.sleep(2)

    def load(self, clients: int, *flags: object) -> Turn:
        return self.turn(lambda: self.generate(clients, LOAD[self.store.protocol], "", *flags))

    def get(self, clients: int) -> Turn:
        return self.turn(lambda: self.generate(clients, GET[self.store.protocol], "", "-i", self.ids, events=1))

    def append(self, clients: int) -> Turn:
        return self.turn(lambda: self.generate(clients, "", APPEND[self.store.protocol]))

    def load_and_append(self, clients: int) -> Turn:
        return self.turn(lambda: self.generate(clients, LOAD[self.store.protocol], APPEND[self.store.protocol]))

    def append_unconditionally(self, in_flight: int, count: int) -> Turn:
        is_sierra = isinstance(self.store, Sierra)
        append = "EAPPEND $1 ItemAdded PAYLOAD $5" if is_sierra else "XADD $1 * name ItemAdded payload $5"
        return self.turn(lambda: self.generate(50, "", append, "-p", in_flight, "-n", count))

    def replay(self) -> Turn:
        return self.turn(self.read_feed)

    def read_feed(self) -> tuple[float, float, float]:
        """Continues the replay of the last turn, and starts again at the end. The latency is that of a page."""
        connection = Connection(self.store.port)
        events, times = 0, []
        started = time.perf_counter()
        with connection.socket:
            while (sent := time.perf_counter()) < started + self.seconds:
                connection.send(["EFEED", "AFTER", self.token])
                reply = connection.receive()
                times.append(time.perf_counter() - sent)
                count = reply.count(b'{"correlation_id"')
                token = TOKEN.search(reply, reply.rfind(b"+token\r\n"))
                self.token = token[1].decode() if token and b"caught_up\r\n#t" not in reply[token.end() :] else ""
                events += count
        return events / (sent - started), sorted(times)[len(times) * 99 // 100] * 1e6, events

    def generate(
        self, clients: int, load: str, append: str, *flags: object, events: int = EVENTS_PER_ORDER
    ) -> tuple[float, float, float]:
        arguments = (self.store.protocol, self.store.port, clients, self.seconds, self.versions, events, PAYLOAD_BYTES)
        output = run("aggregate-client", "-o", *flags, *arguments, load, append, timeout=None)
        rate, p99_micros, operations = map(float, output.split())
        return rate, p99_micros, operations

    def turn(self, workload: Callable[[], tuple[float, float, float]]) -> Turn:
        def counters() -> tuple[int, int, int, int]:
            sectors = int((disk_of(self.store.directory) / "stat").read_text().split()[6])
            return *self.group.disk_bytes(), sectors * SECTOR_BYTES, int(self.group.cpu_seconds() * 1e6)

        before = counters()
        with self.running():
            result = workload()
            if isinstance(self.store, PostgreSql):
                time.sleep(0.5)  # the counters of an exiting backend move to its parent
        return Turn(*result, *(now - then for now, then in zip(counters(), before, strict=True)))
