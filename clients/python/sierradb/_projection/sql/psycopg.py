"""Sessions on psycopg 3, with blocking or async connections."""

import importlib
from collections.abc import AsyncIterator, Callable
from contextlib import AbstractContextManager, asynccontextmanager
from typing import Any

from ..._concurrency.blocking import resolve
from ..._concurrency.deadline import Deadline
from ..._concurrency.watchdog import Watchdog
from .await_check import AwaitCheck
from .session import IN_TRANSACTION, TRANSACTION_RULE, Db, Session
from .time_limits import TimeLimits

psycopg = importlib.import_module("psycopg")

_STATUS = psycopg.pq.TransactionStatus


class PsycopgSession(Session):
    """psycopg has no timeouts, so a watchdog cuts the connection if a statement of this class gets no reply."""

    def __init__(self, connection: Db, watchdog: Watchdog, is_stopped: Callable[[], bool]) -> None:
        super().__init__(connection)
        self.is_async = isinstance(connection, psycopg.AsyncConnection)
        self.limits = TimeLimits(self._descriptor, watchdog, is_stopped)
        self._awaits = AwaitCheck("db.execute(...)")

    async def query(self, sql: str, *values: str) -> list[Any]:
        cursor = await self._run(sql, values)
        rows: list[Any] = await resolve(cursor.fetchall())
        return rows

    async def execute(self, sql: str, *values: str) -> int:
        cursor = await self._run(sql, values)
        while cursor.nextset():
            pass
        return int(cursor.rowcount)

    @asynccontextmanager
    async def reading(self, deadline: Deadline) -> AsyncIterator[bool]:
        async with self._block(self.limits.for_reply) as is_nested:
            yield is_nested

    @asynccontextmanager
    async def transaction(self, deadline: Deadline) -> AsyncIterator[None]:
        async with self._block(self.limits.for_commit) as is_nested:
            if is_nested:
                raise ValueError(IN_TRANSACTION)
            yield

    @asynccontextmanager
    async def supervising_handlers(self) -> AsyncIterator[None]:
        """Records the coroutines of an async connection and its cursors, which do nothing unless they are awaited."""
        if not self.is_async:
            yield
            return
        connection = self.connection
        cursor_class = connection.cursor_factory
        methods = {name: self._awaits.tracked(getattr(cursor_class, name)) for name in ("execute", "executemany")}
        connection.cursor_factory = type(cursor_class.__name__, (cursor_class,), methods)
        connection.execute = self._awaits.tracked(connection.execute)
        try:
            yield
        finally:
            del connection.execute
            connection.cursor_factory = cursor_class
            self._awaits.forget()

    def check_transaction(self) -> None:
        if self.connection.pgconn.transaction_status not in (_STATUS.INTRANS, _STATUS.ACTIVE):
            raise RuntimeError(TRANSACTION_RULE)
        self._awaits.require_awaited()

    def sql_state(self, error: BaseException) -> str:
        return (error.sqlstate or "") if isinstance(error, psycopg.Error) else ""

    def is_lost(self) -> bool:
        return self.limits.has_cut or bool(self.connection.broken)

    def is_awaiting_reply(self) -> bool:
        return bool(self.connection.pgconn.transaction_status == _STATUS.ACTIVE)

    def is_idle(self) -> bool:
        return bool(self.connection.pgconn.transaction_status == _STATUS.IDLE)

    def discard(self) -> None:
        self.connection.pgconn.finish()  # a pool can make `close` return the open connection to that pool

    def cut_when(self, is_overdue: Callable[[], bool]) -> AbstractContextManager[None]:
        return self.limits.cut_when(is_overdue)

    def _descriptor(self) -> int | None:
        return None if self.connection.closed else int(self.connection.fileno())

    @asynccontextmanager
    async def _block(self, commit_limit: Callable[[], AbstractContextManager[None]]) -> AsyncIterator[bool]:
        """Begins a transaction, or a savepoint inside the application's transaction, for which the value is True."""
        block = self.connection.transaction()
        begin, end = (block.__aenter__, block.__aexit__) if self.is_async else (block.__enter__, block.__exit__)
        with self.limits.for_reply():
            transaction = await resolve(begin())
        try:
            yield bool(transaction.savepoint_name)
        except BaseException as error:
            with self.limits.for_reply():
                await resolve(end(type(error), error, error.__traceback__))
            raise
        if self.connection.closed:  # psycopg would skip the commit without an error
            raise psycopg.OperationalError("the connection is closed")
        with commit_limit():
            await resolve(end(None, None, None))

    async def _run(self, sql: str, values: tuple[str, ...]) -> Any:
        cursor_class = psycopg.AsyncRawCursor if self.is_async else psycopg.RawCursor
        cursor = cursor_class(self.connection, row_factory=psycopg.rows.tuple_row)
        with self.limits.for_reply():
            return await resolve(cursor.execute(sql, values or None, prepare=False))
