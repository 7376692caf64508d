"""What only the in-memory stores do. `test_contract.py` compares the rest with a server."""

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta

import pytest
from sierradb import AsyncStore, NewEvent, SierraError, Store
from sierradb.testing import AsyncMemoryStore, MemoryStore

DAY = timedelta(days=1)
TICK = timedelta(milliseconds=1)


def test_deadlines_fire_in_order_at_their_due_times():
    store = MemoryStore(frozen=True)
    store.append("start", NewEvent("Started"))
    start = store.read("start")[0].time
    store.decide(lambda tx: tx.set_deadline("{1}late", start + 2 * DAY, NewEvent("Due")))
    store.decide(lambda tx: tx.set_deadline("{1}early", DAY, NewEvent("Due")))
    store.advance(DAY - TICK)
    assert store.read("{1}early") == []
    store.advance(2 * DAY + TICK)
    store.append("{1}now", NewEvent("Added"))
    events = [event for (event,) in store.read_many("{1}early", "{1}late", "{1}now")]
    assert [event.time - start for event in events] == [DAY, 2 * DAY, 3 * DAY]
    assert events == sorted(events, key=lambda event: event.sequence)


def test_async_decisions_conflict_and_survive_their_event_loop():
    store, attempts = AsyncMemoryStore(), []

    async def count(tx):
        attempts.append(len(await tx.read("a")))
        tx.append("a", NewEvent("Added"))
        tx.set_deadline("a", DAY, NewEvent("Due"))

    async def main():
        await asyncio.gather(store.decide(count), store.decide(count))

    asyncio.run(main())
    store.advance(DAY)
    assert attempts == [0, 0, 1]
    assert [event.name for event in asyncio.run(store.read("a"))] == ["Added", "Added", "Due"]


@pytest.mark.parametrize("frozen", [False, True])
def test_clock_is_the_real_time_plus_all_advances_unless_frozen(monkeypatch, frozen):
    real = [datetime(2030, 1, 1, tzinfo=UTC)]
    monkeypatch.setattr("sierradb.testing._real_time", lambda: real[-1])
    store = MemoryStore(frozen=frozen)
    store.decide(lambda tx: tx.set_deadline("a", 2 * DAY, NewEvent("Due")))
    store.advance(DAY)
    for real_time in (real[0] + 3 * DAY, real[0]):  # the clock does not follow a step backward
        real.append(real_time)
        store.append("b", NewEvent("Added"))
    times = [event.time - real[0] for event in store.read("a") + store.read("b")]
    assert times == ([DAY, DAY] if frozen else [2 * DAY, 4 * DAY, 4 * DAY])


def test_event_loops_in_several_threads_share_a_store():
    store, all_loops_run = AsyncMemoryStore(timeout=120), threading.Barrier(4)

    async def count(tx):
        tx.append("a", NewEvent("Counted", len(await tx.read("a"))))

    async def main():
        await store.read("a")
        all_loops_run.wait(60)
        await asyncio.gather(*(store.decide(count) for _ in range(10)))

    with ThreadPoolExecutor(4) as threads:
        list(threads.map(lambda _: asyncio.run(main()), range(4)))
    assert [event.data for event in asyncio.run(store.read("a"))] == list(range(40))


def test_stores_are_independent():
    MemoryStore().append("a", NewEvent("Added"))
    assert MemoryStore().read("a") == []


@pytest.mark.parametrize(("kind", "base"), [(MemoryStore, Store), (AsyncMemoryStore, AsyncStore)])
def test_mistakes(kind, base):
    store = kind()
    assert isinstance(store, base)
    for method in ("project", "work", "follow", "wait_for", "reset"):
        with pytest.raises(SierraError, match="call the handler with the events of read"):
            getattr(store, method)("name")
    with pytest.raises(TypeError, match="has no server"):
        kind.connect("redis://127.0.0.1:1")
    with pytest.raises(TypeError, match="must be a timedelta"):
        store.advance(60)
    with pytest.raises(ValueError, match="must not be negative"):
        store.advance(-TICK)
