"""Routing in a cluster of three nodes, which the program at SERVER_LAUNCHER starts."""

import asyncio
import os
import socket
import subprocess
from contextlib import closing, suppress
from uuid import uuid4

import pytest
import redis
from bookings import until
from fake_cluster import stream_in
from sierradb import AsyncStore, NewEvent, Store
from sierradb._routing.router import Router

PASSWORD = "s3cret-of-the-test"
PARTITIONS = 6
STREAMS = [stream_in(partition, PARTITIONS) for partition in range(PARTITIONS)]
EVENT = NewEvent("Added")


def claim_ports():
    """Listens on the last of 200 ports, as Java's TestPorts does. Outgoing connections could take an ephemeral port."""
    for last in range(31_999, 20_000, -200):
        with suppress(OSError):
            return socket.create_server(("127.0.0.1", last))
    raise OSError("all ranges of ports are taken")


class Cluster:
    def __init__(self, launcher, directory):
        self.claim = claim_ports()
        addresses = [f"127.0.0.1:{self.claim.getsockname()[1] - 199 + n}" for n in range(6)]
        clients, peers = addresses[:3], addresses[3:]
        self.urls = [f"redis://:{PASSWORD}@{address}" for address in clients]
        environment = os.environ | {
            "SIERRA_ACCESS_PASSWORD": PASSWORD,
            "SIERRA_PARTITION_COUNT": str(PARTITIONS),
            "SIERRA_HEAP": "256m",
            "SIERRA_JAVA_OPTS": "-XX:TieredStopAtLevel=1",
        }
        self.processes = []
        for index in range(3):
            flags = f"--client-address {clients[index]} --admin-address off --node-index {index} --node-count 3"
            flags += f" --cluster-address {peers[index]} --peers {','.join(peers)}"
            command = [launcher, "--dir", directory / f"node{index}", *flags.split()]
            self.processes.append(subprocess.Popen(command, env=environment))

    def info(self, index):
        with redis.Redis.from_url(self.urls[index]) as client:
            return client.info("cluster")

    def is_ready(self):
        with suppress(redis.RedisError):
            infos = map(self.info, range(3))
            return all(info["cluster_state"] == "ok" and info["cluster_leaders_here"] for info in infos)
        return False

    def close(self):
        for process in self.processes:
            process.kill()
            process.wait()
        self.claim.close()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    launcher = os.environ.get("SERVER_LAUNCHER") or pytest.skip("SERVER_LAUNCHER is not set")
    with closing(Cluster(os.path.abspath(launcher), tmp_path_factory.mktemp("cluster"))) as cluster:
        until(cluster.is_ready)
        yield cluster


@pytest.fixture
def forwarded(monkeypatch):
    """The partitions of the appends that a node has forwarded."""
    partitions = []
    on_leader = Router.on_leader

    def record(router, partition, leader):
        partitions.append(partition)
        on_leader(router, partition, leader)

    monkeypatch.setattr(Router, "on_leader", record)
    return partitions


@pytest.mark.parametrize("protocol", [2, 3])
def test_no_append_is_forwarded(connect, cluster, forwarded, protocol):
    store = connect(cluster.urls[0], protocol=protocol, timeout=120)

    def writes_directly():
        forwarded.clear()
        for stream in STREAMS:
            version = store.append(stream, EVENT)
            assert store.append(stream, EVENT, EVENT, expected=version) == version + 2
            assert store.read(stream, last=1)[0].version == version + 2
        return not forwarded

    until(writes_directly)


def test_without_discovery_appends_are_forwarded(cluster, forwarded):
    with Store.connect(cluster.urls[0], discovery=False, timeout=120) as store:
        for stream in STREAMS:
            store.append(stream, EVENT)
    assert forwarded


def test_appends_keep_their_order_when_the_only_listed_node_is_killed(cluster, forwarded):
    """Runs last, because the node stays down."""
    prefix = uuid4().hex
    streams = [f"{prefix}{{{stream}}}" for stream in STREAMS]

    async def write(store, stream):
        for number in range(20):
            if (stream, number) == (streams[0], 5):
                cluster.processes[0].kill()
            await store.append(stream, NewEvent("Added", number))

    async def until_direct(store):
        while True:
            forwarded.clear()
            await asyncio.gather(*(store.append(stream, EVENT) for stream in STREAMS))
            if not forwarded:
                return

    async def main():
        async with AsyncStore.connect(cluster.urls[0], timeout=120) as store:
            await until_direct(store)
            await asyncio.gather(*(write(store, stream) for stream in streams))
            await until_direct(store)
            return await store.read_many(*streams)

    for events in asyncio.run(asyncio.wait_for(main(), 180)):
        assert [event.data for event in events] == list(range(20))
