"""Compares decisions on a stream of 100,000 events with a plain read of 1,000 events.

python fold.py URL
"""

import statistics
import sys
import time
import tracemalloc
from collections.abc import Callable
from functools import partial
from uuid import uuid4

from sierradb import Event, NewEvent, Snapshots, Store, Transaction

EVENTS = 100_000
EVERY = 1000
ROUNDS = 100
DEPOSIT = NewEvent("Deposited", {"amount": 12, "note": "x" * 90})


def evolve(balance: int, event: Event) -> int:
    return balance + int(event.data["amount"])


def decision(tx: Transaction, stream: str) -> None:
    tx.fold(stream, 0, evolve, snapshots=Snapshots(name="balance", every=EVERY))
    tx.append(stream, DEPOSIT)


def millis_of(operation: Callable[[], object]) -> float:
    start = time.perf_counter()
    operation()
    return (time.perf_counter() - start) * 1000


def peak_megabytes_of(operation: Callable[[], object]) -> float:
    tracemalloc.start()
    operation()
    _, peak = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    return peak / 2**20


def main(url: str) -> None:
    store, stream = Store.connect(url), f"bench-{uuid4()}"
    for _ in range(EVENTS // EVERY):
        store.append(stream, *[DEPOSIT] * EVERY)
    print(f"peak memory of a read: {peak_megabytes_of(partial(store.read, stream)):.1f} MB")
    print(f"peak memory of a fold: {peak_megabytes_of(partial(store.fold, stream, 0, evolve)):.1f} MB")
    print(f"first decision: {millis_of(partial(store.decide, decision, stream)):.0f} ms")

    # Each decision lengthens the tail after the snapshot by one event.
    read = partial(store.read, stream, last=EVERY)
    decide = partial(store.decide, decision, stream)
    times = [(millis_of(read), millis_of(decide)) for _ in range(EVERY)]
    for name, part in (("shortest", times[:ROUNDS]), ("all", times), ("longest", times[-ROUNDS:])):
        reads, decisions = (statistics.median(column) for column in zip(*part, strict=True))
        print(f"{name} tails: decision {decisions:.2f} ms, read {reads:.2f} ms, ratio {decisions / reads:.2f}")


if __name__ == "__main__":
    main(*sys.argv[1:])
