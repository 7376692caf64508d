"""Limits the time of an attempt to connect, because psycopg's own limit is minutes by default."""

import threading
from collections.abc import Awaitable, Callable
from contextlib import suppress

from ..._concurrency.blocking import resolve
from ..._concurrency.deadline import STOP_POLL_SECONDS, Deadline
from ..._routing.pool import Pool
from .session import Db, Silence


class ConnectionAttempt:
    """Connects in another thread or task, which closes the connection if that connection arrives too late."""

    def __init__(self, pool: Pool, connect: Callable[[], Awaitable[Db]]) -> None:
        self._pool = pool
        self._connect = connect
        self._lock = threading.Lock()
        self._ended = pool.new_signal()
        self._is_abandoned = False
        self._connection: Db = None
        self._error: BaseException | None = None

    async def result(self, deadline: Deadline) -> Db:
        cancel = self._pool.start_background(self._run())
        try:
            while not await self._ended.wait(STOP_POLL_SECONDS):
                if not deadline.remaining():
                    raise Silence("the database does not answer a new connection")
        except BaseException:
            with self._lock:
                self._is_abandoned = True
                connection = self._connection
            cancel()
            await _close(connection)
            raise
        if self._error:
            raise self._error
        return self._connection

    async def _run(self) -> None:
        try:
            connection = await self._connect()
            with self._lock:
                is_late = self._is_abandoned
                self._connection = connection
            if is_late:
                await _close(connection)
        except BaseException as error:
            self._error = error
        finally:
            self._ended.set()


async def _close(connection: Db) -> None:
    if connection is not None:
        with suppress(Exception):  # the caller has already received another error
            await resolve(connection.close())
