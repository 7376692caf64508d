import asyncio
from contextlib import suppress
from datetime import datetime

import pytest
import redis
from fake_server import Error, row, scan
from sierradb import AsyncStore, NewEvent, SierraError, Store

EVENT = NewEvent("Added")


@pytest.fixture
def store(server):
    with Store.connect(server.url) as store:
        yield store


def add(tx, *streams):
    count = sum(len(events) for events in tx.read_many(*streams))
    tx.append(streams[0], EVENT)
    return count


@pytest.mark.parametrize(
    ("operation", "round_trips"),
    [
        (lambda store: store.append("a", EVENT), 1),
        (lambda store: store.append("a", EVENT, EVENT, expected=-1), 1),
        (lambda store: store.read("a", last=1), 1),
        (lambda store: store.read_many("a", "b"), 1),
        (lambda store: store.decide(add, "a"), 2),
        (lambda store: store.decide(add, "a", "b"), 2),
    ],
)
def test_round_trips(store, monkeypatch, operation, round_trips):
    store.append("a", EVENT, EVENT)  # opens the connection, and tests MULTI
    requests = []
    send = redis.Connection.send_packed_command
    monkeypatch.setattr(redis.Connection, "send_packed_command", lambda *args, **kw: requests.append(send(*args, **kw)))
    operation(store)
    assert len(requests) == round_trips


def test_conflict_reads_only_new_events_and_restores_modified_data(store, server):
    server.script("ESCAN", scan(row(0, "[10]"), row(1, "[20]")), scan(row(1, "[20]"), row(2, "[30]")))
    server.script("EMAPPEND", Error("WRONGVER current stream version is 2"))

    def consume(tx):
        tx.append("cart", EVENT)
        return [event.data.pop() for event in tx.read("cart")]

    assert store.decide(consume) == [10, 20, 30]
    assert [command.split()[2] for command in server.received("ESCAN")] == ["0", "1"]


def test_read_waits_for_a_missing_last_event(store, server):
    server.script("ESCAN", scan(row(0), last_version=1), scan(first_version=0, last_version=1), scan(row(1), row(2)))
    assert [event.version for event in store.read("cart")] == [0, 1]


def test_trim_between_pages_leaves_no_gap(store, server):
    server.script("ESCAN", scan(row(0), has_more=1, last_version=2), scan(row(2), first_version=2))
    assert [event.version for event in store.read("cart", allow_trimmed=True)] == [2]


def test_exception_of_a_decision_is_unchanged(store):
    with pytest.raises(StopIteration):
        store.decide(lambda tx: next(iter([])))


def test_async_code_is_refused(store):
    async def decision(tx):
        tx.append("cart", EVENT)

    with pytest.raises(TypeError, match="AsyncStore"):
        store.decide(decision)
    with pytest.raises(TypeError, match="AsyncStore"):
        Store(redis.asyncio.Redis())


def test_finished_transaction_refuses_appends(connect, server):
    tx = connect(server.url).decide(lambda tx: tx)
    with pytest.raises(SierraError, match="FINISHED"):
        tx.append("cart", EVENT)


def test_generator_is_refused(connect, server):
    with pytest.raises(TypeError, match="generator"):
        connect(server.url).decide(lambda tx: (yield tx.append("cart", EVENT)))


@pytest.mark.parametrize("due", [30, "PT1M", datetime(2030, 1, 1)])
def test_ambiguous_deadline_is_refused(store, due):
    with pytest.raises((TypeError, ValueError), match="deadline"):
        store.decide(lambda tx: tx.set_deadline("cart", due, EVENT))


async def execute_async(server, decision, **options):
    async with AsyncStore.connect(server.url) as store:
        return await store.execute(decision, **options)


@pytest.mark.parametrize(
    "decision",
    [
        lambda tx: bool(tx.read("cart")),
        lambda tx: bool(tx.read_many("cart")),
        lambda tx: bool(asyncio.create_task(tx.read("cart"))),
        lambda tx: tx.read("cart") and 1 / 0,
    ],
)
def test_read_that_is_not_awaited_stores_no_receipt(server, decision):
    server.defaults["ESCAN"] = scan()
    with pytest.raises(TypeError, match="awaited"):
        asyncio.run(execute_async(server, decision, key="request", fingerprint="a"))
    assert not server.received("EAPPEND")


def test_canceled_and_failed_reads_are_accepted(server):
    async def cancel(tx):
        asyncio.create_task(tx.read("cart")).cancel()

    async def fail(tx):
        with suppress(SierraError):
            await asyncio.gather(tx.read("a"), tx.read("b"))

    server.script("ESCAN", Error("NOPERM no permission"))
    for decision in (cancel, fail):
        assert asyncio.run(execute_async(server, decision)).partition is None
