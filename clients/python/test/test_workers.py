import asyncio
import sys
import threading
import time
from datetime import timedelta
from types import SimpleNamespace

import pytest
from fake_server import SILENCE, Error, page
from sierradb import AsyncStore, Delay, Park, Store, time_left
from sierradb._batch import Batch


@pytest.fixture
def stop():
    return threading.Event()


def batch_of(streams, clock, timeout=None):
    events = [SimpleNamespace(partition=0, sequence=i, stream=name, version=0) for i, name in enumerate(streams)]
    return Batch(events, "token", timeout, lambda: clock.now)


def settlement(server):
    """Returns the rejections of the poll with which the worker has left."""
    poll = server.received("EFEED")[-1]
    assert poll.endswith("LEAVE")
    return poll.split("ACK token")[1].removesuffix("LEAVE").strip()


def test_each_stream_has_one_running_event():
    batch = batch_of("aab", SimpleNamespace(now=0))
    first = batch.begin()
    assert (batch.begin().stream, batch.begin()) == ("b", None)
    batch.finish(first)
    assert batch.begin().sequence == 1


def test_slow_page_releases_the_rest():
    clock = SimpleNamespace(now=0)
    batch = batch_of("abb", clock)
    batch.finish(batch.begin())
    clock.now = 5
    assert batch.begin() is None
    assert batch.settlement(can_release=True) == ["ACK", "token", "REJECT", 0, 1, "", "RELEASE"]


def test_timeout_ends_the_extensions_and_rejects_a_late_success():
    clock = SimpleNamespace(now=0)
    batch = batch_of("a", clock, timeout=60)
    event = batch.begin()
    assert batch.needs_extension()
    clock.now = 60
    assert not batch.needs_extension()
    batch.finish(event)
    assert b"timeout of 60 seconds" in batch.settlement(can_release=True)[-1]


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


@pytest.mark.parametrize("refusal", ["INVALIDARG expected AFTER, got 'RELEASE'", "TRYAGAIN RELEASE needs support"])
def test_refused_release_becomes_a_delay(connect, server, stop, refusal):
    server.script("EFEED", page("a", "b"), Error(refusal))
    connect(server.url).work("mail", "a", lambda event: stop.set(), stop=stop)
    assert settlement(server).endswith("DELAY 1")


def test_options_and_default_names(connect, server):
    for stop in (threading.Event(), threading.Event()):
        server.script("EFEED", page("a"))
        options = {"start": "latest", "max_deliveries": 5, "stop": stop}
        connect(server.url).work("mail", handler=lambda event, stop=stop: stop.set(), **options)
    assert "MAXDELIVERIES 5 FROM LATEST" in server.received("EFEED")[0]
    assert len({poll.split()[3] for poll in server.received("EFEED")}) == 2


@pytest.mark.parametrize(("reply", "is_created"), [(0, False), (Error("NOTFOUND no such group"), True)])
def test_old_server_gets_the_limit_only_for_a_new_group(connect, server, stop, reply, is_created):
    server.script("EFEED", Error("INVALIDARG expected AFTER, got 'MAXDELIVERIES'"), page("a"))
    server.script("EGROUP", reply)
    connect(server.url).work("mail", "a", lambda event: stop.set(), max_deliveries=5, stop=stop)
    assert ("EGROUP mail MAXDELIVERIES 5" in server.received("EGROUP")) == is_created


def test_worker_leaves_through_another_node(connect, server, second_server, stop, monkeypatch):
    monkeypatch.setattr("sierradb._member._REQUEST_SECONDS", 1)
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
