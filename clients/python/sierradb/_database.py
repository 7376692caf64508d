"""Turns the argument `db` into sessions. Imports a driver only if the application already has."""

import sys
import threading
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from weakref import WeakValueDictionary

from ._blocking import resolve
from ._deadline import Deadline
from ._permits import Permits
from ._pool import Pool
from ._session import Db, Session

# libpq reports no SQLSTATE for a failed login.
_PERMANENT_LOGIN_FAILURES = ("authentication failed", "no password supplied", "does not exist")

_permits_by_connection: WeakValueDictionary[int, Permits] = WeakValueDictionary()
_permits_lock = threading.Lock()


class TemporaryFailure(Exception):
    """The database is unreachable or busy. The outcome of a commit is unknown."""


class Database(ABC):
    def __init__(self, db: Db, pool: Pool) -> None:
        self._db = db
        self._pool = pool

    @staticmethod
    def of(db: Db, pool: Pool) -> "Database":
        if is_sqlite(db):
            return _SharedConnection(db, pool)
        if _is_instance(db, "psycopg", "BaseConnection"):
            return _ReplaceableConnection(db, pool)
        if hasattr(db, "getconn"):
            return _ConnectionPool(db, pool)
        if callable(db):
            return _ConnectionFactory(db, pool)
        raise _unsupported(db)

    @asynccontextmanager
    async def session(self, deadline: Deadline) -> AsyncIterator[Session]:
        """Lends a session, and converts each error that a retry can cure to a TemporaryFailure."""
        try:
            session = await self._acquire(deadline)
        except Exception as error:
            if _is_unavailable(error):
                raise TemporaryFailure(error) from error
            raise
        try:
            yield session
        except Exception as error:
            if any(map(session.is_temporary, _causes(error))):
                raise TemporaryFailure(error.__cause__ or error) from error
            raise
        finally:
            await self._release(session)

    async def close(self) -> None:
        """Closes the connections that this object has opened."""
        return

    @abstractmethod
    async def _acquire(self, deadline: Deadline) -> Session: ...

    @abstractmethod
    async def _release(self, session: Session) -> None: ...

    def _session_on(self, connection: Db) -> Session:
        if is_sqlite(connection):
            from ._sqlite import SqliteSession

            return SqliteSession(connection, self._pool)
        if _is_instance(connection, "psycopg", "AsyncConnection" if self._pool.is_async else "Connection"):
            from ._postgres import PostgresSession

            return PostgresSession(connection)
        raise _unsupported(connection)


class _ConnectionFactory(Database):
    """Keeps one connection until that connection is lost."""

    _current: "_SharedConnection | None" = None  # a function may return the same connection to several calls

    async def _acquire(self, deadline: Deadline) -> Session:
        if self._current is None:
            self._current = _SharedConnection(await self._connect(), self._pool)
        return await self._current._acquire(deadline)

    async def _connect(self) -> Db:
        return await self._pool.result_of(self._db())

    async def _release(self, session: Session) -> None:
        if self._current:
            await self._current._release(session)
        if session.is_lost():
            await self.close()

    async def close(self) -> None:
        current, self._current = self._current, None
        if current:
            await resolve(current._db.close())


class _ConnectionPool(Database):
    """Holds no connection between transactions."""

    async def _acquire(self, deadline: Deadline) -> Session:
        connection = await self._pool.result_of(self._db.getconn(timeout=deadline.remaining()))
        try:
            return self._session_on(connection)
        except TypeError:
            await resolve(self._db.putconn(connection))
            raise

    async def _release(self, session: Session) -> None:
        await resolve(self._db.putconn(session.connection))


class _SharedConnection(Database):
    """All calls with the same connection take turns, so that none sees or joins the transaction of another."""

    def __init__(self, db: Db, pool: Pool) -> None:
        super().__init__(db, pool)
        self._session = self._session_on(db)
        with _permits_lock:
            self._permits = _permits_by_connection.setdefault(id(db), Permits(1))

    async def _acquire(self, deadline: Deadline) -> Session:
        if not await self._permits.take(self._pool.new_signal, deadline.remaining()):
            raise TemporaryFailure("another call is using the connection")
        return self._session

    async def _release(self, session: Session) -> None:
        self._permits.give_back()


class _ReplaceableConnection(_ConnectionFactory):
    """Uses the application's psycopg connection, and after its loss a copy."""

    def __init__(self, db: Db, pool: Pool) -> None:
        from ._postgres import PostgresSession

        super().__init__(db, pool)
        self._shared = _SharedConnection(db, pool)
        self._original = PostgresSession(db)

    @asynccontextmanager
    async def session(self, deadline: Deadline) -> AsyncIterator[Session]:
        if self._original.is_lost():
            async with super().session(deadline) as session:
                yield session
        else:
            async with self._shared.session(deadline) as session:
                await self._original.remember_settings()
                yield session

    async def _connect(self) -> Db:
        return await self._original.reconnect()


def is_sqlite(db: Db) -> bool:
    return _is_instance(db, "sqlite3", "Connection")


def _is_instance(value: object, module: str, name: str) -> bool:
    return isinstance(value, getattr(sys.modules.get(module), name, ()))


def _is_unavailable(error: Exception) -> bool:
    """Returns whether another attempt to connect can succeed."""
    if _is_instance(error, "sqlite3", "Error"):
        from ._sqlite import is_busy

        return is_busy(error)
    return (
        _is_instance(error, "psycopg", "OperationalError")
        and not _is_instance(error, "psycopg_pool", "PoolClosed")
        and not any(failure in str(error) for failure in _PERMANENT_LOGIN_FAILURES)
    )


def _causes(error: BaseException | None) -> Iterator[BaseException]:
    seen = set()
    while error is not None and id(error) not in seen:
        seen.add(id(error))
        yield error
        error = error.__cause__


def _unsupported(db: object) -> TypeError:
    return TypeError(
        f"cannot use {type(db).__module__}.{type(db).__name__} as db: pass a connection of sqlite3 or psycopg, a pool "
        "of psycopg, or a function that opens a connection. psycopg must be async for AsyncStore, and not for Store"
    )
