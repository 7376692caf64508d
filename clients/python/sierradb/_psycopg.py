"""Sessions on psycopg 3, with blocking or async connections."""

import importlib
import inspect
from collections.abc import AsyncIterator, Callable, Coroutine, Iterator
from contextlib import AbstractContextManager, asynccontextmanager, contextmanager, nullcontext
from typing import Any

from ._blocking import resolve
from ._deadline import Deadline
from ._session import IN_TRANSACTION, LOCK_WAIT_SECONDS, TRANSACTION_RULE, Db, Session
from ._watchdog import Watchdog

psycopg = importlib.import_module("psycopg")

_STATUS = psycopg.pq.TransactionStatus
_REPLY_SECONDS = 15
_COMMIT_SECONDS = 45  # deferred triggers and synchronous replication take time
_STOPPING_REPLY_SECONDS = LOCK_WAIT_SECONDS + 1


class PsycopgSession(Session):
    """psycopg has no timeouts, so a watchdog cuts the connection if a statement of this class gets no reply."""

    def __init__(self, connection: Db, watchdog: Watchdog, is_stopped: Callable[[], bool]) -> None:
        super().__init__(connection)
        self.is_async = isinstance(connection, psycopg.AsyncConnection)
        self._watchdog = watchdog
        self._is_stopped = is_stopped
        self._is_cut = False
        self._statements: list[Coroutine[object, None, object]] = []

    async def query(self, sql: str, *values: str) -> list[Any]:
        cursor = await self._run(sql, values)
        rows: list[Any] = await resolve(cursor.fetchall())
        return rows

    async def execute(self, sql: str, *values: str) -> int:
        return int((await self._run(sql, values)).rowcount)

    @asynccontextmanager
    async def reading(self, deadline: Deadline) -> AsyncIterator[bool]:
        async with self._block(_REPLY_SECONDS) as is_nested:
            yield is_nested

    @asynccontextmanager
    async def transaction(self, deadline: Deadline) -> AsyncIterator[None]:
        async with self._block(_COMMIT_SECONDS) as is_nested:
            if is_nested:
                raise ValueError(IN_TRANSACTION)
            yield

    @contextmanager
    def supervising_handlers(self) -> Iterator[None]:
        """Records the coroutines of an async connection and its cursors, which do nothing unless they are awaited."""
        if not self.is_async:
            yield
            return
        connection = self.connection
        cursor_class = connection.cursor_factory
        methods = {name: self._tracked(getattr(cursor_class, name)) for name in ("execute", "executemany")}
        connection.cursor_factory = type(cursor_class.__name__, (cursor_class,), methods)
        connection.execute = self._tracked(connection.execute)
        try:
            yield
        finally:
            del connection.execute
            connection.cursor_factory = cursor_class
            self._statements.clear()

    def check_transaction(self) -> None:
        if self.connection.pgconn.transaction_status not in (_STATUS.INTRANS, _STATUS.ACTIVE):
            raise RuntimeError(TRANSACTION_RULE)
        while self._statements:
            statement = self._statements.pop()
            if inspect.getcoroutinestate(statement) == inspect.CORO_CREATED:
                statement.close()
                raise TypeError("the handler has not awaited a statement: write await db.execute(...)")

    def sql_state(self, error: BaseException) -> str:
        return (error.sqlstate or "") if isinstance(error, psycopg.Error) else ""

    def is_lost(self) -> bool:
        return self._is_cut or bool(self.connection.broken)

    def is_awaiting_reply(self) -> bool:
        return bool(self.connection.pgconn.transaction_status == _STATUS.ACTIVE)

    def discard(self) -> None:
        self.connection.pgconn.finish()  # a pool can make `close` return the open connection to that pool

    def cut_when(self, is_overdue: Callable[[], bool]) -> AbstractContextManager[None]:
        if self.connection.closed:
            return nullcontext()
        return self._watchdog.watching(self.connection.fileno(), is_overdue, self._on_cut)

    def _on_cut(self) -> None:
        self._is_cut = True

    def _time_limit(self, seconds: float) -> AbstractContextManager[None]:
        limit, limit_after_stop = Deadline(seconds), Deadline(_STOPPING_REPLY_SECONDS)
        return self.cut_when(lambda: not limit.remaining() or (not limit_after_stop.remaining() and self._is_stopped()))

    def _tracked(self, method: Callable[..., Coroutine[object, None, object]]) -> Callable[..., object]:
        def call(*args: object, **kwargs: object) -> object:
            statement = method(*args, **kwargs)
            self._statements.append(statement)
            return statement

        return call

    @asynccontextmanager
    async def _block(self, commit_seconds: float) -> AsyncIterator[bool]:
        """Begins a transaction, or a savepoint inside the application's transaction, for which the value is True."""
        block = self.connection.transaction()
        begin, end = (block.__aenter__, block.__aexit__) if self.is_async else (block.__enter__, block.__exit__)
        with self._time_limit(_REPLY_SECONDS):
            transaction = await resolve(begin())
        try:
            yield bool(transaction.savepoint_name)
        except BaseException as error:
            with self._time_limit(_REPLY_SECONDS):
                await resolve(end(type(error), error, error.__traceback__))
            raise
        if self.connection.closed:  # psycopg would skip the commit without an error
            raise psycopg.OperationalError("the connection is closed")
        with self._time_limit(commit_seconds):
            await resolve(end(None, None, None))

    async def _run(self, sql: str, values: tuple[str, ...]) -> Any:
        cursor_class = psycopg.AsyncRawCursor if self.is_async else psycopg.RawCursor
        cursor = cursor_class(self.connection, row_factory=psycopg.rows.tuple_row)
        with self._time_limit(_REPLY_SECONDS):
            return await resolve(cursor.execute(sql, values or None, prepare=False))
