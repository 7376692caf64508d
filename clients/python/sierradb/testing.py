"""Stores for tests, which keep their events in memory and need no server."""

import asyncio
import os
from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from typing import NoReturn

from ._async_store import AsyncStore
from ._base_store import BaseStore
from ._concurrency.deadline import Deadline
from ._concurrency.signal import CrossLoopSignal, Signal
from ._errors import SierraError
from ._memory.server import MemoryServer
from ._protocol import Command, Reply
from ._routing.connection import Connection
from ._routing.endpoint import Endpoint
from ._routing.node import Node
from ._routing.pool import AsyncPool, BlockingPool, Pool
from ._routing.router import Router
from ._routing.slots import Ticket
from ._store import Store

__all__ = ["AsyncMemoryStore", "MemoryStore"]


class _MemoryConnection(Connection):
    has_accepted_multi = True

    def __init__(self, server: MemoryServer, *, is_async: bool) -> None:
        self._server = server
        self._is_async = is_async

    async def open(self) -> None:
        return

    async def exchange(self, commands: Sequence[Command], deadline: Deadline) -> list[Reply]:
        if self._is_async:
            await asyncio.sleep(0)  # lets concurrent decisions conflict, as on a network
        return self._server.exchange(commands)

    def is_alive(self) -> bool:
        return True

    async def close(self) -> None:
        return


class _MemoryPool(Pool):
    """Has no slots and keeps no connections, so that nothing ties the pool to an event loop."""

    def __init__(self, router: Router, server: MemoryServer) -> None:
        super().__init__(router)
        self._server = server

    async def acquire(self, node: Node, deadline: Deadline) -> Connection:
        return _MemoryConnection(self._server, is_async=self.is_async)

    async def release(self, node: Node, connection: Connection) -> None:
        return

    async def take_slot(self, ticket: Ticket, deadline: Deadline) -> bool:
        return True

    def return_slot(self, ticket: Ticket) -> None:
        return


class _BlockingMemoryPool(_MemoryPool, BlockingPool):
    pass


class _AsyncMemoryPool(_MemoryPool, AsyncPool):
    def __init__(self, router: Router, server: MemoryServer) -> None:
        super().__init__(router, server)
        self.adopt()

    def new_signal(self) -> Signal:
        return CrossLoopSignal()

    def _current_owner(self) -> object:
        return os.getpid()


def _real_time() -> datetime:
    return datetime.now(UTC)


class _InMemory(BaseStore):
    def __init__(self, *, frozen: bool = False, timeout: float = 30, tracing: bool = False) -> None:
        """Creates an empty store, whose clock is the real time plus all advances.

        Args:
            frozen: Stops the clock at the current time, so that it moves only in `advance`.
        """
        created_at = _real_time()
        self._server = MemoryServer((lambda: created_at) if frozen else _real_time)
        BaseStore.__init__(self, Router([Endpoint(object, {"path": "memory"})], discovers=False), timeout, tracing)

    @classmethod
    def connect(cls, *urls: object, **options: object) -> NoReturn:
        raise TypeError(f"{cls.__name__} has no server: call {cls.__name__}()")

    def advance(self, duration: timedelta) -> None:
        """Moves the store's clock forward. The deadlines that fall due fire in order, each at its due time."""
        if not isinstance(duration, timedelta):
            raise TypeError(f"duration must be a timedelta, not {duration!r}")
        if duration < timedelta(0):
            raise ValueError(f"duration must not be negative, but is {duration}")
        self._server.advance(duration)

    def _new_pool(self, router: Router) -> Pool:
        return _AsyncMemoryPool(router, self._server) if self._is_async else _BlockingMemoryPool(router, self._server)

    def _refuse(self, *arguments: object, **options: object) -> NoReturn:
        raise SierraError(
            "UNSUPPORTED an in-memory store has no project, work, follow, wait_for or reset: "
            "call the handler with the events of read"
        )

    project = work = follow = wait_for = reset = _refuse


class MemoryStore(_InMemory, Store):
    """A `Store` with the validation, JSON and errors of a server, but without read models and workers."""


class AsyncMemoryStore(_InMemory, AsyncStore):
    """`MemoryStore` for asyncio, which any thread and event loop can use. `advance` is not awaited."""
