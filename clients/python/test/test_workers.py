import asyncio
import sys
import threading
import time
from contextvars import ContextVar
from datetime import timedelta
from types import SimpleNamespace

import pytest
from fake_server import SILENCE, Error, group_info, page
from sierradb import AsyncStore, Delay, Filter, Park, SierraError, Store, time_left
from sierradb._consumers.schedule import Schedule

SUPERSEDED = Error("ERR all members must use the same NAMES. To replace the filter, poll with a FILTERVERSION above 1")


@pytest.fixture
def stop():
    return threading.Event()


def events_of(streams):
    return [SimpleNamespace(id=i, partition=0, sequence=i, stream=name, version=0) for i, name in enumerate(streams)]


def schedule_of(streams, clock, timeout=None, concurrency=8):
    schedule = Schedule(concurrency, timeout, lambda: clock.now)
    schedule.load(events_of(streams), "token")
    return schedule


def settlement(server):
    """Returns the rejections of the poll with which the worker has left."""
    poll = server.received("EFEED")[-1]
    assert poll.endswith("LEAVE")
    return poll.split("ACK token")[1].removesuffix("LEAVE").strip()


def test_each_stream_has_one_running_event():
    schedule = schedule_of("aab", SimpleNamespace(now=0))
    first = schedule.begin()
    assert (schedule.begin().stream, schedule.begin()) == ("b", None)
    schedule.finish(first)
    assert schedule.begin().sequence == 1


def test_slow_page_releases_the_rest():
    clock = SimpleNamespace(now=0)
    schedule = schedule_of("abb", clock)
    schedule.finish(schedule.begin())
    clock.now = 5
    assert schedule.begin() is None
    assert schedule.settlement() == ["ACK", "token", "REJECT", 0, 1, "", "RELEASE"]


def test_timeout_keeps_the_stream_and_rejects_a_late_success():
    clock = SimpleNamespace(now=0)
    schedule = schedule_of("a", clock, timeout=60)
    event = schedule.begin()
    assert schedule.is_running()
    clock.now = 60
    assert schedule.is_running()
    schedule.finish(event)
    assert b"timeout of 60 seconds" in schedule.settlement()[-1]


def test_rejections_hold_back_their_streams(connect, server, stop):
    server.script("EFEED", page(*"aabcde"))
    errors = {"a": ValueError("bad"), "b": Delay(timedelta(seconds=2), "later"), "c": Park("größe")}

    def handle(event):
        if event.stream in errors:
            raise errors.pop(event.stream)
        stop.set()

    connect(server.url).work("mail", "a", handle, stop=stop)
    assert settlement(server) == (
        "REJECT 0 0 ValueError('bad') REJECT 0 2 later DELAY 2000 REJECT 0 3 größe PARK REJECT 0 5  RELEASE"
    )


def test_options_and_default_names(connect, server):
    for stop in (threading.Event(), threading.Event()):
        server.script("EFEED", page("a"))
        options = {"start": "latest", "max_deliveries": 5, "stop": stop}
        connect(server.url).work("mail", handler=lambda event, stop=stop: stop.set(), **options)
    assert "MAXDELIVERIES 5 FROM LATEST" in server.received("EFEED")[0]
    assert len({poll.split()[3] for poll in server.received("EFEED")}) == 2


def test_worker_leaves_through_another_node(connect, server, second_server, stop, monkeypatch):
    monkeypatch.setattr("sierradb._consumers.member._REQUEST_SECONDS", 1)
    server.script("EFEED", page("a", "b"), SILENCE)
    connect(server.url, second_server.url).work("mail", "a", lambda event: stop.set(), stop=stop)
    assert settlement(second_server) == "REJECT 0 1  RELEASE"


def test_generator_is_refused_and_not_acknowledged(connect, server):
    server.script("EFEED", page("a"))
    with pytest.raises(TypeError, match="generator"):
        connect(server.url).work("mail", "a", lambda event: (yield))
    assert settlement(server) == "REJECT 0 0  RELEASE"


def test_end_of_the_event_loop_releases_running_events(server):
    server.script("EFEED", page(*"abcdefgh"))
    store = AsyncStore.connect(server.url)

    async def main():
        started = asyncio.Event()

        async def handle(event):
            started.set()
            await asyncio.sleep(3600)

        async def work():
            async with store:
                await store.work("mail", "a", handle, concurrency=8)

        worker = asyncio.create_task(work())
        await started.wait()
        return worker

    assert asyncio.run(main()).cancelled()
    assert settlement(server).count("RELEASE") == 8


def test_exit_counts_against_its_event(connect, server):
    server.script("EFEED", page("a", "b"))
    with pytest.raises(SystemExit):
        connect(server.url).work("mail", "a", lambda event: sys.exit(3))
    assert settlement(server) == "REJECT 0 0 SystemExit(3) REJECT 0 1  RELEASE"


def test_coroutine_is_refused_and_not_acknowledged(server):
    server.script("EFEED", page("a"))
    with Store.connect(server.url) as store, pytest.raises(TypeError, match="AsyncStore"):
        store.work("mail", "a", lambda event: asyncio.sleep(0))
    assert settlement(server) == "REJECT 0 0  RELEASE"


def test_threads_handle_streams_concurrently(server, stop):
    server.script("EFEED", page(*"aabc"))
    barrier = threading.Barrier(3, action=stop.set)
    with Store.connect(server.url) as store:
        store.work("mail", "a", lambda event: barrier.wait(30), concurrency=3, stop=stop)
    assert settlement(server) == "REJECT 0 1  RELEASE"


def test_time_left_ends_a_blocking_handler(server, stop):
    server.script("EFEED", page("a"))

    def handle(event):
        stop.set()
        while True:
            time.sleep(time_left())

    with Store.connect(server.url) as store:
        store.work("mail", "a", handle, timeout=0.01, stop=stop)
    assert "exceeded its timeout" in settlement(server)
    assert time_left() is None


def test_timeout_cancels_a_coroutine_and_waits_for_its_cleanup(server, stop):
    server.script("EFEED", page("a"))

    async def handle(event):
        try:
            await asyncio.Event().wait()
        finally:
            await asyncio.sleep(0.05)
            stop.set()

    async def main():
        async with AsyncStore.connect(server.url) as store:
            await store.work("mail", "a", handle, timeout=0.01, stop=stop)

    asyncio.run(main())
    assert "TimeoutError" in settlement(server)
    assert len(server.received("EFEED")) == 2


def test_canceled_worker_releases_its_running_events(server):
    server.script("EFEED", page("done", "failed", "slow", "last"))

    async def main():
        worker = asyncio.current_task()

        async def handle(event):
            if event.stream == "failed":
                raise asyncio.CancelledError
            if event.stream == "last":
                worker.cancel()
            if event.stream != "done":
                await asyncio.Event().wait()

        async with AsyncStore.connect(server.url) as store:
            await store.work("mail", "a", handle, concurrency=2)

    with pytest.raises(asyncio.CancelledError):
        asyncio.run(main())
    assert settlement(server) == "REJECT 0 1 CancelledError() REJECT 0 2  RELEASE REJECT 0 3  RELEASE"


def test_slow_handler_holds_its_stream_and_its_outcome_is_remembered():
    clock = SimpleNamespace(now=0)
    schedule = schedule_of("aa", clock)
    event = schedule.begin()
    assert not schedule.try_seal()
    clock.now = 1
    assert schedule.try_seal()
    assert schedule.holds() == ["HOLD", 0, "a"]

    schedule.finish(event, Park("bad"))
    assert schedule.settlement() == ["ACK", "token", "REJECT", 0, 0, "", "RELEASE"]
    schedule.load(events_of("aa"), "next")
    assert (schedule.begin(), schedule.holds(), schedule.has_outcomes()) == (None, [], False)
    assert schedule.settlement() == ["ACK", "next", "REJECT", 0, 0, b"bad", "PARK"]


def test_redelivery_of_a_running_stream_waits_and_keeps_its_order():
    clock = SimpleNamespace(now=0)
    schedule = schedule_of("aaa", clock)
    schedule.finish(schedule.begin())
    second = schedule.begin()
    clock.now = 1
    assert schedule.try_seal()
    schedule.load(events_of("aaa"), "next")
    assert schedule.begin() is None
    schedule.finish(second)
    first = schedule.begin()
    schedule.finish(first)
    assert (first.sequence, schedule.begin().sequence) == (0, 1)


def test_busy_worker_does_not_poll_and_unclaimed_outcomes_expire():
    clock = SimpleNamespace(now=0)
    schedule = schedule_of("ab", clock, concurrency=2)
    first, second = schedule.begin(), schedule.begin()
    clock.now = 1
    assert not schedule.try_seal()
    schedule.finish(first)
    assert schedule.try_seal()
    schedule.finish(second)
    for _ in range(200):
        assert schedule.has_outcomes()
        schedule.load([], "next")
    assert not schedule.has_outcomes()


@pytest.mark.parametrize("concurrency", [1, 2])
def test_end_of_the_grace_period_releases_a_blocking_handler(server, stop, concurrency):
    server.script("EFEED", page("a", "b"))
    barrier = threading.Barrier(concurrency, action=stop.set)

    def handle(event):
        barrier.wait(30)
        while True:
            time.sleep(time_left())

    with Store.connect(server.url) as store:
        store.work("mail", "a", handle, grace=0.01, concurrency=concurrency, stop=stop)
    assert settlement(server) == "REJECT 0 0  RELEASE REJECT 0 1  RELEASE"


@pytest.mark.parametrize(("grace", "seconds", "rejections"), [(30, 0.05, ""), (0.01, 3600, "REJECT 0 0  RELEASE")])
def test_close_waits_for_handlers_that_use_the_store(server, grace, seconds, rejections):
    server.script("EFEED", page("a"))

    async def main():
        started = asyncio.Event()

        async def handle(event):
            started.set()
            await asyncio.sleep(seconds)
            await store.read("a")

        async with AsyncStore.connect(server.url) as store:
            worker = asyncio.create_task(store.work("mail", "a", handle, grace=grace))
            await started.wait()
        assert settlement(server) == rejections
        await worker

    asyncio.run(main())


def test_handler_can_close_the_store(server):
    server.script("EFEED", page("a"))
    store = Store.connect(server.url)
    store.work("mail", "a", lambda event: store.close())
    assert settlement(server) == ""


def test_worker_leaves_despite_repeated_cancellation(server):
    server.script("EFEED", page("a"))

    async def main():
        worker = asyncio.current_task()

        def keep_canceling():
            if worker.cancel():
                worker.get_loop().call_later(0.001, keep_canceling)

        async with AsyncStore.connect(server.url) as store:
            await store.work("mail", "a", lambda event: keep_canceling() or asyncio.sleep(3600))

    with pytest.raises(asyncio.CancelledError):
        asyncio.run(main())
    assert settlement(server) == "REJECT 0 0  RELEASE"


@pytest.mark.parametrize(
    "replies",
    [
        [group_info(filter_version=1), group_info()],
        [Error("NOTFOUND no such group")],
        [Error("NOPERM no permission")] * 2,
        [group_info(filter_version=1, members=members) for members in (0, 1, 0, 0)],
    ],
    ids=["rollback", "deletion", "without EGROUP", "no members"],
)
def test_superseded_worker_resumes_without_polling_meanwhile(connect, server, stop, monkeypatch, caplog, replies):
    def lookups():
        return server.received("EGROUP").count("EGROUP mail INFO")

    monkeypatch.setattr("sierradb._consumers.group._CHECK_INTERVAL_SECONDS", 0)
    monkeypatch.setattr("sierradb._consumers.group.monotonic", lambda: 300 * lookups())
    server.script("EFEED", SUPERSEDED, page("a"))
    server.script("EGROUP", *replies)
    listed = {"group": "mail", "members": [], "filter": {"version": 0}, "backoff": 1000}
    server.script("ESUBS", Error("NOPERM no permission"), [listed])
    connect(server.url).work("mail", "a", lambda event: stop.set(), stop=stop)
    assert (lookups(), len(server.received("EFEED"))) == (len(replies), 3)
    assert "superseded" in caplog.text


def test_superseded_worker_stops_without_a_poll(connect, server, stop):
    server.script("EFEED", lambda command: stop.set() or SUPERSEDED)
    connect(server.url).work("mail", "a", print, stop=stop)
    assert len(server.received("EFEED")) == 1


def test_other_filter_of_the_same_version_ends_the_worker(connect, server):
    server.script("EFEED", SUPERSEDED)
    with pytest.raises(SierraError, match="FILTERVERSION"):
        connect(server.url).work("mail", "a", print, Filter(version=1))


@pytest.mark.parametrize("limit", [0, 5])
def test_other_delivery_limit_warns(connect, server, stop, caplog, limit):
    server.script("EFEED", page("a"))
    server.script("EGROUP", group_info(max_deliveries=limit, backoff=20))
    connect(server.url).work("mail", "a", lambda event: stop.set(), max_deliveries=5, stop=stop)
    assert ("EGROUP mail MAXDELIVERIES 5 BACKOFF 20" in caplog.text) == (limit != 5)


def test_delay_takes_seconds_and_refuses_other_values():
    assert Delay(1.5, "").after == timedelta(seconds=1.5)
    assert Delay(float("inf"), "").after == timedelta(days=1)
    for after in ("30", None, True, float("nan")):
        with pytest.raises((TypeError, ValueError), match="Delay"):
            Delay(after, "")


@pytest.mark.parametrize("concurrency", [1, 2])
def test_each_event_gets_a_fresh_copy_of_the_context(server, stop, concurrency):
    tenant, seen = ContextVar("tenant"), []

    def handle(event):
        seen.append(tenant.get())
        tenant.set("handler")
        if len(seen) == 3:
            stop.set()

    tenant.set("caller")
    server.script("EFEED", page("a", "a", "a"))
    with Store.connect(server.url) as store:
        store.work("group", handler=handle, concurrency=concurrency, stop=stop)
    assert [*seen, tenant.get()] == ["caller"] * 4
