"""A partition without a leader delays no other partition."""

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest
from bookings import until
from fake_cluster import FakeCluster, stream_in
from sierradb import AsyncStore, NewEvent, Store
from sierradb._concurrency.deadline import Deadline
from sierradb._concurrency.signal import AsyncSignal
from sierradb._routing.slots import Slots, Ticket

EVENT = NewEvent("Added")


class Requests:
    """Each request has a name, whose first character stands for its partition."""

    def __init__(self, count, *, is_cluster=True):
        self.now = 0
        self.running = []
        self._tickets = {}
        self._tasks = []
        locate = (lambda names: frozenset(name[0] for name in names)) if is_cluster else lambda names: None
        self._slots = Slots(count, locate, AsyncSignal, lambda: self.now)

    async def start(self, *names):
        self._tasks += [asyncio.create_task(self._take(name)) for name in names]
        return await self.end()

    async def end(self, *names):
        for name in names:
            self.running.remove(name)
            self._slots.give_back(self._tickets[name])
        for _ in range(3):
            await asyncio.sleep(0)
        return self.running

    async def _take(self, name):
        ticket = self._tickets[name] = Ticket([name])
        assert await self._slots.take(ticket, Deadline(60))
        self.running.append(name)


def test_stalled_partition_keeps_its_order_and_leaves_the_slots_to_others():
    async def main():
        requests = Requests(1)
        assert await requests.start("a1", "a2", "b1", "a3") == ["a1"]
        requests.now = 10
        assert await requests.start("b2") == ["a1", "b1"]
        assert await requests.end("b1") == ["a1", "b2"]
        assert await requests.end("a1", "b2") == ["a2"]
        assert await requests.start("b3", "a4") == ["a2", "b3"]
        assert await requests.end("a2", "b3") == ["a3"]

    asyncio.run(main())


def test_recovered_partition_does_not_wait_for_the_other_stalled_ones():
    async def main():
        requests = Requests(2)
        await requests.start("a1", "b1", "a2", "a3", "b2", "b3", "b4")
        requests.now = 10
        assert await requests.start("a4") == ["a1", "b1"]
        assert sorted(await requests.end("b1")) == ["a1", "a2", "b2"]
        assert sorted(await requests.end("b2")) == ["a1", "a2", "b3", "b4"]

    asyncio.run(main())


def test_slow_cluster_gets_a_limited_number_of_further_requests():
    async def main():
        requests = Requests(100)
        await requests.start(*map(chr, range(1024)))
        for _ in range(12):
            requests.now += 1
            await requests.start("a")
        assert len(requests.running) == 600

    asyncio.run(main())


def test_waiting_request_finds_each_stall_at_once():
    now = 0

    class Timer(AsyncSignal):
        async def wait(self, timeout):
            nonlocal now
            if not await super().wait(0):
                now += timeout + 0.001
            return await super().wait(0)

    async def main():
        slots = Slots(1, frozenset, Timer, lambda: now)
        for name in "abcdefghij":
            slots._waiting.append(Ticket([name]))
        assert await slots.take(Ticket(["healthy"]), Deadline(60))
        assert now < 2.1

    asyncio.run(main())


def test_request_does_not_wait_for_the_handshakes_of_an_earlier_burst():
    async def main():
        handshakes = AsyncStore.connect("redis://unused")._pool.router.current.handshakes
        *_, latest = tasks = [asyncio.create_task(handshakes.take(AsyncSignal, 60)) for _ in range(100)]
        await asyncio.sleep(0)
        waiting = [task for task in tasks if not task.done()]
        handshakes.give_back()
        done, _ = await asyncio.wait(waiting, return_when=asyncio.FIRST_COMPLETED)
        assert done == {latest}

    asyncio.run(main())


def test_slow_single_server_gets_no_further_requests():
    async def main():
        requests = Requests(1, is_cluster=False)
        await requests.start("a1")
        requests.now = 10
        assert await requests.start("b1") == ["a1"]

    asyncio.run(main())


@pytest.mark.parametrize("kind", [Store, AsyncStore])
@pytest.mark.parametrize("discovery", [True, False])
def test_healthy_partition_is_served_while_200_appends_wait_at_its_node(kind, discovery):
    leaderless, healthy = stream_in(1), stream_in(0)
    has_leader = threading.Event()

    def append(command):
        assert command[1] == healthy or has_leader.wait(60)
        return {"stream_version": 1, "partition_id": 0, "partition_sequence": 1}

    def run_blocking(store):
        with store, ThreadPoolExecutor(200) as threads:
            try:
                waiting = [threads.submit(store.append, leaderless, EVENT) for _ in range(200)]
                until(lambda: len(node.received("EAPPEND")) >= 10)
                store.append(healthy, EVENT)
                assert len(node.received("EAPPEND")) == 11
            finally:
                has_leader.set()
            assert [each.result() for each in waiting] == [1] * 200

    async def run_async(store):
        async with store:
            waiting = asyncio.gather(*(store.append(leaderless, EVENT) for _ in range(200)))
            while len(node.received("EAPPEND")) < 10:
                await asyncio.sleep(0.005)
            await store.append(healthy, EVENT)
            assert len(node.received("EAPPEND")) == 11
            has_leader.set()
            assert await waiting == [1] * 200

    with closing(FakeCluster()) as cluster:
        cluster.leaders = [0, 0, 0]
        node = cluster.nodes[0]
        node.defaults["EAPPEND"] = append
        store = kind.connect(node.url, discovery=discovery, max_connections=10, socket_timeout=15)
        run_blocking(store) if kind is Store else asyncio.run(run_async(store))
