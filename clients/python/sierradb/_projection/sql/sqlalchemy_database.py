"""Turns a sessionmaker into sessions."""

from collections.abc import Callable
from functools import partial

from ..._concurrency.deadline import Deadline
from ..._routing.pool import Pool
from .connect import ConnectionAttempt
from .database import Alternative, ConnectionPool, Database, causes
from .dialect import Dialect
from .session import Db
from .sqlalchemy_drivers import dialect_on, is_asyncpg_unavailable
from .sqlalchemy_maker import Maker
from .sqlalchemy_pool import Checkout, EnginePool
from .sqlalchemy_session import SqlAlchemySession


class EngineDatabase(ConnectionPool):
    """Borrows from the engine's pool."""

    def __init__(self, maker: Maker, pool: Pool, is_stopped: Callable[[], bool]) -> None:
        engine_pool = EnginePool.of(maker.engine)
        super().__init__(engine_pool, engine_pool, pool, is_stopped)
        self._maker = maker

    def alternatives(self, busy: Dialect) -> list[Alternative]:
        return [partial(kind, self._maker, self._pool) for kind in (EngineDatabase, _ExtraConnection)]

    def _is_unavailable(self, error: BaseException) -> bool:
        is_unavailable = is_asyncpg_unavailable if self._maker.engine.driver == "asyncpg" else super()._is_unavailable
        return any(map(is_unavailable, causes(error)))

    def _on_loss(self) -> None:
        """Replaces the pool's other connections at their next checkout, as SQLAlchemy does after a disconnection.

        These connections lead to the same server, and `pool_pre_ping` has no time limit.
        """
        self._maker.engine.pool._invalidate(None)

    def _session_on(self, connection: Db) -> Dialect:
        return dialect_on(self._maker, connection, self._pool, self._is_stopped)

    async def _release(self, dialect: Dialect) -> None:
        await self._reservation.give_back(self._pool, _checkout_of(dialect))


class _ExtraConnection(Database):
    """Connects like the engine, but outside its pool."""

    async def _acquire(self, deadline: Deadline) -> Dialect:
        engine = self._db.engine
        attempt = ConnectionAttempt(self._pool, partial(Checkout.take, engine, engine.pool.recreate()))
        return dialect_on(self._db, await attempt.result(deadline), self._pool, self._is_stopped)

    async def _release(self, dialect: Dialect) -> None:
        await _checkout_of(dialect).close()


def _checkout_of(dialect: Dialect) -> Checkout:
    assert isinstance(dialect.session, SqlAlchemySession)
    return dialect.session.checkout
