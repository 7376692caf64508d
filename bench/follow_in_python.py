"""Prints the median and the p99 of the delay from the start of an append to its delivery, in microseconds.

    follow_in_python.py SierraDB|Redis PORT SECONDS

A second process waits for the events of one stream, in the Python client's `follow` or in redis-py's XREAD BLOCK.
"""

import statistics
import sys
import time
from collections.abc import Iterator
from multiprocessing import Pipe, Process
from multiprocessing.connection import Connection
from typing import Any

from redis import Redis
from sierradb import Filter, NewEvent, Store

PAYLOAD = b"0" * 128
PAUSE_SECONDS = 0.002  # lets the consumer send its next poll
TIMEOUT_SECONDS = 30
MIN_SAMPLES = 100


class SierraStream:
    def __init__(self, url: str, name: str) -> None:
        self.store = Store.connect(url)
        self.name = name

    def append(self) -> None:
        self.store.append(self.name, NewEvent("Added", PAYLOAD))

    def follow(self) -> Iterator[object]:
        for page in self.store.follow(filter=Filter(prefixes=[self.name])):
            yield from page.events


class RedisStream:
    def __init__(self, url: str, name: str) -> None:
        self.client: Any = Redis.from_url(url, protocol=2, single_connection_client=True)
        self.name = name

    def append(self) -> None:
        self.client.xadd(self.name, {"name": "Added", "payload": PAYLOAD})

    def follow(self) -> Iterator[object]:
        last_id = b"0"
        while True:
            for _, entries in self.client.xread({self.name: last_id}, block=1_000):
                yield from entries
                last_id, _ = entries[-1]


STREAMS: dict[str, type[SierraStream | RedisStream]] = {"SierraDB": SierraStream, "Redis": RedisStream}


def report_deliveries(store: str, url: str, name: str, deliveries: Connection) -> None:
    for _ in STREAMS[store](url, name).follow():
        deliveries.send(time.monotonic())  # all processes share this clock


def delay_micros(stream: SierraStream | RedisStream, deliveries: Connection) -> float:
    time.sleep(PAUSE_SECONDS)
    started = time.monotonic()
    stream.append()
    if not deliveries.poll(TIMEOUT_SECONDS):
        sys.exit(f"an event was not delivered within {TIMEOUT_SECONDS} s")
    delivered: float = deliveries.recv()
    return 1e6 * (delivered - started)


def main(store: str, port: str, seconds: str) -> None:
    url, name = f"redis://127.0.0.1:{port}", f"followed-{time.time_ns()}"
    deliveries, sender = Pipe(duplex=False)
    Process(target=report_deliveries, args=(store, url, name, sender), daemon=True).start()
    stream = STREAMS[store](url, name)
    delay_micros(stream, deliveries)  # waits until the consumer has caught up

    delays: list[float] = []
    deadline = time.monotonic() + float(seconds)
    while time.monotonic() < deadline or len(delays) < MIN_SAMPLES:
        delays.append(delay_micros(stream, deliveries))
    print(statistics.median(delays), statistics.quantiles(delays, n=100, method="inclusive")[-1])


if __name__ == "__main__":
    main(*sys.argv[1:])
