"""The section of bench/run that rebuilds read models, from all events or from a part of them."""

import argparse
import itertools
import re
import socket
import struct
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

from control_group import MemoryGroup
from feed import Connection
from orders import evict, files_in
from shop_events import Event, Shop
from stores import HOST, PostgreSql, Sierra
from turns import compare, wait_until_idle

MATCHES = 2_000
PAGE = 1_000
FIRST_LOADS = 30
RESIDENCY_SECONDS = 9  # until the server no longer assumes that the evicted pages are cached
TOKEN = re.compile(rb'token(?:":"|\r\n\$\d+\r\n)([\w-]+)')
CAUGHT_UP = re.compile(rb'caught_up(":true|\r\n#t)')


class Read(NamedTuple):
    options: str
    condition: str
    columns: str = "*"


RARE = {
    "Rare prefix": Read("FORMAT JSON STREAMPREFIX invoice-", "category = 'invoice'"),
    "Rare name": Read("FORMAT JSON NAMES 1 OrderRefunded", "name = 'OrderRefunded'"),
}
FREQUENT = {
    "All events as JSON": Read("FORMAT JSON", "true"),
    "All events with FIELDS": Read(
        "FIELDS 4 stream_id event_name metadata payload", "true", "position, stream, name, metadata, payload"
    ),
    "50% by name": Read("FORMAT JSON NAMES 1 ItemAdded", "name = 'ItemAdded'"),
    "10% by name": Read("FORMAT JSON NAMES 1 OrderShipped", "name = 'OrderShipped'"),
}


def events(count: int) -> Iterator[Event]:
    """Yields orders. Whatever the count, about MATCHES events have the rare prefix, and as many the rare name."""
    spacing = max(10, count // MATCHES)
    for number, event in enumerate(Shop(large=False, metadata=True).events(count)):
        if number % spacing == 0:
            yield event._replace(stream=f"invoice-{number}", version=0)
        else:
            yield event._replace(name="OrderRefunded") if number % spacing == spacing // 2 else event


class Reader:
    """A store and a client that looks only at the end of each page."""

    name = ""
    background_delay_seconds = 0

    def __init__(self, directory: Path, port: int, cleanup: ExitStack) -> None:
        self.directory, self.port = directory, port
        self.group = MemoryGroup(0, cleanup)
        self.running = cleanup.enter_context(ExitStack())
        self.start()

    def start(self) -> None:
        raise NotImplementedError

    def fill(self, file: Path) -> None:
        raise NotImplementedError

    def read(self, read: Read) -> None:
        raise NotImplementedError

    def load(self, stream: str) -> None:
        raise NotImplementedError

    def restart_cold(self) -> None:
        self.running.close()
        evict(files_in(self.directory))
        self.start()
        wait_until_idle()

    def drop_caches(self) -> None:
        """Empties the caches of data. A server without a JIT compiler simply restarts."""
        self.restart_cold()

    def millis(self, read: Read) -> float:
        started = time.monotonic()
        self.read(read)
        return 1_000 * (time.monotonic() - started)


class FeedReader(Reader):
    def __init__(self, directory: Path, port: int, cleanup: ExitStack, launcher: Path) -> None:
        self.launcher = launcher
        super().__init__(directory, port, cleanup)

    def start(self) -> None:
        settings = ["SIERRA_SCRUB_BYTES_PER_SECOND=0"]
        self.name = Sierra(self.directory, self.port, self.running, self.launcher, 1, self.group, settings).name
        self.connection = Connection(self.port)
        self.running.callback(self.connection.socket.close)

    def drop_caches(self) -> None:
        self.group.drop_page_cache()
        evict(files_in(self.directory))
        time.sleep(RESIDENCY_SECONDS)

    def fill(self, file: Path) -> None:
        with file.open() as lines:
            while batch := [line[:-1].split("\t") for line in itertools.islice(lines, 500)]:
                self.connection.send(*(["EAPPEND", e[0], e[2], e[3], "METADATA", e[4]] for e in batch))
                self.connection.receive()

    def read(self, read: Read) -> None:
        token, end = "", b""
        while not CAUGHT_UP.search(end):
            self.connection.send(["EFEED", "AFTER", token, "COUNT", PAGE, *read.options.split()])
            end = bytes(self.connection.receive()[-1_000:])
            token = TOKEN.findall(end)[-1].decode()

    def load(self, stream: str) -> None:
        self.connection.send(["ESCAN", stream, "-", "+"])
        self.connection.receive()


class TableReader(Reader):
    READY = b"Z\0\0\0\x05I"

    def start(self) -> None:
        self.store = PostgreSql(self.directory, self.port, self.running, self.group, "jit=off autovacuum=off")
        self.name = self.store.name
        self.socket = self.running.enter_context(socket.create_connection((HOST, self.port)))
        self.exchange(b"", struct.pack("!HH", 3, 0) + b"user\0bench\0database\0postgres\0")

    def exchange(self, kind: bytes, body: bytes) -> bytearray:
        self.socket.sendall(kind + struct.pack("!I", len(body) + 5) + body + b"\0")
        reply = bytearray()
        while not reply.endswith(self.READY):
            chunk = self.socket.recv(1 << 20)
            reply += chunk
            if not chunk or reply.startswith(b"E"):
                raise RuntimeError(f"PostgreSQL failed: {reply[:200]!r}")
        return reply

    def fill(self, file: Path) -> None:
        self.store.execute(f"""
            CREATE TABLE log (position bigserial, time timestamptz DEFAULT now(), id uuid DEFAULT uuidv7(),
                stream text, version int, name text, payload text, metadata text,
                category text GENERATED ALWAYS AS (split_part(stream, '-', 1)) STORED);
            \\copy log (stream, version, name, payload, metadata) FROM '{file}'
            ALTER TABLE log ADD PRIMARY KEY (position), ADD UNIQUE (stream, version);
            CREATE INDEX ON log (category, position);
            CREATE INDEX ON log (name, position);
            VACUUM ANALYZE log;""")

    def read(self, read: Read) -> None:
        after = 0
        while True:
            rows = f"SELECT {read.columns} FROM log WHERE {read.condition} AND position > {after}"
            end = bytes(self.exchange(b"Q", f"{rows} ORDER BY position LIMIT {PAGE}".encode())[-1_000:])
            if not end.endswith(b"SELECT %d\0" % PAGE + self.READY):
                return
            after = int(re.findall(rb"(?s)D\0\0..\0.\0\0\0.(\d+)", end)[-1])  # the first column of the last row

    def load(self, stream: str) -> None:
        self.exchange(b"Q", f"SELECT * FROM log WHERE stream = '{stream}' ORDER BY version".encode())


def cached(reader: Reader, count: int) -> Mapping[str, float]:
    figures = {}
    for row, read in (FREQUENT | RARE).items():
        before = reader.group.cpu_seconds()
        figures[row] = reader.millis(read)
        if read.condition == "true":
            figures[f"{row}: server CPU for each event, ns"] = (reader.group.cpu_seconds() - before) * 1e9 / count
    return figures


def rare(reader: Reader, prepare: Callable[[], None]) -> dict[str, float]:
    figures = {}
    for row, read in RARE.items():
        prepare()
        before, _ = reader.group.disk_bytes()
        figures[f"{row}, ms"] = reader.millis(read)
        figures[f"{row}, KB read"] = (reader.group.disk_bytes()[0] - before) / 1_000
    return figures


def cold(reader: Reader, streams: list[str]) -> Mapping[str, float]:
    figures = rare(reader, reader.restart_cold)
    reader.restart_cold()
    started = time.monotonic()
    for stream in streams:
        reader.load(stream)
    figures[f"Each of the first {FIRST_LOADS} loads, µs"] = 1e6 * (time.monotonic() - started) / len(streams)
    return figures


def measure(work: Path, cleanup: ExitStack, options: argparse.Namespace) -> None:
    streams = []
    with (work / "events").open("w") as file:
        for number, event in enumerate(events(options.events)):
            print(*event, sep="\t", file=file)
            if number % max(2, options.events // FIRST_LOADS) == 1:
                streams.append(event.stream)
    readers: list[Reader] = [FeedReader(work / "sierra", options.port, cleanup, options.launcher)]
    if options.baseline:
        readers.append(FeedReader(work / "baseline", options.port + 10, cleanup, options.baseline))
    readers.append(TableReader(work / "postgres", options.port + 20, cleanup))
    for reader in readers:
        reader.fill(work / "events")
        reader.restart_cold()
    compare("Cached, ms", readers, [lambda reader: cached(reader, options.events)], options)
    compare("Cold page cache, warm JVM", readers, [lambda reader: rare(reader, reader.drop_caches)], options)
    first = streams[:FIRST_LOADS]
    compare("After a restart, cold", readers, [lambda reader: cold(reader, first)], options, awaits_jit=False)


SECTIONS = {"rebuild": measure}
