"""The workloads of an event-sourced application: loading a stream, and appending with the expected version."""

import copy
import os
import shutil
from array import array
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from stores import EVENT_PAYLOAD, ROOT, AggregateStore, Sierra, run


class Result(NamedTuple):
    rate: float
    p99_micros: float


class Aggregates:
    """Streams of equal length in one store. A load reads as many of the newest events as a stream had at first."""

    def __init__(self, store: AggregateStore, streams: int, events: int, seconds: float) -> None:
        self.store = store
        self.streams = streams
        self.events = events
        self.seconds = seconds
        self.name = store.name
        self.background_delay_seconds = 0  # a turn appends too little to seal a segment
        self.load_statement = store.load_statement
        self.versions = store.directory / "versions"
        self.versions.write_bytes(array("i", [events] * streams).tobytes())

    def with_fields(self) -> Aggregates:
        """Returns the same streams, loaded with only the fields that the other stores return."""
        selected = copy.copy(self)
        selected.name += " with `FIELDS`"
        selected.load_statement += " FIELDS 3 stream_version event_name payload"
        return selected

    def load(self, clients: int) -> Result:
        return self.generate(clients, self.load_statement, "")

    def append(self, clients: int) -> Result:
        return self.generate(clients, "", self.store.append_statement)

    def load_and_append(self, clients: int) -> Result:
        return self.generate(clients, self.load_statement, self.store.append_statement)

    def load_in_python(self) -> float:
        """Returns the rate of one Python client. The streams must still have their first length."""
        arguments = (self.store.protocol, self.store.port, self.seconds, self.streams, self.events)
        return float(run("python3", ROOT / "bench/load_in_python.py", *arguments, self.load_statement))

    def generate(self, clients: int, load: str, append: str) -> Result:
        server = (self.store.protocol, self.store.port)
        streams = (self.versions, self.events, len(EVENT_PAYLOAD))
        output = run("aggregate-client", *server, clients, self.seconds, *streams, load, append)
        return Result(*map(float, output.split()[:2]))


class Build(Aggregates):
    """Streams in one build of SierraDB, for comparison with another build."""

    store: Sierra

    def append_beside_loads(self) -> tuple[Result, Result]:
        """Returns the results of one client that appends, and of 50 that load the same streams meanwhile."""
        with ThreadPoolExecutor() as pool:
            loads = pool.submit(self.generate, 50, "ESCAN $1 $2 $3", "")
            return self.append(1), loads.result()

    def copy_from(self, other: Build) -> None:
        """Replaces the data, so that both builds read the same files."""
        with self.store.stopped(), other.store.stopped():
            shutil.rmtree(self.store.data)
            shutil.copytree(other.store.data, self.store.data)
            os.sync()

    def load_cold(self, clients: int) -> Result:
        """Loads after a restart, which unmaps the files so that the kernel can evict them."""
        with self.store.stopped():
            os.sync()
        few = copy.copy(self)  # compiles the server's code, but maps few pages
        few.versions = self.versions.with_name("few-versions")
        few.events -= 1  # a load that stops before the stream's end is not cached, so it exercises the file reads
        few.versions.write_bytes(array("i", [few.events] * clients).tobytes())
        few.generate(clients, "ESCAN $1 $2 $3", "")
        for path in self.store.data.rglob("*"):
            if path.is_file():
                with path.open("rb") as file:
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        return self.load(clients)
