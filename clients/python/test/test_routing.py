"""Routing and discovery against fake servers."""

import asyncio
import os
import shutil
import subprocess
import time
from contextlib import closing
from functools import partial

import pytest
import redis
from bookings import until
from fake_cluster import UP_SINCE, FakeCluster, proof, stream_in
from fake_server import DISCONNECT, SILENCE, Error, row, scan
from sierradb import AsyncStore, NewEvent, SierraError, Snapshots, Store, WrongVersionError

EVENT = NewEvent("Added")
STREAMS = [stream_in(partition) for partition in range(3)]
PASSWORD = "s3cret"


@pytest.fixture(autouse=True)
def frequent_refreshes(monkeypatch):
    monkeypatch.setattr("sierradb._routing.schedule._MIN_INTERVAL_SECONDS", 0.01)
    monkeypatch.setattr("sierradb._routing.schedule._MAX_INTERVAL_SECONDS", 0.05)
    monkeypatch.setattr("sierradb._routing.router._PAUSE_SECONDS", 600)


@pytest.fixture
def cluster():
    with closing(FakeCluster()) as cluster:
        yield cluster


@pytest.fixture
def nodes(cluster):
    return cluster.nodes


def reaches(store, stream, node):
    """Reads a stream, and returns whether the node has served the read."""
    before = len(node.received("ESCAN"))
    store.read(stream)
    return len(node.received("ESCAN")) > before


def await_routes(store, nodes):
    until(lambda: all(reaches(store, STREAMS[node.index], node) for node in nodes))
    return store


def keep_reading(store, condition):
    until(lambda: store.read(STREAMS[1]) and condition())


def stop_refreshes(store, monkeypatch):
    """Keeps the routes as they are, except for what calls learn."""
    monkeypatch.setattr("sierradb._routing.schedule.RefreshSchedule.is_due", lambda schedule: False)
    keep_reading(store, lambda: not pool_of(store).discovery._jobs)


def pool_of(store):
    return getattr(store, "_store", store)._pool


def names(commands):
    return {command[0] for command in commands}


@pytest.fixture
def routed(connect, nodes):
    return await_routes(connect(nodes[0].url, password=PASSWORD), nodes)


@pytest.mark.parametrize("protocol", [2, 3])
def test_writes_and_reads_go_to_the_leader(connect, nodes, protocol):
    store = await_routes(connect(nodes[0].url, protocol=protocol), nodes)
    nodes[0].commands.clear()
    nodes[2].defaults["EERASE"] = {"events": 1}
    stream = f"order:{{{STREAMS[2]}}}"
    store.append(stream, EVENT)
    store.append(stream, EVENT, EVENT)
    store.read_many(stream, stream + "-receipt")
    store.fold(stream, 0, lambda count, event: count + 1, snapshots=Snapshots(name="count", every=1, version=1))
    store.erase(stream)
    assert names(nodes[0].commands) <= {"HELLO", "INFO", "CLIENT"}
    assert any(command.startswith(f"EAPPEND {stream}~") for command in nodes[2].received("EAPPEND"))


def test_decisions_are_routed_and_feeds_are_not(nodes):
    with Store(redis.Redis.from_url(nodes[0].url)) as store:
        await_routes(store, nodes)
        store.decide(lambda tx: tx.read(STREAMS[1]) and tx.append(STREAMS[1], EVENT))
        next(store.follow())
    assert [len(node.received("EMAPPEND")) for node in nodes] == [0, 1, 0]
    assert [len(node.received("EFEED")) for node in nodes] == [1, 0, 0]


def test_single_server_gets_no_discovery(connect, server, monkeypatch):
    store = connect(server.url)
    monkeypatch.delattr("sierradb._routing.discovery.Discovery._start")
    for _ in range(3):
        store.append("cart", EVENT)
    assert (server.received("INFO"), len(server.sessions)) == (["INFO server"], 1)


def test_every_connection_to_a_discovered_node_begins_with_a_new_challenge(routed, nodes):
    nodes[1].disconnect()
    await_routes(routed, nodes)
    sessions = [session.commands for session in nodes[1].sessions if len(session.commands) > 1]
    assert len({commands[0][1] for commands in sessions}) == len(sessions) > 1
    assert all(commands[0][0] == "EIDENTIFY" and PASSWORD in commands[1] for commands in sessions)
    assert not nodes[0].received("EIDENTIFY")


STRANGERS = {
    "agrees to anything": b"+OK\r\n",
    "requires a login": Error("NOAUTH Authentication required."),
    "other cluster": lambda command: proof("cluster-b", 1, UP_SINCE, command[1]),
    "other node": lambda command: proof("cluster-a", 2, UP_SINCE, command[1]),
    "other process": lambda command: proof("cluster-a", 1, UP_SINCE + 1, command[1]),
    "earlier proof": proof("cluster-a", 1, UP_SINCE, "0" * 32),
    "garbage": b"$999999999\r\n" + b"x" * 2**20,
    "half a reply": b"$64\r\n",
    "disconnects": DISCONNECT,
    "silent": SILENCE,
}


@pytest.mark.parametrize("stranger", STRANGERS)
def test_stranger_at_an_advertised_address_gets_only_the_challenge(connect, nodes, server, stranger, monkeypatch):
    monkeypatch.setattr("sierradb._routing.discovery._CHECK_SECONDS", 0.3)
    server.defaults["EIDENTIFY"] = STRANGERS[stranger]
    nodes[1].advertised = server.url.removeprefix("redis://")
    store = connect(nodes[0].url, password=PASSWORD)
    keep_reading(store, lambda: len(server.commands) >= 2)
    assert reaches(store, STREAMS[1], nodes[0])
    assert names(server.commands) == {"EIDENTIFY"}


def test_stranger_that_takes_over_a_verified_address_gets_only_the_challenge(routed, nodes, monkeypatch):
    stop_refreshes(routed, monkeypatch)
    nodes[1].defaults["EIDENTIFY"] = "OK"
    nodes[1].disconnect()
    nodes[1].commands.clear()
    pool_of(routed).router.nodes[1].forget_connections()  # so that the call itself connects
    assert reaches(routed, STREAMS[1], nodes[0])
    assert names(nodes[1].commands) == {"EIDENTIFY"}


def test_unknown_release_of_redis_py_stays_on_the_listed_addresses(connect, nodes, monkeypatch):
    monkeypatch.setattr("sierradb._routing.connection._CONNECT_METHOD", "_renamed")
    store = connect(nodes[0].url, password=PASSWORD)
    keep_reading(store, lambda: nodes[0].received("INFO").count("INFO cluster") >= 3)
    assert not nodes[1].sessions


def test_reconnection_by_redis_py_needs_a_proof(nodes, monkeypatch):
    with Store.connect(nodes[0].url, password=PASSWORD) as store:
        stop_refreshes(await_routes(store, nodes), monkeypatch)
        pool_of(store).router.nodes[1].idle[-1]._redis.disconnect()
        monkeypatch.setattr("sierradb._routing.pool._TRUSTED_IDLE_SECONDS", 600)
        nodes[1].defaults["EIDENTIFY"] = "OK"
        nodes[1].commands.clear()
        assert reaches(store, STREAMS[1], nodes[0])
    assert names(nodes[1].commands) <= {"EIDENTIFY"}


def test_custom_login_follows_the_proof(nodes):
    def log_in(connection):
        connection.on_connect()
        connection.send_command("AUTH", PASSWORD)
        connection.read_response()

    with Store.connect(nodes[0].url, redis_connect_func=log_in) as store:
        await_routes(store, nodes)
    commands = nodes[1].sessions[0].commands
    assert commands[0][0] == "EIDENTIFY" and ["AUTH", PASSWORD] in commands


def test_tls_addresses_need_a_matching_certificate(connect, nodes, tmp_path):
    openssl = shutil.which("openssl") or pytest.skip("openssl is not installed")
    key, certificate = tmp_path / "key.pem", tmp_path / "certificate.pem"
    request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=node"
    extension = ["-addext", "subjectAltName=IP:127.0.0.1"]
    subprocess.run([openssl, *request.split(), *extension, "-keyout", key, "-out", certificate], check=True)
    for node in nodes:
        node.use_tls(certificate, key)
    nodes[1].tls_address = nodes[1].tls_address.replace("127.0.0.1", "localhost")
    store = await_routes(connect(nodes[0].url, ssl_ca_certs=str(certificate), password=PASSWORD), nodes[2:])
    keep_reading(store, lambda: len(nodes[1].sessions) >= 2)
    assert not nodes[1].commands


def test_restarted_node_is_used_again(routed, nodes):
    nodes[1].up_since += 1
    nodes[1].disconnect()
    await_routes(routed, nodes)


@pytest.mark.parametrize("fault", [DISCONNECT, Error("TRYAGAIN no quorum"), Error("NOAUTH log in")])
def test_failed_leader_gets_neither_the_retry_nor_the_next_call(routed, nodes, monkeypatch, fault):
    stop_refreshes(routed, monkeypatch)
    nodes[1].defaults["EAPPEND"] = fault
    for _ in range(2):
        routed.append(STREAMS[1], EVENT)
    assert nodes[1].received("EAPPEND") == nodes[0].received("EAPPEND")[:1]
    assert len(nodes[0].received("EAPPEND")) == 2


def test_current_node_decides_about_a_permanent_error_except_for_a_conflict(routed, nodes):
    nodes[1].script("EAPPEND", Error("WRONGVER current stream version is 3"), *[Error("NOPERM not yet")] * 2)
    with pytest.raises(WrongVersionError):
        routed.append(STREAMS[1], EVENT, expected=1)
    assert routed.append(STREAMS[1], EVENT) == 1
    nodes[0].script("EAPPEND", Error("NOPERM never"))
    with pytest.raises(SierraError, match="NOPERM never"):
        routed.append(STREAMS[1], EVENT)


def test_lost_reply_of_a_leader_makes_the_outcome_unknown(routed, nodes):
    nodes[1].script("EAPPEND", DISCONNECT)
    nodes[0].script("EAPPEND", Error("NOPERM no permission"))
    with pytest.raises(SierraError, match="the outcome is unknown"):
        routed.append(STREAMS[1], EVENT)


def test_silent_leader_leaves_time_for_the_current_node(connect, nodes):
    store = await_routes(connect(nodes[0].url, timeout=2), nodes)
    nodes[1].defaults["EAPPEND"] = SILENCE
    assert store.append(STREAMS[1], EVENT) == 1


def test_silent_leader_is_left_once_the_cluster_reports_it_as_down(connect, nodes, monkeypatch):
    def freeze(command):
        nodes[1].state = "down"
        return SILENCE

    monkeypatch.setattr("sierradb._concurrency.deadline._STOP_CHECK_SECONDS", 0.02)
    monkeypatch.setattr("sierradb._routing.call.SUSPICIOUS_SILENCE_SECONDS", 0.01)
    nodes[1].defaults["EAPPEND"] = freeze
    store = await_routes(connect(nodes[0].url, timeout=120), nodes)
    began_at = time.monotonic()
    store.append(STREAMS[1], EVENT)
    assert time.monotonic() - began_at < 10  # the reply timeout
    assert nodes[0].received("EAPPEND") == nodes[1].received("EAPPEND")


def test_forwarded_append_updates_the_route_at_once(routed, nodes, monkeypatch):
    stop_refreshes(routed, monkeypatch)
    nodes[1].script("EAPPEND", {"stream_version": 0, "partition_id": 1, "leader": 2})
    routed.append(STREAMS[1], EVENT)
    assert reaches(routed, STREAMS[1], nodes[2])


def test_discovered_nodes_serve_for_failover(routed, cluster, nodes):
    nodes[0].close()
    nodes[0].disconnect()
    assert routed.append(STREAMS[0], EVENT) == 1
    cluster.leaders = [2, 2, 2]
    until(lambda: all(reaches(routed, stream, nodes[2]) for stream in STREAMS))


@pytest.mark.parametrize("successor", [{"num_partitions": 3, "node": 0, "cluster_id": "cluster-b"}, {}])
def test_store_leaves_the_discovered_nodes_when_the_listed_address_moves(routed, nodes, successor):
    nodes[0].defaults["ESCAN"] = DISCONNECT
    nodes[0].defaults["HELLO"] = DISCONNECT
    until(lambda: routed.read(STREAMS[0]) and not pool_of(routed).router.current.is_listed)
    nodes[0].defaults |= {"HELLO": {"proto": 3} | successor, "INFO": "sierradb_version:0.11.0", "ESCAN": scan(row(0))}
    until(lambda: reaches(routed, STREAMS[1], nodes[0]))
    for stream in STREAMS:
        routed.append(stream, EVENT)
    assert [len(node.received("EAPPEND")) for node in nodes] == [3, 0, 0]


@pytest.mark.parametrize("reason", ["opt-out", "no permission"])
def test_without_discovery_replies_route_among_the_listed_addresses(connect, nodes, reason):
    if reason == "no permission":
        for node in nodes:
            node.defaults["INFO"] = Error("NOPERM no permission")
    store = connect(nodes[0].url, nodes[1].url, discovery=reason != "opt-out")
    nodes[0].script("EAPPEND", {"stream_version": 0, "partition_id": 1, "leader": 1})
    store.append(STREAMS[1], EVENT)
    await_routes(store, nodes[:2])
    assert not nodes[2].sessions
    assert ("INFO cluster" in nodes[0].received("INFO")) == (reason == "no permission")


def test_single_slot_keeps_the_order_when_leaders_change_or_fail(nodes):
    arrivals = []

    def append(node, command):
        if node.index == 2 and len(arrivals) > 10:
            return DISCONNECT
        arrivals.append(command[2])
        return {"stream_version": 0, "partition_id": 1, "leader": len(arrivals) % 3}

    async def main():
        async with AsyncStore.connect(nodes[0].url, max_connections=1) as store:
            while not all(node.received("ESCAN") for node in nodes):
                await asyncio.gather(*map(store.read, STREAMS))
            await asyncio.gather(*(store.append(STREAMS[1], NewEvent(f"E{number}")) for number in range(30)))

    for node in nodes:
        node.defaults["EAPPEND"] = partial(append, node)
    asyncio.run(asyncio.wait_for(main(), 60))
    assert arrivals == [f"E{number}" for number in range(30)]
    assert sum(bool(node.received("EAPPEND")) for node in nodes) > 1


def test_close_ends_a_check_that_waits_for_a_silent_address(connect, nodes, monkeypatch):
    monkeypatch.setattr("sierradb._routing.discovery._STOP_SECONDS", 3)
    nodes[1].defaults["EIDENTIFY"] = SILENCE
    store = await_routes(connect(nodes[0].url), nodes[2:])
    keep_reading(store, lambda: nodes[1].commands)
    store.close()
    assert not pool_of(store).discovery._jobs
    assert not any(node.idle for node in pool_of(store).router.nodes)


def test_call_succeeds_if_no_thread_can_start(nodes, monkeypatch):
    def refuse(*arguments):
        raise RuntimeError("can't create new thread at interpreter shutdown")

    monkeypatch.setattr("sierradb._routing.pool.start_thread", refuse)
    with Store.connect(nodes[0].url) as store:
        assert store.append(STREAMS[1], EVENT) == 1


def test_forked_process_keeps_the_routes_and_opens_its_own_connections(nodes, monkeypatch):
    with Store.connect(nodes[0].url) as store:
        stop_refreshes(await_routes(store, nodes), monkeypatch)
        monkeypatch.setattr(os, "getpid", lambda: -1)
        nodes[1].commands.clear()
        assert reaches(store, STREAMS[1], nodes[1])
    assert nodes[1].commands[0][0] == "EIDENTIFY"


def test_store_outlives_event_loops_that_end_during_a_refresh(nodes):
    store = AsyncStore.connect(nodes[0].url)
    for _ in range(3):
        asyncio.run(store.read(STREAMS[1]))

    async def main():
        async with store:
            while not nodes[1].received("ESCAN"):
                await store.read(STREAMS[1])

    asyncio.run(asyncio.wait_for(main(), 60))
