"""The connections of a store to all nodes."""

import asyncio
import os
import queue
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
from .._concurrency.permits import Permits
from .._concurrency.signal import AsyncSignal, BlockingSignal, Signal
from .._concurrency.turns import Turns
from .._concurrency.watchdog import Watchdog
from .._errors import SierraError
from .._tracing import Tracing
from .connection import AsyncConnection, BlockingConnection, Connection
from .discovery import Discovery
from .endpoint import Endpoint
from .identity import HELLO, Membership
from .node import Node
from .router import Router
from .server_version import INFO_SERVER, check_server_version
from .shortcut import Shortcut
from .tls import TlsContexts

_HANDSHAKE_SECONDS = 5
_TRUSTED_IDLE_SECONDS = 0.01  # connections in constant use skip the system call that checks them
_MAX_SLOTS = 1000  # before version 8, redis-py has a default limit of 2**31 connections
_LEAVE_SECONDS = 20  # how long `close` waits for a consumer after its grace period

_is_inside_consumer = ContextVar("sierradb_is_inside_consumer", default=False)
_background_tasks: set[asyncio.Task[None]] = set()  # an event loop keeps only weak references


class Pool(ABC):
    """Opens connections, and keeps the idle ones.

    Slots limit the number of concurrent requests to all nodes together, so a single slot keeps requests in order.
    Consumers take no slot, so their polls never delay a decision.
    """

    is_async: ClassVar[bool]

    def __init__(self, router: Router) -> None:
        self.router = router
        self.discovery = Discovery(self, router)
        self.is_closed = False
        self.append_many = Shortcut()
        self.divergence_check = Shortcut()
        self.tracing = Tracing()
        self.snapshot_warnings: dict[str, object] = {}  # by cause
        self._slot_count = min(router.nodes[0].endpoint.max_connections, _MAX_SLOTS)
        self._owner: object = None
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
            self._tls = TlsContexts()
            self._consumers = {}
            self.turns = Turns(self.new_signal)
            self.watchdog = Watchdog()
            self.checkpoint_polls: dict[Hashable, Any] = {}
            self.checkpoint_polls_lock = threading.Lock()
            self._reset_slots()
            self._owner = owner

    async def acquire(self, node: Node, deadline: Deadline) -> Connection:
        return await self._reuse(node) or await self._open_in_turn(node, deadline)

    async def release(self, node: Node, connection: Connection) -> None:
        connection.idle_since = time.monotonic()
        node.idle.append(connection)
        if node.is_retired or (self.is_closed and not self._consumers):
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
        await self.discovery.stop()
        if not _is_inside_consumer.get():  # a handler, or a signal handler in its thread, would wait for itself
            for ended, grace in self._consumers.copy().items():
                await ended.wait(grace + _LEAVE_SECONDS)
        await self._close_all_idle()

    async def _reuse(self, node: Node) -> Connection | None:
        while connection := node.take_idle():
            if time.monotonic() - connection.idle_since < _TRUSTED_IDLE_SECONDS or connection.is_alive():
                return connection
            await connection.close()
        return None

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
        deadline = deadline.within(min(_HANDSHAKE_SECONDS, node.endpoint.reply_timeout))
        connection = self._create(node.endpoint, deadline)
        try:
            await connection.open()
            info, hello = await connection.exchange([INFO_SERVER, HELLO], deadline)
            check_server_version(info)
            for retired in self.router.on_hello(node, Membership.of(hello)):
                await retired.close_idle()
        except BaseException:
            await connection.close()
            raise
        return connection

    @abstractmethod
    async def take_slot(self, timeout: float) -> bool:
        """Returns False after the timeout."""

    @abstractmethod
    def return_slot(self) -> None: ...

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
    def _reset_slots(self) -> None: ...

    @abstractmethod
    def _current_owner(self) -> object: ...

    @abstractmethod
    def _create(self, endpoint: Endpoint, opening: Deadline) -> Connection: ...


class BlockingPool(Pool):
    is_async = False
    _slots: queue.SimpleQueue[None]  # much faster than threading.Semaphore

    def __init__(self, router: Router) -> None:
        super().__init__(router)
        self.adopt()

    async def take_slot(self, timeout: float) -> bool:
        try:
            self._slots.get(timeout=timeout if timeout < threading.TIMEOUT_MAX else None)
        except queue.Empty:
            return False
        return True

    def return_slot(self) -> None:
        self._slots.put(None)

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

    def _reset_slots(self) -> None:
        slots: queue.SimpleQueue[None] = queue.SimpleQueue()
        for _ in range(self._slot_count):
            slots.put(None)
        self._slots = slots

    def _current_owner(self) -> object:
        return os.getpid()

    def _create(self, endpoint: Endpoint, opening: Deadline) -> Connection:
        return BlockingConnection(endpoint, opening, self._tls)


class AsyncPool(Pool):
    is_async = True
    _slots: Permits

    async def take_slot(self, timeout: float) -> bool:
        return await self._slots.take(AsyncSignal, timeout)

    def return_slot(self) -> None:
        self._slots.give_back()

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

    def _reset_slots(self) -> None:
        self._slots = Permits(self._slot_count)

    def _current_owner(self) -> object:
        loop = asyncio.get_running_loop()
        previous = self._owner
        if previous is not loop and isinstance(previous, asyncio.AbstractEventLoop) and previous.is_running():
            raise RuntimeError("another event loop is using this AsyncStore: create one store for each loop")
        return loop

    def _create(self, endpoint: Endpoint, opening: Deadline) -> Connection:
        return AsyncConnection(endpoint, opening, self._tls)
