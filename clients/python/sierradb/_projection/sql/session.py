"""What a read model needs from one connection of the application's driver."""

import sys
from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping
from contextlib import AbstractAsyncContextManager, AbstractContextManager, nullcontext
from typing import Any

from ..._concurrency.deadline import Deadline

type Db = Any  # a connection, a pool, a function or a sessionmaker: the client depends on no driver

LOCK_WAIT_SECONDS = 5  # for a lock or a free connection, before the next attempt

IN_TRANSACTION = "the connection is inside a transaction: commit first, or pass a connection that no other code uses"
TRANSACTION_RULE = "a handler must not commit, roll back, or ignore an error that aborts the transaction"


class TemporaryFailure(Exception):
    """The database is unreachable or busy. The outcome of a commit is unknown."""


class Contention(TemporaryFailure):
    """Another transaction has locked or changed the checkpoint, which is normal among several instances."""


class Silence(TemporaryFailure):
    """The database has not answered an attempt to connect."""


class Session(ABC):
    """Runs statements and transactions, and leaves the connection's settings and transaction state unchanged.

    A session knows its driver, and its `Dialect` knows the SQL.
    """

    def __init__(self, connection: Db) -> None:
        self.connection = connection

    @abstractmethod
    async def query(self, sql: str, *values: str) -> list[Any]:
        """Returns the rows as tuples. The statement has the database's own placeholders."""

    @abstractmethod
    async def execute(self, sql: str, *values: str) -> int:
        """Returns the number of rows that the last statement has changed or selected."""

    @abstractmethod
    def reading(self, deadline: Deadline) -> AbstractAsyncContextManager[bool]:
        """Surrounds queries. The value is True if they run inside a transaction of the application."""

    @abstractmethod
    def transaction(self, deadline: Deadline) -> AbstractAsyncContextManager[None]:
        """Commits unless the code inside raises. Rejects a connection that is inside a transaction."""

    @abstractmethod
    def supervising_handlers(self) -> AbstractAsyncContextManager[None]:
        """Surrounds the application's code, and detects or prevents the mistakes that are specific to the driver."""

    @abstractmethod
    def check_transaction(self) -> None:
        """Raises an error if a handler has broken the transaction."""

    def handler_argument(self) -> Db:
        """Returns what the application's code receives in the current transaction."""
        return self.connection

    async def finish_call(self) -> None:
        """Follows each call of the application's code."""
        self.check_transaction()

    def schema_translations(self) -> Mapping[str | None, str | None]:
        """Returns the schemas that replace the application's schema names in the current transaction."""
        return {}

    def sql_state(self, error: BaseException) -> str:
        """Returns the SQLSTATE of a driver's error, or an empty string."""
        return ""

    def is_lost(self) -> bool:
        return False

    def is_awaiting_reply(self) -> bool:
        """Returns whether a statement is in flight. Any thread can call this method."""
        return False

    def discard(self) -> None:
        """Closes the connection without waiting for the server, so that `is_lost` is true."""
        return

    def cut_when(self, is_overdue: Callable[[], bool]) -> AbstractContextManager[None]:
        """Cuts a network connection if the condition becomes true while the code inside runs."""
        return nullcontext()


def is_instance(value: object, module: str, name: str) -> bool:
    """Checks for a class of an optional package without importing that package."""
    return isinstance(value, getattr(sys.modules.get(module), name, ()))


def is_scoped_session(db: Db) -> bool:
    is_async = is_instance(db, "sqlalchemy.ext.asyncio", "async_scoped_session")
    return is_async or is_instance(db, "sqlalchemy.orm", "scoped_session")


def as_text(value: str | bytes) -> str:
    """Both drivers can be configured to return text as bytes."""
    return value if isinstance(value, str) else value.decode()
