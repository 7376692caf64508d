import asyncio
import os
import ssl
import threading
import time
from pathlib import Path

import pytest
import redis
from fake_server import DISCONNECT, SILENCE, Error
from sierradb import AsyncStore, DiskFullError, NewEvent, RetryTimeoutError, SierraError, Store, WrongVersionError
from sierradb._concurrency.permits import Permits
from sierradb._concurrency.signal import AsyncSignal

EVENT = NewEvent("Added")
TABLE = (Path(__file__).parents[2] / "error-replies.tsv").read_text(encoding="utf-8")
ERROR_REPLIES = [line.split("\t") for line in TABLE.splitlines() if not line.startswith("#")]


def replies(*kinds):
    return [(kind, reply) for kind, reply in ERROR_REPLIES if kind in kinds]


def forget_connections(store):
    """Makes the next call connect to the first address again."""
    getattr(store, "_store", store)._pool.router.listed[0].connections.clear()


async def until_received(server, name, count=1):
    while len(server.received(name)) < count:
        await asyncio.sleep(0.005)


@pytest.mark.parametrize(("kind", "reply"), replies("temporary", "unknown"))
def test_write_is_repeated_and_tracks_its_outcome(connect, server, kind, reply):
    server.script("EAPPEND", Error(reply), Error("NOPERM no permission"))
    with pytest.raises(SierraError) as raised:
        connect(server.url).append("cart", EVENT)
    first, second = server.received("EAPPEND")
    assert first == second
    assert getattr(raised.value, "outcome_unknown", False) == (kind == "unknown")


@pytest.mark.parametrize(("kind", "reply"), replies("disk", "conflict", "permanent"))
def test_write_fails_with_the_reply(connect, server, kind, reply):
    server.script("EAPPEND", Error(reply))
    with pytest.raises(SierraError) as raised:
        connect(server.url).append("cart", EVENT)
    assert str(raised.value) == reply.removeprefix("EXECABORT ")
    assert isinstance(raised.value, DiskFullError) == (kind == "disk")
    assert isinstance(raised.value, WrongVersionError) == (kind == "conflict")


@pytest.mark.parametrize(("kind", "reply"), replies("temporary", "unknown", "disk"))
def test_consumer_waits(server, kind, reply):
    server.script("EFEED", Error(reply))
    with Store.connect(server.url) as store:
        assert next(store.follow(name="balances")).token == "token"
    assert "NAME balances" in server.received("EFEED")[1]


@pytest.mark.parametrize("fault", [DISCONNECT, SILENCE, Error("TRYAGAIN no quorum")])
def test_moves_to_the_next_node_and_stays(connect, server, second_server, fault):
    server.script("EAPPEND", fault)
    store = connect(server.url + "?socket_timeout=1", second_server.url)
    store.append("cart", EVENT)
    store.append("cart", EVENT)
    assert server.received("EAPPEND") == second_server.received("EAPPEND")[:1]
    assert len(second_server.received("EAPPEND")) == 2


@pytest.mark.parametrize(("silent_from", "is_unknown"), [("INFO", False), ("EAPPEND", True)])
def test_timeout_reports_the_outcome_and_leaves_the_node(connect, server, second_server, silent_from, is_unknown):
    store = connect(server.url, second_server.url, timeout=1)
    store.read("cart")
    forget_connections(store)
    server.script(silent_from, SILENCE)
    with pytest.raises(RetryTimeoutError) as raised:
        store.append("cart", EVENT)
    assert raised.value.outcome_unknown == is_unknown
    store.append("cart", EVENT)
    assert len(second_server.received("EAPPEND")) == 1


@pytest.mark.parametrize("version", ["0.10.0", "0.10.12-SNAPSHOT", "0.2.0"])
def test_older_server_is_rejected_without_a_retry(connect, server, version):
    server.defaults["INFO"] = f"sierradb_version:{version}"
    with pytest.raises(SierraError) as raised:
        connect(server.url).append("cart", EVENT)
    assert str(raised.value) == (
        f"ERR the server runs SierraDB {version}, which is too old: upgrade the server to 0.11.0 or later"
    )
    assert (len(server.received("INFO")), server.received("EAPPEND")) == (1, [])


@pytest.mark.parametrize(
    "info",
    ["sierradb_version:0.11.0-SNAPSHOT", "sierradb_version:1.0.0-rc.1", "sierradb_version:dev", Error("NOPERM no")],
)
def test_newer_or_unknown_release_is_accepted(connect, server, info):
    server.defaults["INFO"] = info
    store = connect(server.url)
    assert store.append("cart", EVENT) == store.append("cart", EVENT) == 1
    assert len(server.received("INFO")) == 1


def test_user_without_multi_sends_no_write(connect, server):
    server.script("MULTI", Error("NOPERM no permission"))
    with pytest.raises(SierraError, match="NOPERM"):
        connect(server.url).append("cart", EVENT, EVENT)
    assert not server.received("EAPPEND")


def test_constructor_copies_the_client_and_leaves_it_unchanged(server):
    pool = redis.BlockingConnectionPool.from_url(server.url, client_name="shop", decode_responses=True)
    client = redis.Redis(connection_pool=pool)
    settings = dict(pool.connection_kwargs)
    with Store(client) as store:
        assert store.read("cart")[0].payload == b"{}"
    assert "CLIENT SETNAME shop" in server.received("CLIENT")
    assert pool.connection_kwargs == settings


def test_request_starts_no_thread(server, monkeypatch):
    with Store.connect(server.url) as store:
        store.read("cart")
        monkeypatch.delattr(threading.Thread, "start")
        assert store.append("cart", EVENT) == 1


def test_forked_process_opens_its_own_connection(server, monkeypatch):
    with Store.connect(server.url) as store:
        store.read("cart")
        monkeypatch.setattr(os, "getpid", lambda: -1)
        store.read("cart")
    assert len(server.received("INFO")) == 2


@pytest.mark.parametrize("password", ["s3cret/x", "1234?s3cret", "s3cret#x"])
def test_malformed_url_does_not_reveal_the_password(password):
    with pytest.raises(ValueError, match="percent-encoded") as raised:
        Store.connect(f"redis://app:{password}@127.0.0.1:9090")
    assert "s3cret" not in str(raised.value)


def test_closed_store_refuses_calls(connect, server):
    store = connect(server.url)
    store.close()
    with pytest.raises(SierraError, match="CLOSED"):
        store.read("cart")


def test_polls_and_canceled_calls_keep_no_slot(server):
    server.script("EFEED", SILENCE)
    server.script("EAPPEND", SILENCE)

    async def main():
        async with AsyncStore(redis.asyncio.Redis.from_url(server.url, max_connections=1)) as store:
            poll = asyncio.ensure_future(anext(store.follow()))
            await until_received(server, "EFEED")
            sent = asyncio.create_task(store.append("sent", EVENT))
            waiting = asyncio.create_task(store.append("waiting", EVENT))
            await until_received(server, "EAPPEND")
            assert not poll.done()
            for task in (waiting, sent, poll):
                task.cancel()
                await asyncio.wait([task])
            await store.append("last", EVENT)

    asyncio.run(asyncio.wait_for(main(), 30))
    assert [command.split()[1] for command in server.received("EAPPEND")] == ["sent", "last"]


@pytest.mark.parametrize("silent_from", ["INFO", "EAPPEND"])
def test_canceled_calls_reveal_a_silent_node(server, second_server, monkeypatch, silent_from):
    monkeypatch.setattr("sierradb._routing.discovery._WATCH_SECONDS", 600)

    async def main():
        async with AsyncStore.connect(server.url, second_server.url) as store:
            await store.read("cart")
            forget_connections(store)
            server.commands.clear()
            server.defaults[silent_from] = SILENCE
            for count in (1, 2):
                call = asyncio.create_task(store.append("cart", EVENT))
                await until_received(server, silent_from, count)
                call.cancel()
                await asyncio.wait([call])
                monkeypatch.setattr("sierradb._routing.router.monotonic", lambda: time.monotonic() + 10)
            await store.append("cart", EVENT)

    asyncio.run(asyncio.wait_for(main(), 30))
    assert len(server.received(silent_from)) == 2


def test_burst_opens_few_connections_and_leaves_a_silent_node_together(server, second_server, monkeypatch):
    monkeypatch.setattr("sierradb._routing.discovery._WATCH_SECONDS", 600)

    async def main():
        async with AsyncStore.connect(server.url + "?socket_timeout=1", second_server.url) as store:
            await store.read("cart")
            forget_connections(store)
            server.commands.clear()
            server.defaults["INFO"] = SILENCE
            await asyncio.gather(*(store.append("cart", EVENT) for _ in range(30)))

    asyncio.run(main())
    assert len(server.received("INFO")) <= 4


def test_waiter_that_is_canceled_with_its_permit_passes_it_on():
    async def main():
        permits = Permits(0)
        first, second = (asyncio.create_task(permits.take(AsyncSignal, 30)) for _ in range(2))
        await asyncio.sleep(0)
        permits.give_back()
        first.cancel()
        assert await second and first.cancelled()

    asyncio.run(main())


def test_connections_share_a_tls_context(connect, server, monkeypatch):
    contexts = []

    def create_context():
        contexts.append(ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT))
        return contexts[-1]

    monkeypatch.setattr(ssl, "create_default_context", create_context)
    monkeypatch.setattr(server, "verify_request", lambda *request: False)
    with pytest.raises(RetryTimeoutError):
        connect(server.url.replace("redis:", "rediss:"), timeout=0.2).read("cart")
    assert len(contexts) <= 1


@pytest.mark.parametrize("fault", [DISCONNECT, SILENCE])
def test_works_without_private_attributes(connect, server, second_server, monkeypatch, fault):
    monkeypatch.setattr("sierradb._routing.connection._private", lambda *arguments: None)
    server.script("EAPPEND", fault)
    assert connect(server.url + "?socket_timeout=0.2", second_server.url).append("cart", EVENT, EVENT) == 1
