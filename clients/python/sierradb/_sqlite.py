"""Read models on the module sqlite3."""

import sqlite3
import sys
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, closing, contextmanager
from functools import cached_property
from typing import Any

from ._blocking import call_in_thread
from ._deadline import Deadline
from ._pool import Pool
from ._session import (
    CREATE_TABLE,
    IN_TRANSACTION,
    INSERT_ROW,
    REPLACE_TOKEN,
    SELECT_TOKEN,
    TABLE,
    TRANSACTION_RULE,
    Session,
    as_text,
)

_LOCK_POLL_SECONDS = 0.005


class SqliteSession(Session):
    def __init__(self, connection: sqlite3.Connection, pool: Pool) -> None:
        super().__init__(connection)
        self._pool = pool

    async def read_token(self, name: str, deadline: Deadline) -> str | None:
        with self._outside_transaction():
            try:
                rows = await self._query_when_unlocked(deadline, SELECT_TOKEN, name)
            except sqlite3.OperationalError as error:
                if _is_table_missing(error):
                    return None
                raise
        return as_text(rows[0][0]) if rows else None

    async def create_checkpoint(self, name: str, deadline: Deadline) -> None:
        async with self._transaction(deadline):
            self._query(CREATE_TABLE)
            self._query(INSERT_ROW, name)

    @asynccontextmanager
    async def advance(self, name: str, old: str, new: str, deadline: Deadline) -> AsyncIterator[bool]:
        async with self._transaction(deadline):
            is_replaced = self.connection.execute(REPLACE_TOKEN, (new, name, old)).rowcount == 1
            self._query("SAVEPOINT sierradb_page")
            with self._commits_prevented():
                yield is_replaced
            try:
                self._query("RELEASE sierradb_page")
            except sqlite3.OperationalError as error:  # sqlite3 has begun another transaction after a rollback
                raise RuntimeError(TRANSACTION_RULE) from error

    def check_transaction(self) -> None:
        if not self.connection.in_transaction:
            raise RuntimeError(TRANSACTION_RULE)

    def is_temporary(self, error: BaseException) -> bool:
        return is_busy(error) or _is_table_missing(error)

    @asynccontextmanager
    async def _transaction(self, deadline: Deadline) -> AsyncIterator[None]:
        with self._outside_transaction():
            await self._query_when_unlocked(deadline, "BEGIN IMMEDIATE")
            try:
                yield
                self._query("COMMIT")
            except BaseException:
                if self.connection.in_transaction:
                    self._query("ROLLBACK")
                raise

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

    @contextmanager
    def _commits_prevented(self) -> Iterator[None]:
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
            self.connection.set_authorizer(None if sys.version_info >= (3, 11) else lambda *_: sqlite3.SQLITE_OK)

    @cached_property
    def _allows_other_threads(self) -> bool:
        """sqlite3 does not expose `check_same_thread`."""
        return call_in_thread(self.connection.cursor).exception() is None

    async def _query_when_unlocked(self, deadline: Deadline, sql: str, *values: str) -> list[Any]:
        """Replaces the waiting of SQLite, which would ignore the deadline and block an event loop."""
        ((busy_millis,),) = self._query("PRAGMA busy_timeout")
        while True:
            self._query("PRAGMA busy_timeout = 0")
            try:
                return self._query(sql, *values)
            except sqlite3.OperationalError as error:
                if not is_busy(error) or not deadline.remaining():
                    raise
            finally:
                self._query(f"PRAGMA busy_timeout = {busy_millis}")
            await self._pool.sleep(_LOCK_POLL_SECONDS)

    def _query(self, sql: str, *values: str) -> list[Any]:
        with closing(self.connection.cursor()) as cursor:
            cursor.row_factory = None
            return list(cursor.execute(sql, values))


def is_busy(error: BaseException) -> bool:
    """The second message comes from a shared cache."""
    messages = ("database is locked", "database table is locked: ")
    return isinstance(error, sqlite3.OperationalError) and str(error).startswith(messages)


def _is_table_missing(error: BaseException) -> bool:
    return str(error) == f"no such table: {TABLE}"


def _deny_transactions(action: int, *details: object) -> int:
    return sqlite3.SQLITE_DENY if action == sqlite3.SQLITE_TRANSACTION else sqlite3.SQLITE_OK
