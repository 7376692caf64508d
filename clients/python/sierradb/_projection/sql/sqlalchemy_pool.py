"""Borrows connections from the pool of a SQLAlchemy engine."""

import importlib
import math
import threading
import time
from collections.abc import Callable
from typing import Any
from weakref import WeakValueDictionary

from ..._concurrency.blocking import run
from ..._routing.call import log
from .reservation import PoolTimeout

sqlalchemy = importlib.import_module("sqlalchemy")

_pools: WeakValueDictionary[int, EnginePool] = WeakValueDictionary()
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
        self._is_used = False
        self._engine = engine
        self._pool = pool
        self._pooled = pooled
        self._record = pooled._connection_record

    @staticmethod
    async def take(engine: Any, pool: Any) -> Checkout:
        return Checkout(engine, pool, await call(engine, pool.connect))

    @property
    def is_valid(self) -> bool:
        """False after SQLAlchemy has closed the connection, and has freed its place in the pool."""
        return bool(self._pooled.is_valid)

    @property
    def closed(self) -> bool:
        """Whether the connection must not be used again. `Engine.dispose` replaces the pool."""
        return self.is_broken or not self.is_valid or self._pool is not self._engine.pool

    @property
    def is_expired(self) -> bool:
        """Whether the pool would reconnect at a checkout, because of `pool_recycle` or an invalidation."""
        pool, record = self._pool, self._record
        is_too_old = -1 < pool._recycle < time.time() - record.starttime
        return bool(is_too_old or max(pool._invalidate_time, record._soft_invalidate_time) > record.starttime)

    def reconnect(self) -> Checkout:
        """Replaces an expired connection, and keeps its place in the pool."""
        self.is_broken = True
        self._pooled.dbapi_connection = self._record.get_connection()
        return Checkout(self._engine, self._pool, self._pooled)

    def connect(self, engine: Any) -> Any:
        """Returns a Connection with the engine's options, after the events of a real return and checkout."""
        events = self._pool.dispatch
        if events.checkout or (self._is_used and (events.reset or events.checkin)):
            self._simulate_return()
            events.checkout(self.dbapi_connection, self._record, self._pooled)
        self._is_used = True
        return sqlalchemy.Connection(engine, self._pooled)

    def reset(self) -> None:
        """Rolls back, and undoes options such as the isolation level, as the pool would."""
        self.dbapi_connection.rollback()
        while self._record.finalize_callback:
            self._record.finalize_callback.pop()(self.dbapi_connection)

    async def close(self) -> None:
        if self.is_valid:
            await call(self._engine, self._pooled.invalidate if self.closed else self._pooled.close)

    def _simulate_return(self) -> None:
        try:
            self.dbapi_connection.rollback()
            self._pooled._reset(self._pool, transaction_was_reset=False, terminate_only=False, asyncio_safe=True)
            self._pool.dispatch.checkin(self.dbapi_connection, self._record)
        except Exception as error:  # the pool would also discard the connection
            raise sqlalchemy.exc.DisconnectionError(f"cannot reset the connection: {error!r}") from error


class EnginePool:
    """Gives an engine the methods of a psycopg pool that `Reservation` needs, and is that pool's `Upkeep`."""

    def __init__(self, engine: Any) -> None:
        self._engine = engine

    @staticmethod
    def of(engine: Any) -> EnginePool:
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

    def is_due(self, connection: Checkout) -> bool:
        """The listeners run in `Checkout.connect` instead, because they may depend on the borrower's context."""
        return connection.is_expired

    async def renew(self, connection: Checkout) -> Checkout:
        try:
            renewed: Checkout = await call(self._engine, connection.reconnect)
        except Exception as error:
            log.warning("cannot replace the expired connection of the read models: %s", error)
            return connection
        return renewed

    async def _take(self) -> Checkout:
        try:
            return await Checkout.take(self._engine, self._engine.pool)
        except sqlalchemy.exc.TimeoutError as error:
            raise PoolTimeout from error
