"""Sessions on the module sqlite3."""

import sqlite3
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import asynccontextmanager, closing, contextmanager
from functools import cached_property
from typing import Any

from ..._concurrency.blocking import call_in_thread, resolve
from ..._concurrency.deadline import Deadline
from ..._routing.pool import Pool
from .session import IN_TRANSACTION, TRANSACTION_RULE, Session
from .sqlite_dialect import is_busy

_LOCK_POLL_SECONDS = 0.005


class SqliteSession(Session):
    def __init__(self, connection: sqlite3.Connection, pool: Pool) -> None:
        super().__init__(connection)
        self._pool = pool
        self._read_deadline = Deadline(0)

    async def query(self, sql: str, *values: str) -> list[Any]:
        if self.connection.in_transaction:
            return self._query(sql, *values)
        return await query_when_unlocked(self._query, self._pool, self._read_deadline, sql, *values)

    async def execute(self, sql: str, *values: str) -> int:
        return count_changes(self.connection, sql, *values)

    @asynccontextmanager
    async def reading(self, deadline: Deadline) -> AsyncIterator[bool]:
        self._read_deadline = deadline
        with self._outside_transaction():
            yield False

    @asynccontextmanager
    async def transaction(self, deadline: Deadline) -> AsyncIterator[None]:
        with self._outside_transaction():
            await query_when_unlocked(self._query, self._pool, deadline, "BEGIN IMMEDIATE")
            try:
                yield
                self._query("COMMIT")
            except BaseException:
                if self.connection.in_transaction:
                    self._query("ROLLBACK")
                raise

    def check_transaction(self) -> None:
        if not self.connection.in_transaction:
            raise RuntimeError(TRANSACTION_RULE)

    @contextmanager
    def _outside_transaction(self) -> Iterator[None]:
        """With `autocommit=False`, sqlite3 always keeps a transaction open, which may end only if it is unused."""
        if getattr(self.connection, "autocommit", None) is not False:
            if self.connection.in_transaction:
                raise ValueError(IN_TRANSACTION)
            yield
            return
        try:
            self._query("PRAGMA wal_checkpoint")  # in every journal mode, fails if the transaction has read or written
        except sqlite3.OperationalError as error:
            raise ValueError(IN_TRANSACTION) from error
        self.connection.autocommit = True
        try:
            yield
        finally:
            self.connection.autocommit = False

    @asynccontextmanager
    async def supervising_handlers(self) -> AsyncIterator[None]:
        """An early commit would store the token with only a part of its page."""
        if self._allows_other_threads:
            # An authorizer could deadlock with the GIL. This unfinished statement blocks commits, but also savepoints.
            with closing(self.connection.execute("PRAGMA journal_mode")):
                yield
            return
        self.connection.set_authorizer(_deny_transactions)
        try:
            yield
        finally:
            self.connection.set_authorizer(None)

    @cached_property
    def _allows_other_threads(self) -> bool:
        """sqlite3 does not expose `check_same_thread`."""
        return call_in_thread(self.connection.cursor).exception() is None

    def _query(self, sql: str, *values: str) -> list[Any]:
        return fetch_all(self.connection, sql, *values)


def fetch_all(connection: sqlite3.Connection, sql: str, *values: str) -> list[Any]:
    with closing(connection.cursor()) as cursor:
        cursor.row_factory = None
        return list(cursor.execute(sql, values))


def count_changes(connection: sqlite3.Connection, sql: str, *values: str) -> int:
    with closing(connection.cursor()) as cursor:
        return int(cursor.execute(sql, values).rowcount)


async def query_when_unlocked(
    query: Callable[..., object], pool: Pool, deadline: Deadline, sql: str, *values: str
) -> list[Any]:
    """Replaces the waiting of SQLite, which would ignore the deadline and block an event loop."""
    ((busy_millis,),) = await resolve(query("PRAGMA busy_timeout"))
    while True:
        await resolve(query("PRAGMA busy_timeout = 0"))
        try:
            return list(await resolve(query(sql, *values)))
        except sqlite3.OperationalError as error:
            if not is_busy(error) or not deadline.remaining():
                raise
        finally:
            await resolve(query(f"PRAGMA busy_timeout = {busy_millis}"))
        await pool.sleep(_LOCK_POLL_SECONDS)


def _deny_transactions(action: int, *details: object) -> int:
    return sqlite3.SQLITE_DENY if action == sqlite3.SQLITE_TRANSACTION else sqlite3.SQLITE_OK
