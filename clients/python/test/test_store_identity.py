"""A client stays with its store, against fake servers."""

import asyncio
import time
from contextlib import ExitStack, closing, suppress

import pytest
import redis
from bookings import until
from fake_cluster import FakeCluster
from fake_server import DISCONNECT, SILENCE, Error, FakeServer
from sierradb import AsyncStore, RetryTimeoutError, SierraError, Store
from sierradb._concurrency.deadline import STOP_POLL_SECONDS
from sierradb._routing.election import Election
from test_routing import EVENT, STREAMS, await_routes, keep_reading, pool_of, reaches, stop_refreshes

WRONG_PASSWORD = Error("WRONGPASS invalid username-password pair or user is disabled.")


@pytest.fixture(autouse=True)
def frequent_checks(monkeypatch):
    monkeypatch.setattr("sierradb._routing.schedule._MIN_INTERVAL_SECONDS", 0.01)
    monkeypatch.setattr("sierradb._routing.discovery._WATCH_SECONDS", 0.02)
    monkeypatch.setattr("sierradb._routing.pool._TRUSTED_IDLE_SECONDS", 0)
    monkeypatch.setattr("sierradb._routing.election._PATIENCE_SECONDS", 600)


@pytest.fixture
def serve():
    """Starts a single server for each store id."""
    with ExitStack() as stack:
        yield lambda *ids: [lead_to(stack.enter_context(closing(FakeServer())), each) for each in ids]


@pytest.fixture
def nodes():
    with closing(FakeCluster()) as cluster:
        cluster.store = {"store_id": "a", "store_ancestors": []}
        yield cluster.nodes


def lead_to(server, store_id, *ancestors):
    server.defaults["HELLO"] = {"proto": 3, "store_id": store_id, "store_ancestors": list(ancestors)}
    return server


def replace(server, store_id, *ancestors):
    lead_to(server, store_id, *ancestors).disconnect()


def stop(server):
    server.defaults["HELLO"] = DISCONNECT
    server.disconnect()


def urls(servers):
    return [server.url for server in servers]


def appends(servers):
    return [len(server.received("EAPPEND")) for server in servers]


def mismatch(server, other, own):
    return (
        f"{server.url.removeprefix('redis://')} leads to store {other}, but this client uses store {own}. "
        "If the store was replaced on purpose, restart the application"
    )


def failure_of_read(store):
    with pytest.raises(RetryTimeoutError) as raised:
        store.read("cart")
    return str(raised.value)


def await_read(store):
    """Repeats the read, because a busy machine can use up a short timeout."""

    def succeeds():
        with suppress(SierraError):
            return store.read("cart")

    until(succeeds)


@pytest.mark.parametrize("protocol", [2, 3])
def test_majority_wins_and_the_other_store_is_logged_once(connect, serve, caplog, protocol):
    foreign, first, _ = servers = serve("b", "a", "a")
    store = connect(*urls(servers), protocol=protocol)
    store.append("cart", EVENT)
    stop(first)
    for _ in range(3):
        store.append("cart", EVENT)
    assert not foreign.received("EAPPEND")
    keep_reading(store, lambda: mismatch(foreign, "b", "a") in caplog.text)
    assert caplog.text.count("leads to store") == 1


def test_tie_fails_until_it_is_resolved(connect, serve):
    servers = serve("a", "b")
    store = connect(*urls(servers))
    with pytest.raises(SierraError, match=r"different stores: a at 127.0.0.1:\d+, b at 127.0.0.1:\d+\. List only"):
        store.append("cart", EVENT)
    replace(servers[1], "a")
    await_read(store)
    assert appends(servers) == [0, 0]


def test_silent_address_fails_no_start_with_a_short_timeout(connect, serve, monkeypatch):
    now = 0
    count_votes = Election._count

    def count_votes_later(election):
        nonlocal now
        if election._outcomes and not election.has_ended:
            now += STOP_POLL_SECONDS
        count_votes(election)

    monkeypatch.setattr(Election, "_count", count_votes_later)
    monkeypatch.setattr("sierradb._concurrency.deadline.monotonic", lambda: now)
    monkeypatch.setattr("sierradb._routing.election.monotonic", lambda: now)
    monkeypatch.setattr("sierradb._routing.election._PATIENCE_SECONDS", 8 * STOP_POLL_SECONDS)
    monkeypatch.setattr("sierradb._routing.discovery._STOP_SECONDS", 0)
    servers = serve("a", "a")
    servers[0].defaults["HELLO"] = SILENCE
    connect(*urls(servers), timeout=4 * STOP_POLL_SECONDS).append("cart", EVENT)
    assert appends(servers) == [0, 1]


def test_votes_of_an_interrupted_start_choose_no_store(serve):
    foreign, *own = servers = serve("b", "a", "a")
    for server in own:
        server.script("INFO", SILENCE)
    store = AsyncStore.connect(*urls(servers))

    async def give_up():
        call = asyncio.create_task(store.read("cart"))
        while not (pool_of(store).router.listed[0].idle and all(server.received("INFO") for server in own)):
            await asyncio.sleep(0.005)
        call.cancel()

    async def append():
        async with store:
            await store.append("cart", EVENT)

    asyncio.run(give_up())
    asyncio.run(append())
    assert not foreign.received("EAPPEND")


@pytest.mark.parametrize("count", [1, 2])
def test_start_waits_for_a_node_that_has_not_joined(connect, serve, count):
    servers = serve(*[""] * count)
    servers[0].defaults["INFO"] = lambda command: (len(servers[0].sessions) < 3 or lead_to(servers[0], "a")) and ""
    connect(*urls(servers)).append("cart", EVENT)
    assert not any(command[0] == "EAPPEND" for session in servers[0].sessions[:2] for command in session.commands)


def test_wrong_password_is_final_unless_another_address_works(connect, serve):
    foreign, own = servers = serve("b", "a")
    foreign.defaults["HELLO"] = WRONG_PASSWORD
    store = connect(*urls(servers))
    own.script("EAPPEND", DISCONNECT, DISCONNECT)
    store.append("cart", EVENT)
    own.defaults["HELLO"] = WRONG_PASSWORD
    own.disconnect()
    for each in (store, connect(*urls(servers))):
        with pytest.raises(SierraError, match=r"^WRONGPASS"):
            each.read("cart")


def test_proxy_without_hello_counts_as_a_server_without_an_id(connect, server):
    server.defaults["HELLO"] = Error("ERR unknown command 'HELLO'")
    connect(server.url, protocol=2).append("cart", EVENT)


def test_replaced_server_gets_no_request_and_the_client_returns(connect, serve):
    (server,) = serve("a")
    store = connect(server.url, timeout=0.2)
    await_read(store)
    replace(server, "b")
    server.commands.clear()
    until(lambda: mismatch(server, "b", "a") in failure_of_read(store))
    with pytest.raises(RetryTimeoutError, match="nothing was stored"):
        store.append("cart", EVENT)
    assert {command[0] for command in server.commands} <= {"HELLO", "INFO", "CLIENT"}
    replace(server, "a")
    await_read(store)


def test_consumer_of_a_redis_client_waits_for_its_store(serve, caplog):
    (server,) = serve("a")
    with Store(redis.Redis.from_url(server.url)) as store:
        pages = store.follow()
        next(pages)
        foreign = {"proto": 3, "store_id": "b", "store_ancestors": []}
        server.script("HELLO", *[foreign] * 4)
        server.disconnect()
        next(pages)
    assert mismatch(server, "b", "a") in caplog.text
    assert not any(command[0] == "EFEED" for command in server.sessions[1].commands)


def test_redis_py_does_not_reconnect_by_itself(serve, monkeypatch):
    monkeypatch.setattr("sierradb._routing.pool._TRUSTED_IDLE_SECONDS", 600)
    (server,) = serve("a")
    with Store.connect(server.url, timeout=0.2) as store:
        await_read(store)
        lead_to(server, "b")
        pool_of(store).router.current.idle[-1]._redis.disconnect()
        failure_of_read(store)


def test_client_that_started_with_an_older_server_learns_the_id(connect, server):
    store = connect(server.url, timeout=0.2)
    await_read(store)
    replace(server, "a")
    await_read(store)
    replace(server, "b")
    until(lambda: mismatch(server, "b", "a") in failure_of_read(store))


def test_cluster_is_kept_when_its_listed_node_is_replaced(connect, nodes, caplog):
    store = await_routes(connect(nodes[0].url), nodes)
    replace(nodes[0], "b")
    keep_reading(store, lambda: mismatch(nodes[0], "b", "a") in caplog.text)
    for stream in STREAMS:
        store.append(stream, EVENT)
    assert not nodes[0].received("EAPPEND")
    nodes[0].defaults["HELLO"] = nodes[0].hello
    keep_reading(store, lambda: pool_of(store).router.current.is_listed)


def test_successor_at_all_listed_addresses_is_followed_between_refreshes(connect, nodes, monkeypatch):
    store = await_routes(connect(nodes[0].url), nodes)
    monkeypatch.setattr("sierradb._routing.schedule.RefreshSchedule.is_due", lambda schedule: False)
    old_nodes = pool_of(store).router.nodes[1:]
    replace(nodes[0], "a1", "a")
    until(lambda: reaches(store, STREAMS[1], nodes[0]))
    for stream in STREAMS:
        store.append(stream, EVENT)
    assert appends(nodes) == [3, 0, 0]
    keep_reading(store, lambda: not any(node.idle for node in old_nodes))


def test_first_append_after_a_pause_finds_the_successor(connect, nodes, monkeypatch):
    store = await_routes(connect(nodes[0].url), nodes)
    monkeypatch.setattr("sierradb._routing.discovery.Discovery._watch_listed", lambda discovery: None)
    stop_refreshes(store, monkeypatch)
    replace(nodes[0], "a1", "a")
    pool_of(store).router.listed[0].connections.clear()  # as a running event loop would notice
    monkeypatch.setattr("sierradb._routing.router.monotonic", lambda: time.monotonic() + 60)
    store.append(STREAMS[1], EVENT)
    assert appends(nodes) == [1, 0, 0]


def test_successor_at_one_address_is_followed_once_the_own_store_is_gone(connect, serve):
    restored, old = servers = serve("a", "a")
    store = connect(*urls(servers))
    store.read("cart")
    replace(restored, "a1", "a")
    store.read("cart")
    store.append("cart", EVENT)
    assert appends(servers) == [0, 1]
    stop(old)
    store.read("cart")
    replace(old, "a")
    restored.script("EAPPEND", DISCONNECT)
    store.append("cart", EVENT)
    assert appends(servers) == [2, 1]


def test_working_connection_outweighs_a_successor_behind_the_same_address(serve):
    (server,) = serve("a")
    server.script("EFEED", SILENCE)

    async def main():
        async with AsyncStore.connect(server.url) as store:
            poll = asyncio.ensure_future(anext(store.follow()))
            while not server.received("EFEED"):
                await asyncio.sleep(0.005)
            lead_to(server, "a1", "a")
            append = asyncio.create_task(store.append("cart", EVENT))
            while len(server.sessions) < 4 and not append.done():
                await asyncio.sleep(0.005)
            assert not append.done()
            poll.cancel()
            await append

    asyncio.run(asyncio.wait_for(main(), 60))
