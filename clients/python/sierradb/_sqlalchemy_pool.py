"""Borrows connections from the pool of a SQLAlchemy engine."""

import importlib
import math
import threading
from collections.abc import Callable
from typing import Any
from weakref import WeakValueDictionary

from ._blocking import run
from ._reservation import PoolTimeout

sqlalchemy = importlib.import_module("sqlalchemy")

_pools: WeakValueDictionary[int, "EnginePool"] = WeakValueDictionary()
_pools_lock = threading.Lock()


async def call(engine: Any, function: Callable[[], object]) -> Any:
    """Calls a function that uses SQLAlchemy's blocking API, without blocking the event loop of an async engine."""
    return await sqlalchemy.util.greenlet_spawn(function) if engine.dialect.is_async else function()


class Checkout:
    """A connection of the pool, which can serve many transactions before it returns to the pool.

    No transaction inherits from an earlier one, because each can belong to another tenant.
    """

    def __init__(self, engine: Any, pool: Any, pooled: Any) -> None:
        self.dbapi_connection = pooled.dbapi_connection
        self.driver_connection = pooled.driver_connection
        self.is_broken = False
        self._engine = engine
        self._pool = pool
        self._pooled = pooled
        self._record = pooled._connection_record

    @staticmethod
    async def take(engine: Any, pool: Any) -> "Checkout":
        return Checkout(engine, pool, await call(engine, pool.connect))

    @property
    def is_valid(self) -> bool:
        """False after SQLAlchemy has closed the connection, and has freed its place in the pool."""
        return bool(self._pooled.is_valid)

    @property
    def closed(self) -> bool:
        """Whether the connection must not be used again. `Engine.dispose` replaces the pool."""
        return self.is_broken or not self.is_valid or self._pool is not self._engine.pool

    def connect(self, engine: Any) -> Any:
        """Returns a Connection with the engine's options, after the events that a real checkout would cause."""
        events = self._pool.dispatch
        if events.checkout:
            self.dbapi_connection.rollback()
            events.checkin(self.dbapi_connection, self._record)
            events.checkout(self.dbapi_connection, self._record, self._pooled)
        return sqlalchemy.Connection(engine, self._pooled)

    def reset(self) -> None:
        """Rolls back, and undoes options such as the isolation level, as the pool would."""
        self.dbapi_connection.rollback()
        while self._record.finalize_callback:
            self._record.finalize_callback.pop()(self.dbapi_connection)

    async def close(self) -> None:
        if self.is_valid:
            await call(self._engine, self._pooled.invalidate if self.closed else self._pooled.close)


class EnginePool:
    """Gives an engine the methods of a psycopg pool that `Reservation` needs."""

    def __init__(self, engine: Any) -> None:
        self._engine = engine

    @staticmethod
    def of(engine: Any) -> "EnginePool":
        """The copies that `Engine.execution_options` returns share their dialect and their pool."""
        with _pools_lock:
            return _pools.setdefault(id(engine.dialect), EnginePool(engine))

    @property
    def max_size(self) -> float:
        pool = self._engine.pool
        is_limited = isinstance(pool, sqlalchemy.pool.QueuePool) and pool._max_overflow >= 0
        return pool.size() + pool._max_overflow if is_limited else math.inf

    def getconn(self, timeout: float) -> object:
        """Waits for the pool's own timeout, because SQLAlchemy has none for a single request."""
        return self._take() if self._engine.dialect.is_async else run(self._take())

    async def putconn(self, checkout: Checkout) -> None:
        await checkout.close()

    async def _take(self) -> Checkout:
        try:
            return await Checkout.take(self._engine, self._engine.pool)
        except sqlalchemy.exc.TimeoutError as error:
            raise PoolTimeout from error
