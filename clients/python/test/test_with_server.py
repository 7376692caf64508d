"""Tests against the server at STORE_URL."""

import asyncio
import hashlib
import threading
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from uuid import uuid4

import pytest
from sierradb import (
    AsyncStore,
    Filter,
    KeyReusedError,
    NewEvent,
    Outcome,
    SierraError,
    Store,
    TrimmedError,
    WrongVersionError,
)

EVENT = NewEvent("Added", 1)


@pytest.fixture(params=[2, 3], ids=["RESP2", "RESP3"])
def store(request, url):
    with Store.connect(url, protocol=request.param, timeout=120) as store:
        yield store


def versions(events):
    return [event.version for event in events]


def test_ranges(store, command, stream):
    assert store.read(stream, last=1) == []
    for _ in range(3):
        store.append(stream, *[EVENT] * 400)
    for first in (0, 1195, 1200):
        command("ETRIM", stream, "KEEP", 1200 - first)
        for after in (-1, 0, 1197, 1199, 5000):
            remaining = list(range(max(first, after + 1), 1200))
            assert versions(store.read(stream, after=after, allow_trimmed=True)) == remaining
            for last in (1, 10, 1100):
                assert versions(store.read(stream, after=after, last=last, allow_trimmed=True)) == remaining[-last:]


def test_only_the_requested_range_must_be_complete(store, command, stream):
    def read(**options):
        return versions(store.decide(lambda tx: tx.read(stream, **options)))

    store.append(stream, *[EVENT] * 4)
    command("ETRIM", stream, "KEEP", 2)
    assert read(after=1) == read(last=2) == read(allow_trimmed=True) == [2, 3]
    for options in ({}, {"after": 0}, {"after": 4}, {"last": 3}):
        with pytest.raises(TrimmedError):
            read(**options)

    command("ETRIM", stream, "ALL")
    assert store.append(stream, EVENT, EVENT, expected=-1) == 5
    assert read() == read(last=3) == [4, 5]
    with pytest.raises(TrimmedError):
        read(after=3)
    with pytest.raises(WrongVersionError):
        store.append(stream, EVENT, EVENT, expected=-1)


@pytest.mark.parametrize(
    ("trim", "appends", "seen"),
    [("KEEP 9", True, [0, 1, 2]), ("KEEP 1", True, [1, 2]), ("ALL", True, [2]), ("ALL", False, [])],
)
def test_change_during_a_decision(store, command, stream, trim, appends, seen):
    store.append(stream, EVENT, EVENT)
    attempts = []

    def decision(tx):
        attempts.append(versions(tx.read(stream, allow_trimmed=True)))
        if len(attempts) == 1:
            command("ETRIM", stream, *trim.split())
            if appends:
                store.append(stream, EVENT)
        tx.append(stream, EVENT)

    store.decide(decision)
    assert attempts == [[0, 1], seen]


def test_erased_contents_are_not_reused_after_a_conflict(store, stream):
    store.append(stream, NewEvent("Registered", "ada"))

    def decision(tx):
        contents = [event.data for event in tx.read(stream, allow_erased=True)]
        if contents == ["ada"]:
            store.erase(stream)
            store.append(stream, EVENT)
        tx.append(stream, EVENT)
        return contents

    assert store.decide(decision) == [None, 1]


def test_life_of_a_receipt(connect, url, command, stream):
    store = connect(url)
    key = stream + "request"

    def decision(tx):
        tx.append(stream, EVENT, NewEvent("Added", metadata="own"))
        return (Decimal("1.50"),)

    assert store.execute(decision, key=key, fingerprint="a", metadata="trace") == Outcome(["1.50"], {stream: 1})
    assert store.execute(decision, key=key, fingerprint=b"a") == Outcome(["1.50"], {stream: 1}, repeated=True)
    events, (receipt,) = store.read_many(stream, key)
    assert [event.meta for event in events] == ["trace", "own"]
    assert receipt.data == {
        "fingerprint": hashlib.sha256(b"a").hexdigest(),
        "result": ["1.50"],
        "versions": {stream: 1},
    }
    with pytest.raises(KeyReusedError):
        store.execute(decision, key=key, fingerprint="b")

    assert store.erase(key) == 1
    with pytest.raises(SierraError, match="ERASED"):
        store.execute(decision, key=key, fingerprint="a")
    command("ETRIM", key, "KEEP", 0)
    assert store.execute(decision, key=key, fingerprint="a").versions == {stream: 3}


def test_key_needs_the_tag(store, stream):
    with pytest.raises(SierraError, match="tag"):
        store.execute(lambda tx: tx.append(stream, EVENT), key=str(uuid4()), fingerprint="a")
    assert store.read(stream) == []


def test_racing_repetitions_get_one_result(url, stream):
    async def claim(tx):
        if await tx.read(stream):
            raise ValueError("taken")
        tx.append(stream, EVENT)
        return uuid4()

    async def main():
        async with AsyncStore.connect(url, max_connections=4, timeout=120) as store:
            return await asyncio.gather(
                *(store.execute(claim, key=stream + "request", fingerprint="a") for _ in range(20))
            )

    outcomes = asyncio.run(main())
    assert len({outcome.result for outcome in outcomes}) == 1
    assert sum(outcome.repeated for outcome in outcomes) == 19


@pytest.mark.parametrize("reads", [True, False])
def test_repeated_event_id_warns(store, stream, caplog, reads):
    event = NewEvent("Added", id=uuid4())

    def decision(tx):
        if reads:
            tx.read(stream)
        tx.append(stream, event)

    for warnings in (0, 1):
        store.decide(decision)
        assert caplog.text.count("repeated an event id") == warnings
    assert len(store.read(stream)) == 1


def test_stopped_workers_pass_on_their_events(connect, url, stream):
    store = connect(url)
    store.append(stream, EVENT, EVENT, EVENT)
    handled = []
    stop = threading.Event()

    def handle(event):
        handled.append(event)
        stop.set()

    group = uuid4().hex
    for _ in range(3):
        stop.clear()
        store.work(group, None, handle, Filter(prefixes=[stream]), max_deliveries=2, concurrency=2, stop=stop)
    assert handled == store.read(stream)


def test_decision_on_a_stream_named_like_an_option(store):
    def decision(tx):
        tx.append("metadata", EVENT, EVENT)
        return len(tx.read("metadata"))

    outcome = store.execute(decision)
    assert outcome.versions == {"metadata": outcome.result + 1}


def test_outcome_has_the_position_of_the_last_event(store, stream):
    def position(value):
        return value.partition, value.sequence

    def decision(tx):
        tx.read(stream)
        tx.append(stream, EVENT, EVENT)

    assert position(store.execute(decision)) == position(store.read(stream)[-1])
    for _ in range(2):
        assert position(store.execute(decision, key=stream + "key", fingerprint="a")) == position(
            store.read(stream + "key")[0]
        )


def test_absolute_deadline_and_cancellation(store, command, stream):
    due = datetime.now(UTC).replace(microsecond=0) + timedelta(days=1)
    millis = f"{due.timestamp():.0f}000"
    store.decide(lambda tx: tx.set_deadline(stream, due, EVENT))
    assert millis in str(command("ELATERS", "PREFIX", stream))
    store.decide(lambda tx: (tx.read(stream), tx.cancel_deadline(stream)))
    assert millis not in str(command("ELATERS", "PREFIX", stream))


def test_follow_from_the_latest_event(store, stream):
    store.append(stream, EVENT)
    pages = store.follow(filter=Filter(prefixes=[stream]), start="latest")
    assert next(pages).events == []
    store.append(stream, EVENT)
    assert versions(next(page.events for page in pages if page.events)) == [1]


def test_burst_takes_turns(url, stream, monkeypatch):
    monkeypatch.setattr("sierradb._concurrency.turns._TURN_SECONDS", 120)
    runs = []

    async def count(tx):
        runs.append(None)
        tx.append(stream, NewEvent("Counted", len(await tx.read(stream))))

    async def main():
        async with AsyncStore.connect(url, timeout=120) as store:
            await asyncio.gather(*(store.decide(count) for _ in range(50)))
            return await store.read(stream)

    assert [event.data for event in asyncio.run(main())] == list(range(50))
    assert len(runs) <= 3 * 50


def test_threads_decide_on_streams_in_any_order(store, stream, monkeypatch):
    monkeypatch.setattr("sierradb._concurrency.turns._TURN_SECONDS", 3600)

    def count(tx, suffixes):
        for suffix in suffixes:
            tx.append(stream + suffix, NewEvent("Counted", len(tx.read(stream + suffix))))

    with ThreadPoolExecutor(12) as threads:
        list(threads.map(lambda suffixes: store.decide(count, suffixes), ["ab", "ba", "bc", "ca"] * 6))
    assert [event.data for event in store.read(stream + "a")] == list(range(18))
    assert not store._pool.turns.queues


def test_hanging_handler_holds_up_only_its_stream_and_a_stop_repeats_nothing(store, stream):
    store.append(stream, NewEvent("Slow"), NewEvent("Later"))
    handled = []
    stop = threading.Event()

    def handle(event):
        if event.name == "Slow":
            store.append(stream + "other", NewEvent("Other"))
            stop.wait(60)
        handled.append(event.name)
        stop.set()

    group = uuid4().hex
    for _ in range(2):
        stop.clear()
        store.work(group, None, handle, Filter(prefixes=[stream]), concurrency=2, stop=stop)
    assert handled == ["Other", "Slow", "Later"]
