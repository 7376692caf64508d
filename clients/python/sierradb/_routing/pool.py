"""The connections of a store to all nodes."""

import asyncio
import os
import threading
import time
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Callable, Coroutine, Hashable
from contextlib import asynccontextmanager
from contextvars import ContextVar
from typing import Any, ClassVar

import redis

from .._concurrency.blocking import refuse_async, resolve, run, start_thread
from .._concurrency.deadline import STOP_POLL_SECONDS, Deadline
from .._concurrency.signal import AsyncSignal, BlockingSignal, Signal
from .._concurrency.turns import Turns
from .._concurrency.watchdog import Watchdog
from .._errors import SierraError, is_retryable, translate
from .._protocol import Reply
from .._tracing import Tracing
from .affinity import Affinity, UnusableNodeError
from .connection import AsyncConnection, BlockingConnection, Connection
from .discovery import Discovery
from .election import Election
from .endpoint import Endpoint
from .identity import HELLO, Membership
from .lineage import StoreIdentity
from .node import Node
from .router import Router
from .server_version import INFO_SERVER, check_server_version
from .shortcut import Shortcut
from .slots import Slots, Ticket
from .tls import TlsContexts

_HANDSHAKE_SECONDS = 5
_TRUSTED_IDLE_SECONDS = 0.01  # connections in constant use skip the system call that checks them
_MAX_SLOTS = 1000  # before version 8, redis-py has a default limit of 2**31 connections
_LEAVE_SECONDS = 20  # how long `close` waits for a consumer after its grace period

_is_inside_consumer = ContextVar("sierradb_is_inside_consumer", default=False)
_background_tasks: set[asyncio.Task[None]] = set()  # an event loop keeps only weak references


class Pool(ABC):
    """Opens connections, and keeps the idle ones.

    Slots limit the number of concurrent requests to all nodes together, so a single slot keeps appends in order.
    Consumers take no slot, so their polls never delay a decision.
    """

    is_async: ClassVar[bool]

    def __init__(self, router: Router) -> None:
        self.router = router
        self.affinity = Affinity(router)
        self.discovery = Discovery(self, router)
        self.is_closed = False
        self.append_many = Shortcut()
        self.divergence_check = Shortcut()
        self.tracing = Tracing()
        self.snapshot_warnings: dict[str, object] = {}  # by cause
        self._slot_count = min(router.nodes[0].endpoint.max_connections, _MAX_SLOTS)
        self._owner: object = None
        self._election: Election | None = None
        self._consumers: dict[Signal, float] = {}  # the end and the grace period of each worker and projection

    def require_open(self, *, for_consumer: bool = False) -> None:
        """A closed store still serves the calls of running handlers, but starts no consumer."""
        if self.is_closed and (for_consumer or not self._consumers):
            raise SierraError("CLOSED the store is closed")

    def adopt(self) -> None:
        """Forgets the connections, slots, locks and background work of another process or event loop."""
        owner = self._current_owner()
        if owner != self._owner:
            self.discovery.is_stopped = True
            self.discovery = Discovery(self, self.router)
            for node in self.router.nodes:
                node.forget_connections()
            self.affinity.reset_lock()
            self._election = None
            self._election_lock = threading.RLock()
            self._tls = TlsContexts()
            self._consumers = {}
            self.turns = Turns(self.new_signal)
            self.watchdog = Watchdog()
            self.checkpoint_polls: dict[Hashable, Any] = {}
            self.checkpoint_polls_lock = threading.Lock()
            self._slots = Slots(self._slot_count, self.router.partitions_of, self.new_signal)
            self._owner = owner

    async def take_slot(self, ticket: Ticket, deadline: Deadline) -> bool:
        """Returns False after the deadline. In every case, the caller must return the slot."""
        return await self._slots.take(ticket, deadline)

    def return_slot(self, ticket: Ticket) -> None:
        self._slots.give_back(ticket)

    async def elect_store(self, deadline: Deadline) -> None:
        """Chooses among the stores of several listed addresses. With one address, the first connection decides."""
        with self._election_lock:
            election = self._election
            if election is None or election.has_ended:
                if self.affinity.lineage or len(self.router.listed) == 1:
                    return
                election = self._election = Election(self)
        try:
            await election.wait(deadline)
        finally:
            if election.has_ended:
                await self._close_unadmitted(self.router.listed)

    async def admit(self, node: Node, connection: Connection, hello: Reply, asked_at: float) -> None:
        """Raises UnusableNodeError unless the reply to HELLO is from the client's store."""
        if isinstance(hello, redis.ResponseError) and "unknown command" not in str(hello):  # a proxy may lack HELLO
            raise hello
        nodes, lineage = self.router.nodes, self.affinity.lineage
        try:
            self.affinity.admit(node, connection, StoreIdentity.of(hello), asked_at)
            self.router.on_hello(node, Membership.of(hello))
        finally:
            if self.affinity.lineage is not lineage:
                await self._close_unadmitted(nodes)

    async def note_failure(self, node: Node, asked_at: float) -> None:
        """Records that an address does not answer, after which the client may follow a successor."""
        nodes, lineage = self.router.nodes, self.affinity.lineage
        self.affinity.on_failure(node, asked_at)
        if self.affinity.lineage is not lineage:
            await self._close_unadmitted(nodes)

    async def acquire(self, node: Node, deadline: Deadline) -> Connection:
        return await self._reuse(node) or await self._open_in_turn(node, deadline)

    async def release(self, node: Node, connection: Connection) -> None:
        connection.idle_since = time.monotonic()
        node.idle.append(connection)
        if connection not in node.connections or node.is_retired or (self.is_closed and not self._consumers):
            await node.close_idle()

    async def abandon(self, node: Node) -> None:
        """Moves away from an unreachable node, whose other connections are probably broken too."""
        self.router.on_failure(node)
        await node.close_idle()

    async def sleep_until(self, deadline: Deadline) -> bool:
        """Returns False after a stop."""
        while seconds := deadline.remaining():
            await self.sleep(min(seconds, STOP_POLL_SECONDS))
        return not deadline.is_stopped()

    @asynccontextmanager
    async def running_handlers(self, grace: float) -> AsyncIterator[None]:
        """Keeps the store usable, and makes `close` wait, until a worker or a projection has ended."""
        self.adopt()
        ended = self.new_signal()
        self._consumers[ended] = grace
        was_inside = _is_inside_consumer.get()
        _is_inside_consumer.set(True)
        try:
            yield
        finally:
            _is_inside_consumer.set(was_inside)
            self._consumers.pop(ended, None)
            ended.set()
            if self.is_closed:
                await self._close_all_idle()

    async def close(self) -> None:
        self.adopt()
        self.is_closed = True
        if self._election:
            await self.sleep(0)  # a task that is canceled before its start would never report its end
            self._election.cancel()
        await self.discovery.stop()
        if not _is_inside_consumer.get():  # a handler, or a signal handler in its thread, would wait for itself
            for ended, grace in self._consumers.copy().items():
                await ended.wait(grace + _LEAVE_SECONDS)
        await self._close_all_idle()

    async def _reuse(self, node: Node) -> Connection | None:
        while connection := node.take_idle():
            is_trusted = time.monotonic() - connection.idle_since < _TRUSTED_IDLE_SECONDS
            if connection in node.connections and (is_trusted or connection.is_alive()):
                return connection
            await node.close(connection)
        return None

    async def _close_unadmitted(self, nodes: list[Node]) -> None:
        for node in nodes:
            if not node.connections:
                await node.close_idle()

    async def _close_all_idle(self) -> None:
        for node in self.router.nodes:
            await node.close_idle()

    async def _open_in_turn(self, node: Node, deadline: Deadline) -> Connection:
        handshakes = node.handshakes
        earlier_timeouts = node.handshake_timeouts
        while not await handshakes.take(self.new_signal, deadline.next_check()):
            pass
        try:
            if connection := await self._reuse(node):
                return connection
            if node.handshake_timeouts != earlier_timeouts:
                raise ConnectionError("the node does not answer new connections")
            return await self._open(node, deadline)
        except TimeoutError, redis.TimeoutError:
            if deadline.remaining():
                node.handshake_timeouts += 1
            raise
        finally:
            handshakes.give_back()

    async def _open(self, node: Node, deadline: Deadline) -> Connection:
        asked_at = time.monotonic()
        try:
            return await self._shake_hands(node, deadline, asked_at)
        except UnusableNodeError:
            raise
        except (redis.RedisError, OSError) as cause:
            if deadline.remaining():
                await self.note_failure(node, asked_at)
            error = translate(cause)
            if not is_retryable(error, is_write=False) and self._may_be_foreign(node):
                raise UnusableNodeError(f"{node.endpoint.address} rejects this client: {error}") from cause
            raise

    async def _shake_hands(self, node: Node, deadline: Deadline, asked_at: float) -> Connection:
        deadline = deadline.within(min(_HANDSHAKE_SECONDS, node.endpoint.reply_timeout))
        connection = self._create(node.endpoint, deadline)
        try:
            await connection.open()
            info, hello = await connection.exchange([INFO_SERVER, HELLO], deadline)
            check_server_version(info)
            await self.admit(node, connection, hello, asked_at)
        except BaseException:
            await node.close(connection)
            raise
        return connection

    def _may_be_foreign(self, node: Node) -> bool:
        """A server that rejects the login does not name its store, so its error is final only if no node remains."""
        has_alternative = any(each.is_verified for each in self.router.nodes if each is not node)
        return self.affinity.lineage is not None and (has_alternative or not node.has_led_to_own)

    @abstractmethod
    async def sleep(self, seconds: float) -> None: ...

    @abstractmethod
    def new_signal(self) -> Signal: ...

    @abstractmethod
    def start_background(self, work: Coroutine[object, None, None]) -> Callable[[], object]:
        """Runs a coroutine in a new thread or task. Returns a function that cancels a task, but no thread."""

    @abstractmethod
    async def result_of(self, returned: object) -> Any:
        """Awaits what a function of the application has returned. A blocking pool refuses awaitables."""

    @abstractmethod
    def _current_owner(self) -> object: ...

    @abstractmethod
    def _create(self, endpoint: Endpoint, opening: Deadline) -> Connection: ...


class BlockingPool(Pool):
    is_async = False

    def __init__(self, router: Router) -> None:
        super().__init__(router)
        self.adopt()

    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    def new_signal(self) -> Signal:
        return BlockingSignal()

    def start_background(self, work: Coroutine[object, None, None]) -> Callable[[], object]:
        start_thread(lambda: run(work), "sierradb-background")
        return lambda: None

    async def result_of(self, returned: object) -> Any:
        refuse_async(returned)
        return returned

    def _current_owner(self) -> object:
        return os.getpid()

    def _create(self, endpoint: Endpoint, opening: Deadline) -> Connection:
        return BlockingConnection(endpoint, opening, self._tls)


class AsyncPool(Pool):
    is_async = True

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    def new_signal(self) -> Signal:
        return AsyncSignal()

    def start_background(self, work: Coroutine[object, None, None]) -> Callable[[], object]:
        task = asyncio.create_task(work)
        _background_tasks.add(task)
        task.add_done_callback(_background_tasks.discard)
        return task.cancel

    async def result_of(self, returned: object) -> Any:
        return await resolve(returned)

    def _current_owner(self) -> object:
        loop = asyncio.get_running_loop()
        previous = self._owner
        if previous is not loop and isinstance(previous, asyncio.AbstractEventLoop) and previous.is_running():
            raise RuntimeError("another event loop is using this AsyncStore: create one store for each loop")
        return loop

    def _create(self, endpoint: Endpoint, opening: Deadline) -> Connection:
        return AsyncConnection(endpoint, opening, self._tls)
