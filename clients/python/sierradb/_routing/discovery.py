"""Finds and verifies the nodes of a cluster in the background."""

import logging
import threading
from collections.abc import Awaitable, Callable, Coroutine
from dataclasses import dataclass
from functools import partial
from time import monotonic
from typing import Protocol

from .._concurrency.deadline import Deadline
from .._concurrency.signal import Signal
from .._protocol import Command, Reply
from .affinity import Affinity, UnusableNodeError
from .connection import Connection
from .identity import HELLO, Membership
from .lineage import Relation
from .node import Node
from .router import Router
from .topology import Topology

log = logging.getLogger("sierradb")

_CHECK_SECONDS = 5
_WATCH_SECONDS = 2
_STOP_SECONDS = 0.2  # a thread cannot be interrupted while it connects, and then ends by itself


class _Pool(Protocol):
    affinity: Affinity

    async def admit(self, node: Node, connection: Connection, hello: Reply, asked_at: float) -> None: ...
    async def note_failure(self, node: Node, asked_at: float) -> None: ...
    async def acquire(self, node: Node, deadline: Deadline) -> Connection: ...
    async def release(self, node: Node, connection: Connection) -> None: ...
    async def sleep(self, seconds: float) -> None: ...
    def new_signal(self) -> Signal: ...
    def start_background(self, work: Coroutine[object, None, None]) -> Callable[[], object]: ...


@dataclass
class _Job:
    ended: Signal
    cancel: Callable[[], object] = lambda: None


class Discovery:
    """The background work of one process or event loop.

    Requests start the refreshes, so an idle store has no thread, task or timer.
    """

    def __init__(self, pool: _Pool, router: Router) -> None:
        self.is_stopped = not router.can_route
        self._pool = pool
        self._router = router
        self._watch_at = 0.0
        self._lock = threading.RLock()  # a signal handler can close the store
        self._jobs: dict[Node | None, _Job] = {}  # the running check of each node, and under None the running refresh

    def refresh_if_due(self) -> None:
        if self.is_stopped or not self._pool.affinity.lineage:
            return
        if self._router.schedule.is_due():
            self._start(None, self._refresh)
        if monotonic() >= self._watch_at:
            self._watch_listed()

    async def stop(self) -> None:
        self.is_stopped = True
        with self._lock:
            jobs = list(self._jobs.values())
        if jobs:
            await self._pool.sleep(0)  # a task that is canceled before its start would never report its end
        for job in jobs:
            job.cancel()
        deadline = Deadline(_STOP_SECONDS)
        for job in jobs:
            await job.ended.wait(deadline.remaining())

    def _watch_listed(self) -> None:
        """Checks the listed addresses while none of them serves a call, and all nodes if a successor has answered."""
        router, now = self._router, monotonic()
        self._watch_at = max(node.served_at for node in router.listed) + _WATCH_SECONDS
        if now < self._watch_at:
            return
        self._watch_at = now + _WATCH_SECONDS
        if len(router.nodes) > 1:  # otherwise, the calls try the only address
            has_successor = any(node.answer.relation is Relation.SUCCESSOR for node in router.listed)
            for node in router.nodes if has_successor else router.listed:
                self._start(node, partial(self._check, node))

    def _start(self, subject: Node | None, work: Callable[[], Awaitable[object]]) -> None:
        """Runs one job at a time for each subject."""
        with self._lock:
            if self.is_stopped or subject in self._jobs:
                return
            job = self._jobs[subject] = _Job(self._pool.new_signal())
            coroutine = self._run(subject, work, job.ended)
            try:
                job.cancel = self._pool.start_background(coroutine)
            except RuntimeError:  # the process is ending, or has too many threads
                coroutine.close()
                del self._jobs[subject]

    async def _run(self, subject: Node | None, work: Callable[[], Awaitable[object]], ended: Signal) -> None:
        try:
            await work()
        finally:
            with self._lock:
                del self._jobs[subject]
            ended.set()

    async def _refresh(self) -> None:
        router = self._router
        router.schedule.on_refresh()
        asked = []
        for source in self._sources():
            asked.append(source)
            if await self._read_topology(source):
                break
        if router.home:
            for node in router.nodes:
                if node not in asked:
                    self._start(node, partial(self._check, node))

    def _sources(self) -> list[Node]:
        """Returns the current node, and then the other nodes of its cluster, the verified ones first."""
        router = self._router
        others = [node for node in router.nodes if node is not router.current and router.is_in_cluster(node)]
        return [router.current, *sorted(others, key=lambda node: not node.is_verified)]

    async def _read_topology(self, source: Node) -> bool:
        """Returns False if another node must be asked."""
        router = self._router
        commands = [(b"INFO", b"cluster")] if router.discovers else []
        answer = await self._check(source, *commands)
        if answer is None:
            return False
        membership, replies = answer
        if membership is None or not router.is_in_cluster(source):
            return False
        if replies and isinstance(replies[0], bytes):  # an error if the user may not run INFO
            info = replies[0].decode(errors="replace")
            topology = Topology.parse(info, membership.cluster_id, uses_tls=router.template.uses_tls)
            for retired in router.on_topology(topology):
                await retired.close_idle()
        return True

    async def _check(self, node: Node, *commands: Command) -> tuple[Membership | None, list[Reply]] | None:
        """Verifies a node. Returns its membership and its replies to further commands, or None after a failure."""
        asked_at = monotonic()
        try:
            hello, *replies = await self._exchange(node, commands, asked_at)
        except Exception as error:  # any server can answer at an address
            if not self.is_stopped:
                log.debug("not routing to %s: %s", node.endpoint.address, error)
                node.is_verified = False
                if not isinstance(error, UnusableNodeError):
                    await node.close_idle()
                    await self._pool.note_failure(node, asked_at)
            return None
        if node.is_listed and not node.is_verified and not self._router.current.is_listed:
            self._router.refresh_soon()  # which returns to this address
        node.is_verified = True
        return Membership.of(hello), replies

    async def _exchange(self, node: Node, commands: tuple[Command, ...], asked_at: float) -> list[Reply]:
        deadline = Deadline(min(_CHECK_SECONDS, node.endpoint.reply_timeout), lambda: self.is_stopped)
        deadline.timeout()  # takes no connection after a stop
        connection = await self._pool.acquire(node, deadline)
        try:
            replies = await connection.exchange([HELLO, *commands], deadline)
            deadline.timeout()  # after a stop, the pool may belong to another event loop
            await self._pool.admit(node, connection, replies[0], asked_at)
        except BaseException:
            await node.close(connection)
            raise
        await self._pool.release(node, connection)
        return replies
