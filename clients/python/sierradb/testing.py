"""Stores for tests, which keep their events in memory and need no server."""

import asyncio
from collections.abc import Sequence
from datetime import timedelta
from typing import NoReturn

from ._async_store import AsyncStore
from ._base_store import BaseStore
from ._connection import Connection
from ._deadline import Deadline
from ._endpoint import Endpoint
from ._errors import SierraError
from ._memory_server import MemoryServer
from ._pool import AsyncPool, BlockingPool, Pool
from ._protocol import Command, Reply
from ._store import Store

__all__ = ["AsyncMemoryStore", "MemoryStore"]


class _MemoryConnection(Connection):
    has_accepted_multi = True

    def __init__(self, server: MemoryServer, *, is_async: bool) -> None:
        self._server = server
        self._is_async = is_async

    async def open(self, deadline: Deadline) -> None:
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
    def __init__(self, server: MemoryServer) -> None:
        super().__init__([Endpoint(object, {"path": "memory"})])
        self._server = server

    def _create(self, endpoint: Endpoint, timeout: float) -> Connection:
        return _MemoryConnection(self._server, is_async=self.is_async)


class _BlockingMemoryPool(_MemoryPool, BlockingPool):
    pass


class _AsyncMemoryPool(_MemoryPool, AsyncPool):
    pass


class _InMemory(BaseStore):
    def __init__(self, *, timeout: float = 30, tracing: bool = False) -> None:
        """Creates an empty store. Its clock starts at the current time, and moves only in `advance`."""
        self._server = MemoryServer()
        BaseStore.__init__(self, [], timeout, tracing)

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

    def _new_pool(self, endpoints: Sequence[Endpoint]) -> Pool:
        return _AsyncMemoryPool(self._server) if self._is_async else _BlockingMemoryPool(self._server)

    def _refuse(self, *arguments: object, **options: object) -> NoReturn:
        raise SierraError(
            "UNSUPPORTED an in-memory store has no project, work, follow, wait_for or reset: "
            "call the handler with the events of read"
        )

    project = work = follow = wait_for = reset = _refuse


class MemoryStore(_InMemory, Store):
    """A `Store` with the validation, JSON and errors of a server, but without read models and workers."""


class AsyncMemoryStore(_InMemory, AsyncStore):
    """`MemoryStore` for asyncio. `advance` is not awaited."""
