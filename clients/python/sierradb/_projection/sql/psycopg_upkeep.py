"""Applies the hooks and the lifetime of a psycopg pool to the reserved connection."""

import math
from time import monotonic

from ..._concurrency.blocking import resolve
from ..._routing.call import log
from .session import Db

_CONNECT_SECONDS = 15


class PsycopgUpkeep:
    """The pool has no public way to do this, and a connection that returns to the pool could go to a request."""

    def __init__(self, pool: Db) -> None:
        self._pool = pool

    def is_due(self, connection: Db) -> bool:
        return bool(self._hook("_reset") or self._hook("_check")) or self._is_expired(connection)

    async def renew(self, connection: Db) -> Db:
        try:
            if self._hook("_reset"):
                await resolve(self._pool._reset_connection(connection))  # closes the connection after a failure
                connection._pool = self._pool  # which the pool must still accept, to open another
            if self._is_expired(connection):
                return await self._replace(connection)
            if check := self._hook("_check"):
                await resolve(check(connection))
        except BaseException as error:
            connection.pgconn.finish()
            if not isinstance(error, Exception):
                raise
            log.warning("the pool cannot keep the connection of the read models, and replaces it: %s", error)
        return connection

    async def _replace(self, expired: Db) -> Db:
        """The new connection takes the old one's place in the pool."""
        expired.pgconn.finish()
        return await resolve(self._pool._connect(timeout=_CONNECT_SECONDS))

    def _hook(self, name: str) -> Db:
        return getattr(self._pool, name, None)

    def _is_expired(self, connection: Db) -> bool:
        is_drained = getattr(connection, "_created_at", math.inf) <= getattr(self._pool, "_drained_at", 0)
        return is_drained or getattr(connection, "_expire_at", math.inf) <= monotonic()
