"""The connections of a store to all nodes."""

import asyncio
import os
import queue
import re
import threading
import time
from abc import ABC, abstractmethod
from collections.abc import Sequence

import redis

from ._connection import AsyncConnection, BlockingConnection, Connection
from ._deadline import Deadline
from ._endpoint import Endpoint
from ._errors import SierraError, is_retryable, translate
from ._protocol import contains
from ._shortcut import Shortcut

_HANDSHAKE_SECONDS = 5
_TRUSTED_IDLE_SECONDS = 0.01  # connections in constant use skip the system call that checks them
_MAX_SLOTS = 1000  # before version 8, redis-py has a default limit of 2**31 connections


class Pool(ABC):
    """Keeps idle connections, and remembers the node that works. A node is an index into `endpoints`.

    Slots limit the number of concurrent requests. Consumers take no slot, so their polls never delay a decision.
    """

    def __init__(self, endpoints: Sequence[Endpoint]) -> None:
        self.endpoints = endpoints
        self.preferred_node = 0
        self.is_closed = False
        self.consistent_scan = Shortcut()
        self.append_many = Shortcut()
        self._slot_count = min(endpoints[0].max_connections, _MAX_SLOTS)
        self._owner: object = None
        self._idle: list[list[Connection]] = []

    def require_open(self) -> None:
        if self.is_closed:
            raise SierraError("CLOSED the store is closed")

    def adopt(self) -> None:
        """Forgets the connections and slots of another process or event loop."""
        owner = self._current_owner()
        if owner != self._owner:
            self._idle = [[] for _ in self.endpoints]
            self._reset_slots()
            self._owner = owner

    def node_after(self, node: int) -> int:
        return (node + 1) % len(self.endpoints)

    async def acquire(self, node: int, deadline: Deadline) -> Connection:
        while connection := self._take_idle(node):
            if time.monotonic() - connection.idle_since < _TRUSTED_IDLE_SECONDS or connection.is_alive():
                return connection
            await connection.close()
        endpoint = self.endpoints[node]
        return await self._open(endpoint, deadline.within(min(_HANDSHAKE_SECONDS, endpoint.reply_timeout)))

    async def release(self, node: int, connection: Connection) -> None:
        connection.idle_since = time.monotonic()
        self._idle[node].append(connection)
        if self.is_closed:
            await self._close_idle(node)

    async def abandon(self, node: int) -> None:
        """Moves away from an unreachable node, whose other connections are probably broken too."""
        if self.preferred_node == node:
            self.preferred_node = self.node_after(node)
        await self._close_idle(node)

    async def close(self) -> None:
        self.adopt()
        self.is_closed = True
        for node in range(len(self.endpoints)):
            await self._close_idle(node)

    def _take_idle(self, node: int) -> Connection | None:
        try:
            return self._idle[node].pop()  # atomic, so threads need no lock
        except IndexError:
            return None

    async def _close_idle(self, node: int) -> None:
        while connection := self._take_idle(node):
            await connection.close()

    async def _open(self, endpoint: Endpoint, deadline: Deadline) -> Connection:
        connection = self._create(endpoint, deadline.timeout())
        try:
            await connection.open(deadline)
            connection.needs_multi_probe = not await _has_safe_multi(connection, deadline)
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
    def _reset_slots(self) -> None: ...

    @abstractmethod
    def _current_owner(self) -> object: ...

    @abstractmethod
    def _create(self, endpoint: Endpoint, timeout: float) -> Connection: ...


async def _has_safe_multi(connection: Connection, deadline: Deadline) -> bool:
    """Returns whether the server is at least 0.7.0. Older servers run the writes after a rejected MULTI one by one."""
    (info,) = await connection.exchange([("INFO", "server")], deadline)
    if not isinstance(info, redis.ResponseError):
        version = re.search(rb"sierradb_version:(\d+)\.(\d+)", info)
        return version is not None and (int(version[1]), int(version[2])) >= (0, 7)
    if is_retryable(translate(info), is_write=False):
        raise info
    # Few application users may run INFO, but they can see the syntax of EGROUP, which has had START since 0.7.0.
    (syntax,) = await connection.exchange([("COMMAND", "DOCS", "EGROUP")], deadline)
    return contains(syntax, b"START")


class BlockingPool(Pool):
    _slots: queue.SimpleQueue[None]  # much faster than threading.Semaphore

    def __init__(self, endpoints: Sequence[Endpoint]) -> None:
        super().__init__(endpoints)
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

    def _reset_slots(self) -> None:
        slots: queue.SimpleQueue[None] = queue.SimpleQueue()
        for _ in range(self._slot_count):
            slots.put(None)
        self._slots = slots

    def _current_owner(self) -> object:
        return os.getpid()

    def _create(self, endpoint: Endpoint, timeout: float) -> Connection:
        return BlockingConnection(endpoint, timeout)


class AsyncPool(Pool):
    _slots: asyncio.Semaphore

    async def take_slot(self, timeout: float) -> bool:
        if not self._slots.locked():
            return await self._slots.acquire()
        try:
            return await asyncio.wait_for(self._slots.acquire(), timeout)
        except asyncio.TimeoutError:
            return False

    def return_slot(self) -> None:
        self._slots.release()

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    def _reset_slots(self) -> None:
        self._slots = asyncio.Semaphore(self._slot_count)

    def _current_owner(self) -> object:
        loop = asyncio.get_running_loop()
        previous = self._owner
        if previous is not loop and isinstance(previous, asyncio.AbstractEventLoop) and previous.is_running():
            raise RuntimeError("another event loop is using this AsyncStore: create one store for each loop")
        return loop

    def _create(self, endpoint: Endpoint, timeout: float) -> Connection:
        return AsyncConnection(endpoint, timeout)
