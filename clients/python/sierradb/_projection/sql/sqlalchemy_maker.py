"""Checks the application's sessionmaker, and opens its sessions."""

import importlib
import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any

from .session import Db, is_instance, is_scoped_session

sqlalchemy = importlib.import_module("sqlalchemy")
orm = importlib.import_module("sqlalchemy.orm")

_MIN_VERSION = (2, 0, 38)  # older versions accept no listener on a connection of `Engine.execution_options`
_ASYNCIO = "sqlalchemy.ext.asyncio"  # needs greenlet, which a blocking application may lack
_BLOCKING_DRIVERS = ("postgresql+psycopg", "sqlite+pysqlite")
_ASYNC_DRIVERS = ("postgresql+psycopg", "postgresql+asyncpg", "sqlite+aiosqlite")


class Maker:
    """A sessionmaker whose sessions run all statements in one transaction, on a connection of their own.

    `engine` and all connections are SQLAlchemy's blocking objects, which its async objects only wrap.
    """

    def __init__(self, sessionmaker: Db, *, is_async: bool) -> None:
        if tuple(map(int, re.findall(r"\d+", sqlalchemy.__version__))) < _MIN_VERSION:
            raise TypeError(f"a sessionmaker as db needs SQLAlchemy 2.0.38 or later, not {sqlalchemy.__version__}")
        self._registry = sessionmaker.registry if is_scoped_session(sessionmaker) else None
        if self._registry is not None:
            sessionmaker = sessionmaker.session_factory
        sample = sessionmaker()
        if is_async and not is_instance(sample, _ASYNCIO, "AsyncSession"):
            raise TypeError("AsyncStore cannot use a blocking sessionmaker as db: pass an async_sessionmaker")
        if not is_async and is_instance(sample, _ASYNCIO, "AsyncSession"):
            raise TypeError("Store cannot use async sessions as db: pass a blocking sessionmaker, or use AsyncStore")
        self._sessionmaker = sessionmaker
        self._async_engine = sample.bind if is_async else None
        self._sample = blocking_session(sample)
        # The scoped session of Flask-SQLAlchemy has no bind, and chooses an engine for each statement.
        self._chooses_engine = self._registry is not None and sample.bind is None and _has_own_get_bind(sample)
        self.engine = sample.get_bind() if self._chooses_engine else self._sample.bind
        self._require_one_engine()
        self._require_driver(is_async)
        self._require_exclusive_connections()

    def open_session(self, connection: Any) -> Any:
        """Returns a Session or AsyncSession that commits the connection's transaction, whoever has begun it."""
        if self._async_engine is not None:
            connection = importlib.import_module(_ASYNCIO).AsyncConnection(self._async_engine, connection)
        session = self._sessionmaker(bind=connection, join_transaction_mode="control_fully")
        if self._chooses_engine:
            session.get_bind = partial(self._page_bind, session, session.get_bind)
        return session

    @contextmanager
    def in_scope(self, session: Any) -> Iterator[None]:
        """Makes a scoped session yield this session, and afterwards the one that it had."""
        registry = self._registry
        if registry is None:
            yield
            return
        previous = registry() if registry.has() else None
        registry.set(session)
        try:
            yield
        finally:
            if previous is None:
                registry.clear()
            else:
                registry.set(previous)

    def has_listeners(self) -> bool:
        """Returns whether code of the application prepares each transaction, for example for the current tenant."""
        events = self.engine.dispatch
        return any(
            (self.engine.pool.dispatch.checkout, events.engine_connect, events.begin, self._sample.dispatch.after_begin)
        )

    def _page_bind(self, session: Any, get_bind: Callable[..., object], *arguments: object, **options: object) -> Any:
        if session.bind is None or get_bind(*arguments, **options) not in (self.engine, session.bind):
            raise RuntimeError("the session of a read model can use only its default engine, and only during a page")
        return session.bind

    def _require_one_engine(self) -> None:
        sample = self._sample
        binds = sample.binds if hasattr(sample, "binds") else sample._Session__binds  # private in SQLAlchemy 2.0
        if binds or sample.twophase or (_has_own_get_bind(sample) and not self._chooses_engine):
            raise ValueError(
                "the sessionmaker in db has binds, twophase or its own get_bind, but a read model and its checkpoint "
                "need one local transaction: pass a sessionmaker that is bound to one engine"
            )
        if not isinstance(self.engine, sqlalchemy.Engine):
            raise ValueError(f"the sessionmaker in db must be bound to an engine, not to {self.engine!r}")

    def _require_driver(self, is_async: bool) -> None:
        supported = _ASYNC_DRIVERS if is_async else _BLOCKING_DRIVERS
        driver = f"{self.engine.name}+{self.engine.driver}"
        if driver not in supported:
            raise ValueError(f"the engine of db must use {' or '.join(supported)}, not {driver}")
        if self.engine.dialect.is_async != is_async:
            raise ValueError("the engine of db must come from create_engine for Store, and be async for AsyncStore")

    def _require_exclusive_connections(self) -> None:
        pool = self.engine.pool
        if isinstance(pool, sqlalchemy.pool.StaticPool | sqlalchemy.pool.SingletonThreadPool):
            raise ValueError(
                f"the engine of db has a {type(pool).__name__}, whose sessions share a connection and could commit a "
                "part of a page: use the default pool, and with SQLite a file instead of an in-memory database"
            )


def _has_own_get_bind(session: Any) -> bool:
    return isinstance(session, orm.Session) and type(session).get_bind is not orm.Session.get_bind


def blocking_session(session: Any) -> Any:
    return session.sync_session if is_instance(session, _ASYNCIO, "AsyncSession") else session
