"""Turns the argument `db` into sessions. Imports a driver only if the application already has."""

import threading
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import asynccontextmanager
from functools import partial
from weakref import WeakValueDictionary

from ..._concurrency.blocking import resolve
from ..._concurrency.deadline import Deadline
from ..._concurrency.permits import Permits
from ..._errors import SierraError
from ..._routing.pool import Pool
from .connect import ConnectionAttempt
from .dialect import Dialect
from .postgres_dialect import PostgresDialect
from .psycopg_upkeep import PsycopgUpkeep
from .reservation import Reservation, Upkeep
from .session import Db, Silence, TemporaryFailure, is_instance, is_scoped_session

type Alternative = Callable[[Callable[[], bool]], "Database"]  # takes the condition for a stop

_CONNECT_SECONDS = 15
_REOPEN_SECONDS = 30  # for a connection that may have had other hosts
_USE_POOL = "pass a pool or a function that opens a connection"
_ONE_ADDRESS = "psycopg remembers only the connected address"

# libpq reports no SQLSTATE for a failed login.
_PERMANENT_LOGIN_FAILURES = ("authentication failed", "no password supplied", "does not exist")

_permits_by_connection: WeakValueDictionary[int, Permits] = WeakValueDictionary()
_permits_lock = threading.Lock()


class Database(ABC):
    """The connections of one call."""

    def __init__(self, db: Db, pool: Pool, is_stopped: Callable[[], bool]) -> None:
        self._db = db
        self._pool = pool
        self._is_stopped = is_stopped

    @staticmethod
    def of(db: Db, pool: Pool, is_stopped: Callable[[], bool], *, runs_handlers: bool) -> Database:
        pool.adopt()
        if is_sqlite(db):
            return _SharedConnection(db, pool, is_stopped)
        if _is_psycopg(db):
            return _ReplaceableConnection(db, pool, is_stopped, runs_handlers=runs_handlers)
        if _is_sessionmaker(db):
            from .sqlalchemy_database import EngineDatabase
            from .sqlalchemy_maker import Maker

            return EngineDatabase(Maker(db, is_async=pool.is_async), pool, is_stopped)
        if hasattr(db, "getconn"):
            return ConnectionPool(db, PsycopgUpkeep(db), pool, is_stopped)
        if _is_function(db):
            return _ConnectionFactory(db, pool, is_stopped)
        raise _unsupported(db)

    @asynccontextmanager
    async def session(self, deadline: Deadline) -> AsyncIterator[Dialect]:
        """Lends a session, and converts each error that a retry can cure to a TemporaryFailure."""
        try:
            dialect = await self._acquire(deadline)
        except Exception as error:
            if is_instance(error, "psycopg.errors", "ConnectionTimeout"):
                raise Silence(error) from error
            if self._is_unavailable(error):
                raise TemporaryFailure(error) from error
            raise
        is_unusable = False
        try:
            yield dialect
        except Exception as error:
            is_unusable = dialect.session.is_lost() or any(map(dialect.is_connection_unusable, causes(error)))
            if is_unusable:
                self._on_loss()
                raise TemporaryFailure(self._describe_loss(error.__cause__ or error)) from error
            if not isinstance(error, TemporaryFailure) and any(map(dialect.is_temporary, causes(error))):
                raise TemporaryFailure(error.__cause__ or error) from error
            raise
        finally:
            if is_unusable or dialect.session.is_lost():
                dialect.session.discard()
            await self._release(dialect)

    def reserve(self) -> None:
        """Keeps a connection available until `close`, however busy the application is."""
        return

    async def close(self) -> None:
        """Closes or returns the connections that this object holds."""
        return

    async def require_open(self) -> None:
        """Raises the driver's error if the application has closed its pool."""
        return

    def alternatives(self, busy: Dialect) -> list[Alternative]:
        """Returns ways to reach the database while a session is busy. A copy also works if a pool is exhausted."""
        connection = busy.session.connection
        return [partial(_ConnectionCopy, connection, self._pool)] if _is_psycopg(connection) else []

    @abstractmethod
    async def _acquire(self, deadline: Deadline) -> Dialect: ...

    @abstractmethod
    async def _release(self, dialect: Dialect) -> None: ...

    def _is_unavailable(self, error: BaseException) -> bool:
        return _is_unavailable(error)

    def _on_loss(self) -> None:
        return

    def _describe_loss(self, error: BaseException) -> str:
        return str(error)

    def _session_on(self, connection: Db) -> Dialect:
        if is_sqlite(connection):
            from .sqlite import SqliteSession
            from .sqlite_dialect import SqliteDialect

            return SqliteDialect(SqliteSession(connection, self._pool))
        if is_instance(connection, "psycopg", "AsyncConnection" if self._pool.is_async else "Connection"):
            from .psycopg import PsycopgSession

            return PostgresDialect(PsycopgSession(connection, self._pool.watchdog, self._is_stopped))
        raise _unsupported(connection)


class _ConnectionFactory(Database):
    """Keeps one connection until that connection is lost."""

    _current: _SharedConnection | None = None  # a function may return the same connection to several calls
    _is_remote = False  # until this is known, the function may return a SQLite connection that is tied to its thread

    def alternatives(self, busy: Dialect) -> list[Alternative]:
        return [partial(_SecondConnection, self._db, self._pool, busy=busy), *super().alternatives(busy)]

    async def _acquire(self, deadline: Deadline) -> Dialect:
        if self._current is None:
            self._current = _SharedConnection(await self._connect_in_time(), self._pool, self._is_stopped)
        return await self._current._acquire(deadline)

    async def _connect_in_time(self) -> Db:
        if self._is_remote or self._pool.is_async:
            attempt = ConnectionAttempt(self._pool, self._connect)
            return await attempt.result(Deadline(_CONNECT_SECONDS, self._is_stopped))
        try:
            connection = await self._connect()
        except Exception as error:
            self._is_remote = is_instance(error, "psycopg", "Error")
            raise
        self._is_remote = _is_psycopg(connection)
        return connection

    async def _connect(self) -> Db:
        return await self._pool.result_of(self._db())

    async def _release(self, dialect: Dialect) -> None:
        if self._current:
            await self._current._release(dialect)
        if dialect.session.is_lost():
            await self.close()

    async def close(self) -> None:
        current, self._current = self._current, None
        if current:
            await resolve(current._db.close())


class _SecondConnection(_ConnectionFactory):
    """Calls the application's function while the connection from an earlier call is busy."""

    _is_remote = True

    def __init__(self, db: Db, pool: Pool, is_stopped: Callable[[], bool], *, busy: Dialect) -> None:
        super().__init__(db, pool, is_stopped)
        self._busy = busy.session.connection

    async def _connect(self) -> Db:
        connection = await super()._connect()
        if connection is self._busy:
            raise TemporaryFailure("the function always returns the same connection")
        return connection


class ConnectionPool(Database):
    """Borrows a connection for each transaction."""

    def __init__(self, db: Db, upkeep: Upkeep, pool: Pool, is_stopped: Callable[[], bool]) -> None:
        super().__init__(db, pool, is_stopped)
        self._upkeep = upkeep
        self._reservation = Reservation.of(db, upkeep)
        self._is_holder = False

    def reserve(self) -> None:
        self._is_holder = True
        self._reservation.hold()

    async def close(self) -> None:
        if self._is_holder:
            self._is_holder = False
            await self._reservation.release()

    async def require_open(self) -> None:
        if getattr(self._db, "closed", False):
            await self._reservation.give_back(self._pool, await self._pool.result_of(self._db.getconn()))

    def alternatives(self, busy: Dialect) -> list[Alternative]:
        return [partial(ConnectionPool, self._db, self._upkeep, self._pool), *super().alternatives(busy)]

    async def _acquire(self, deadline: Deadline) -> Dialect:
        connection = await self._reservation.borrow(self._pool, deadline)
        try:
            return self._session_on(connection)
        except TypeError:
            await self._reservation.give_back(self._pool, connection)
            raise

    async def _release(self, dialect: Dialect) -> None:
        await self._reservation.give_back(self._pool, dialect.session.connection)


class _SharedConnection(Database):
    """All calls with the same connection take turns, so that none sees or joins the transaction of another."""

    def __init__(self, db: Db, pool: Pool, is_stopped: Callable[[], bool]) -> None:
        super().__init__(db, pool, is_stopped)
        self.dialect = self._session_on(db)
        with _permits_lock:
            self._permits = _permits_by_connection.setdefault(id(db), Permits(1))

    async def _acquire(self, deadline: Deadline) -> Dialect:
        if not await self._permits.take(self._pool.new_signal, deadline.remaining()):
            raise TemporaryFailure("another call is using the connection")
        return self.dialect

    async def _release(self, dialect: Dialect) -> None:
        self._permits.give_back()


class _ConnectionCopy(_ConnectionFactory):
    """Opens connections like a psycopg connection."""

    _is_remote = True

    def __init__(self, db: Db, pool: Pool, is_stopped: Callable[[], bool]) -> None:
        from .psycopg_settings import ConnectionSettings

        super().__init__(db, pool, is_stopped)
        self._settings = ConnectionSettings.of(db)

    async def _connect(self) -> Db:
        return await self._settings.open_like(self._db)


class _ReplaceableConnection(_ConnectionCopy):
    """Uses the application's psycopg connection, and after its loss a copy.

    Handlers need a copy with the settings that the connection had at the start of the call: with another search path,
    they would write to other tables.
    """

    def __init__(self, db: Db, pool: Pool, is_stopped: Callable[[], bool], *, runs_handlers: bool) -> None:
        self._original = _SharedConnection(db, pool, is_stopped)
        super().__init__(db, pool, is_stopped)
        self._runs_handlers = runs_handlers
        self._must_read_settings = runs_handlers or not self._settings.are_known
        self._reopening: Deadline | None = None

    @asynccontextmanager
    async def session(self, deadline: Deadline) -> AsyncIterator[Dialect]:
        if self._is_original_lost():
            if self._runs_handlers and not self._settings.are_known:
                raise SierraError(f"CONNECTION the connection was lost before its settings could be read: {_USE_POOL}")
            async with super().session(deadline) as dialect:
                yield dialect
            return
        try:
            async with self._original.session(deadline) as dialect:
                if self._must_read_settings:
                    await self._settings.remember(dialect.session, is_async=self._pool.is_async)
                    self._must_read_settings = False
                yield dialect
        finally:
            self._is_original_lost()

    def alternatives(self, busy: Dialect) -> list[Alternative]:
        return [partial(_ConnectionCopy, self._db, self._pool)]

    def _is_original_lost(self) -> bool:
        """Remembers a loss, so that the application can close the lost connection."""
        self._settings.is_lost |= self._original.dialect.session.is_lost()
        return self._settings.is_lost

    async def _connect(self) -> Db:
        connection = await super()._connect()
        try:
            await self._settings.restore(self._session_on(connection).session)
        except BaseException:
            await resolve(connection.close())
            raise
        return connection

    async def _connect_in_time(self) -> Db:
        self._reopening = self._reopening or Deadline(_REOPEN_SECONDS)
        try:
            connection = await super()._connect_in_time()
        except Exception as error:
            if not isinstance(error, TemporaryFailure) and not _is_unavailable(error):
                raise
            if self._settings.may_lack_hosts() and not self._reopening.remaining():
                raise SierraError(
                    f"CONNECTION the lost connection cannot be reopened ({error}): {_USE_POOL}, because {_ONE_ADDRESS}"
                ) from error
            raise TemporaryFailure(self._describe_loss(error)) from error
        self._reopening = None
        return connection

    def _describe_loss(self, error: BaseException) -> str:
        return f"{error} (if the database has moved to another host, {_USE_POOL}, because {_ONE_ADDRESS})"


def depends_on_context(db: Db, pool: Pool) -> bool:
    """Returns whether code of the application can select the database or schema, such as the tenant of a request."""
    if _is_sessionmaker(db):
        from .sqlalchemy_maker import Maker

        return Maker(db, is_async=pool.is_async).has_listeners()
    return _is_function(db)


def _is_sessionmaker(db: Db) -> bool:
    is_async = is_instance(db, "sqlalchemy.ext.asyncio", "async_sessionmaker")
    return is_async or is_instance(db, "sqlalchemy.orm", "sessionmaker") or is_scoped_session(db)


def _is_function(db: Db) -> bool:
    return callable(db) and not is_sqlite(db) and not hasattr(db, "getconn")


def is_sqlite(db: Db) -> bool:
    return is_instance(db, "sqlite3", "Connection")


def _is_psycopg(db: Db) -> bool:
    return is_instance(db, "psycopg", "BaseConnection")


def _is_unavailable(error: BaseException) -> bool:
    """Returns whether another attempt to connect can succeed."""
    if is_instance(error, "sqlite3", "Error"):
        from .sqlite_dialect import is_busy

        return is_busy(error)
    return (
        is_instance(error, "psycopg", "OperationalError")
        and not is_instance(error, "psycopg_pool", "PoolClosed")
        and not any(failure in str(error) for failure in _PERMANENT_LOGIN_FAILURES)
    )


def causes(error: BaseException | None) -> Iterator[BaseException]:
    seen = set()
    while error is not None and id(error) not in seen:
        seen.add(id(error))
        yield error
        error = error.__cause__


def _unsupported(db: object) -> TypeError:
    return TypeError(
        f"cannot use {type(db).__module__}.{type(db).__name__} as db: pass a connection of sqlite3 or psycopg, a pool "
        "of psycopg, a function that opens such a connection, or a sessionmaker or scoped session of SQLAlchemy. "
        "psycopg and the sessions must be async for AsyncStore, and not for Store"
    )
