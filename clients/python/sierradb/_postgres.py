"""Read models on psycopg 3, with blocking or async connections."""

import importlib
import inspect
from collections.abc import AsyncIterator, Callable, Coroutine, Iterator
from contextlib import AsyncExitStack, asynccontextmanager, contextmanager
from typing import Any
from weakref import WeakKeyDictionary

from ._blocking import resolve
from ._deadline import Deadline
from ._session import (
    CREATE_TABLE,
    IN_TRANSACTION,
    INSERT_ROW,
    REPLACE_TOKEN,
    SELECT_TOKEN,
    TABLE,
    TRANSACTION_RULE,
    Db,
    Session,
    as_text,
)

psycopg = importlib.import_module("psycopg")

_STATUS = psycopg.pq.TransactionStatus
_CONNECT_SECONDS = 5
_CREATED_CONCURRENTLY = ("23505", "42P07", "42710")
_CONTENTION = ("40001", "40P01", "55P03")  # serialization failure, deadlock, lock timeout

# Frees the checkpoint's row if this instance freezes or vanishes.
_LIMIT_IDLE_TIME = """
    SELECT set_config('idle_in_transaction_session_timeout', '30s', true)
    WHERE current_setting('idle_in_transaction_session_timeout') = '0'"""

# An early COMMIT would store the token with only a part of its page. COMMIT evaluates this cursor, and therefore fails.
_PREVENT_COMMIT = "DECLARE sierradb_page CURSOR WITH HOLD FOR SELECT current_setting('a handler must not commit')"
_ALLOW_COMMIT = "CLOSE sierradb_page"

_SELECT_SETTINGS = """
    SELECT name, setting FROM pg_settings WHERE source = 'session' AND name !~ '^transaction_'
    UNION ALL SELECT 'role', current_setting('role')"""

_settings: WeakKeyDictionary[Db, list[Any]] = WeakKeyDictionary()
_lost_parameters: WeakKeyDictionary[Db, dict[str, Any]] = WeakKeyDictionary()


class PostgresSession(Session):
    def __init__(self, connection: Db) -> None:
        super().__init__(connection)
        self.is_async = isinstance(connection, psycopg.AsyncConnection)
        self._statements: list[Coroutine[object, None, object]] = []

    async def read_token(self, name: str, deadline: Deadline) -> str | None:
        if self._is_in_transaction():
            ((isolation,),) = await self._query("SHOW transaction_isolation")
            if as_text(isolation) != "read committed":
                raise ValueError(IN_TRANSACTION)
        try:
            rows = await self._query(SELECT_TOKEN, name)
        except psycopg.errors.UndefinedTable:
            return None
        return as_text(rows[0][0]) if rows else None

    async def create_checkpoint(self, name: str, deadline: Deadline) -> None:
        try:
            async with self._transaction():
                if await self._query("SELECT 1 WHERE to_regclass(?) IS NULL", TABLE):  # the user may lack CREATE
                    await self._execute(CREATE_TABLE)
                await self._execute(INSERT_ROW, name)
        except psycopg.Error as error:
            if error.sqlstate not in _CREATED_CONCURRENTLY:
                raise

    @asynccontextmanager
    async def advance(self, name: str, old: str, new: str, deadline: Deadline) -> AsyncIterator[bool]:
        async with self._transaction():
            if not await self._replace_token(name, old, new):
                yield False
                return
            await self._execute(_PREVENT_COMMIT)
            with self._statements_tracked():
                yield True
            try:
                await self._execute(_ALLOW_COMMIT)
            except psycopg.errors.InvalidCursorName as error:  # psycopg has begun another transaction after a rollback
                raise RuntimeError(TRANSACTION_RULE) from error

    def check_transaction(self) -> None:
        if self.connection.pgconn.transaction_status not in (_STATUS.INTRANS, _STATUS.ACTIVE):
            raise RuntimeError(TRANSACTION_RULE)
        while self._statements:
            statement = self._statements.pop()
            if inspect.getcoroutinestate(statement) == inspect.CORO_CREATED:
                statement.close()
                raise TypeError("the handler has not awaited a statement: write await db.execute(...)")

    def is_temporary(self, error: BaseException) -> bool:
        return self.is_lost() or (isinstance(error, psycopg.Error) and error.sqlstate in _CONTENTION)

    def is_lost(self) -> bool:
        """Also saves the parameters, because closing a lost connection discards them."""
        if self.connection.broken and self.connection not in _lost_parameters:
            options = self.connection.pgconn.info
            _lost_parameters[self.connection] = {
                each.keyword.decode(): each.val.decode() for each in options if each.val
            }
        return self.connection in _lost_parameters

    async def remember_settings(self) -> None:
        """Records the results of SET, such as the search path, for `reconnect`."""
        if self.connection not in _settings:
            _settings[self.connection] = await self._query(_SELECT_SETTINGS)

    async def reconnect(self) -> Db:
        """Returns a new connection with the parameters and settings of this lost connection."""
        lost = self.connection
        parameters = {"connect_timeout": _CONNECT_SECONDS, **_lost_parameters[lost]}
        for attribute in ("autocommit", "cursor_factory", "prepare_threshold", "row_factory"):
            parameters[attribute] = getattr(lost, attribute)
        connection = await resolve(type(lost).connect(context=lost, **parameters))
        try:
            await resolve(connection.set_isolation_level(lost.isolation_level))
            for setting in _settings.get(lost, ()):
                await PostgresSession(connection)._query("SELECT set_config(?, ?, false)", *map(as_text, setting))
        except BaseException:
            await resolve(connection.close())
            raise
        return connection

    async def _replace_token(self, name: str, old: str, new: str) -> bool:
        try:
            cursor = await self._execute(REPLACE_TOKEN, new, name, old)
        except (psycopg.errors.UndefinedTable, psycopg.errors.SerializationFailure, psycopg.errors.QueryCanceled):
            return False  # the database was reset, or another instance has updated or locked the row
        return bool(cursor.rowcount)

    @contextmanager
    def _statements_tracked(self) -> Iterator[None]:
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

    def _tracked(self, method: Callable[..., Coroutine[object, None, object]]) -> Callable[..., object]:
        def call(*args: object, **kwargs: object) -> object:
            statement = method(*args, **kwargs)
            self._statements.append(statement)
            return statement

        return call

    def _is_in_transaction(self) -> bool:
        return self.connection.pgconn.transaction_status in (_STATUS.INTRANS, _STATUS.INERROR)

    @asynccontextmanager
    async def _transaction(self) -> AsyncIterator[None]:
        async with AsyncExitStack() as stack:
            block = await self._enter_block(stack)
            if block.savepoint_name:
                raise ValueError(IN_TRANSACTION)
            await self._execute(_LIMIT_IDLE_TIME)
            yield

    async def _enter_block(self, stack: AsyncExitStack) -> Any:
        """Begins a transaction, or a savepoint inside the application's transaction."""
        block = self.connection.transaction()
        return await stack.enter_async_context(block) if self.is_async else stack.enter_context(block)

    async def _query(self, sql: str, *values: str) -> list[Any]:
        async with AsyncExitStack() as stack:
            if self._is_in_transaction() or not self.connection.autocommit:
                await self._enter_block(stack)
            cursor = await self._execute(sql, *values)
            rows: list[Any] = await resolve(cursor.fetchall())
        return rows

    async def _execute(self, sql: str, *values: str) -> Any:
        cursor_class = psycopg.AsyncCursor if self.is_async else psycopg.Cursor
        cursor = cursor_class(self.connection, row_factory=psycopg.rows.tuple_row)
        return await resolve(cursor.execute(sql.replace("?", "%s"), values or None, prepare=False))
