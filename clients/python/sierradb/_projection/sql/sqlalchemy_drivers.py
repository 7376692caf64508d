"""What differs between the drivers below SQLAlchemy."""

import asyncio
import sqlite3
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager, closing
from functools import partial
from typing import Any

from ..._concurrency.deadline import Deadline
from ..._routing.pool import Pool
from .dialect import Dialect
from .postgres_dialect import PostgresDialect
from .session import TemporaryFailure, is_instance
from .sqlalchemy_maker import Maker
from .sqlalchemy_pool import Checkout
from .sqlalchemy_session import SqlAlchemySession
from .sqlite import count_changes, fetch_all, query_when_unlocked
from .sqlite_dialect import SqliteDialect

_UNAVAILABLE = ("08", "53", "55", "57")  # disconnected, out of resources, closed for connections, starting or stopping


def dialect_on(maker: Maker, checkout: Checkout, pool: Pool, is_stopped: Callable[[], bool]) -> Dialect:
    if maker.engine.name == "sqlite":
        return SqliteDialect(_Sqlite(maker, checkout, pool, is_stopped))
    driver = _Asyncpg if maker.engine.driver == "asyncpg" else _Psycopg
    return PostgresDialect(driver(maker, checkout, pool, is_stopped))


def is_asyncpg_unavailable(error: BaseException) -> bool:
    """Returns whether another attempt to connect can succeed."""
    if is_instance(error, "asyncpg", "PostgresError"):
        return str(getattr(error, "sqlstate", "")).startswith(_UNAVAILABLE)
    is_standby = is_instance(error, "asyncpg", "TargetServerAttributeNotMatched")
    return is_standby or isinstance(error, OSError | asyncio.TimeoutError)


class _Postgres(SqlAlchemySession):
    @asynccontextmanager
    async def supervising_handlers(self) -> AsyncIterator[None]:
        """Closes the connection after the commit if a handler has changed the search path that a listener has set.

        The dialect restores the path that the transaction began with, which may have been local to that transaction.
        """
        path = await self.query("SHOW search_path") if self._maker.has_listeners() else None
        async with super().supervising_handlers():
            yield
        if path is not None and path != await self.query("SHOW search_path"):
            self.checkout.is_broken = True


class _Psycopg(_Postgres):
    def __init__(self, maker: Maker, checkout: Checkout, pool: Pool, is_stopped: Callable[[], bool]) -> None:
        from .psycopg import PsycopgSession

        super().__init__(maker, checkout, pool, is_stopped)
        self._driver = PsycopgSession(self.connection, pool.watchdog, is_stopped)
        self._limits = self._driver.limits

    async def query(self, sql: str, *values: str) -> list[Any]:
        return await self._driver.query(sql, *values)

    async def execute(self, sql: str, *values: str) -> int:
        return await self._driver.execute(sql, *values)

    def sql_state(self, error: BaseException) -> str:
        return self._driver.sql_state(error)

    def is_lost(self) -> bool:
        return self._driver.is_lost() or bool(self.connection.closed)

    def is_awaiting_reply(self) -> bool:
        return self._driver.is_awaiting_reply()

    def discard(self) -> None:
        super().discard()
        self._driver.discard()

    def _is_in_transaction(self) -> bool:
        return not self._driver.is_idle()


class _Asyncpg(_Postgres):
    """SQLAlchemy's cursor sends BEGIN before the first query, and prepares statements as the engine is configured."""

    async def query(self, sql: str, *values: str) -> list[Any]:
        rows, _ = await self._in_time(self._call(partial(self._run_prepared, sql, values)))
        return list(rows)

    async def execute(self, sql: str, *values: str) -> int:
        if values:
            _, count = await self._in_time(self._call(partial(self._run_prepared, sql, values)))
            return int(count)
        status = await self._in_time(self.connection.execute(sql))  # several statements cannot be prepared
        count = status.rpartition(" ")[2]
        return int(count) if count.isdigit() else 0

    def sql_state(self, error: BaseException) -> str:
        is_translated = isinstance(error, self._maker.engine.dialect.loaded_dbapi.Error)
        original = error.__cause__ if is_translated else error
        return str(getattr(original, "sqlstate", "")) if is_instance(original, "asyncpg", "PostgresError") else ""

    def is_lost(self) -> bool:
        return self._limits.has_cut or bool(self.connection.is_closed())

    def discard(self) -> None:
        super().discard()
        self.connection.terminate()

    def _descriptor(self) -> int | None:
        socket = None if self.connection.is_closed() else self.connection._transport.get_extra_info("socket")
        return socket.fileno() if socket is not None and socket.fileno() >= 0 else None

    def _is_in_transaction(self) -> bool:
        return bool(self.connection.is_in_transaction())

    def _run_prepared(self, sql: str, values: tuple[str, ...]) -> tuple[list[Any], int]:
        with closing(self.checkout.dbapi_connection.cursor()) as cursor:
            cursor.execute(sql, values)
            return cursor.fetchall(), cursor.rowcount

    async def _in_time[T](self, statement: Awaitable[T]) -> T:
        try:
            with self._limits.for_reply():
                return await statement
        except TimeoutError as error:
            self.discard()
            raise TemporaryFailure("a statement has exceeded the engine's command_timeout") from error


class _Sqlite(SqlAlchemySession):
    """Uses the sqlite3 connection, which aiosqlite keeps in another thread."""

    def __init__(self, maker: Maker, checkout: Checkout, pool: Pool, is_stopped: Callable[[], bool]) -> None:
        super().__init__(maker, checkout, pool, is_stopped)
        self._sqlite: sqlite3.Connection = self.connection._conn if pool.is_async else self.connection
        self._read_deadline: Deadline | None = None

    async def query(self, sql: str, *values: str) -> list[Any]:
        if self._read_deadline is None:
            return await self._query(sql, *values)
        return await query_when_unlocked(self._query, self._pool, self._read_deadline, sql, *values)

    async def execute(self, sql: str, *values: str) -> int:
        return await self._in_thread(partial(count_changes, self._sqlite, sql, *values))

    @asynccontextmanager
    async def reading(self, deadline: Deadline) -> AsyncIterator[bool]:
        self._read_deadline = deadline
        async with super().reading(deadline) as is_nested:
            yield is_nested

    @asynccontextmanager
    async def transaction(self, deadline: Deadline) -> AsyncIterator[None]:
        """By default, sqlite3 would begin only before a write, and not before a query, a savepoint or DDL."""
        self._read_deadline = None
        async with super().transaction(deadline):
            if self._sqlite.in_transaction:  # a listener or `autocommit=False` has begun without the write lock
                await self._query("COMMIT")
            await query_when_unlocked(self._query, self._pool, deadline, "BEGIN IMMEDIATE")
            yield

    @asynccontextmanager
    async def supervising_handlers(self) -> AsyncIterator[None]:
        """An authorizer is safe here, because no other thread uses a connection that is checked out."""
        await self._in_thread(partial(self._sqlite.set_authorizer, _deny_commit))
        try:
            async with super().supervising_handlers():
                yield
        finally:
            if self.checkout.is_valid:
                await self._in_thread(partial(self._sqlite.set_authorizer, None))

    def _is_in_transaction(self) -> bool:
        return self._sqlite.in_transaction

    def _is_autocommit(self) -> bool:
        """A listener that sends BEGIN replaces the transaction control of sqlite3."""
        if getattr(self._sqlite, "autocommit", None) is True:
            return True
        return self._sqlite.isolation_level is None and not self._sqlite.in_transaction

    async def _query(self, sql: str, *values: str) -> list[Any]:
        return await self._in_thread(partial(fetch_all, self._sqlite, sql, *values))

    async def _in_thread[T](self, function: Callable[[], T]) -> T:
        result: T = await self.connection._execute(function) if self._pool.is_async else function()
        return result


def _deny_commit(action: int, operation: str | None, *details: object) -> int:
    """Allows the rollback after a failed flush, whose error SQLAlchemy would otherwise replace."""
    is_commit = action == sqlite3.SQLITE_TRANSACTION and operation == "COMMIT"
    return sqlite3.SQLITE_DENY if is_commit else sqlite3.SQLITE_OK
