"""The SQL in which the databases differ, whichever driver runs that SQL."""

from abc import ABC, abstractmethod
from contextlib import AbstractAsyncContextManager
from typing import ClassVar, NamedTuple

from ._deadline import Deadline
from ._session import Session

TABLE = "sierradb_read_models"


class Location(NamedTuple):
    """The schema of the checkpoint table, and the schema in which the connection creates tables."""

    schema: str
    current_schema: str | None


class Dialect(ABC):
    """Runs the transactions of the checkpoint on one session."""

    row_lock: ClassVar[str]  # the clause with which a query locks its rows

    def __init__(self, session: Session) -> None:
        self.session = session
        self.backend: int | None = None  # the server process of the current transaction

    @abstractmethod
    def parameter(self, number: int) -> str:
        """Returns a placeholder. A statement must use its parameters once each, in the order of their numbers."""

    @abstractmethod
    def reading(self, deadline: Deadline) -> AbstractAsyncContextManager[None]:
        """Surrounds queries that see the latest commit, and that wait for locks until the deadline."""

    @abstractmethod
    def transaction(self, deadline: Deadline, locked_table: str | None = None) -> AbstractAsyncContextManager[None]:
        """Returns a transaction that waits for locks until the deadline, and sees all commits to `locked_table`."""

    @abstractmethod
    def running_handlers(self) -> AbstractAsyncContextManager[None]:
        """Surrounds the application's code, which cannot commit. No other statement of the transaction may follow."""

    @abstractmethod
    async def find_table(self, schema: str | None) -> Location | None:
        """Without a schema, looks where the database looks for an unqualified name."""

    @abstractmethod
    def is_table_missing(self, error: BaseException) -> bool: ...

    @abstractmethod
    def is_temporary(self, error: BaseException) -> bool:
        """Returns whether a later transaction on the same connection can succeed."""

    def is_contention(self, error: BaseException) -> bool:
        """Returns whether another transaction has made a statement on the checkpoint table fail."""
        return False

    def is_snapshot_stale(self, error: BaseException) -> bool:
        """Returns whether the transaction has failed because a row is newer than its snapshot."""
        return False

    def is_connection_unusable(self, error: BaseException) -> bool:
        return False

    async def idle_seconds(self, backend: int) -> float | None:
        """Returns for how long the server process of another session has had no statement, or None if it has ended."""
        return 0


def table_in(schema: str | None) -> str:
    return TABLE if schema is None else f"{quoted(schema)}.{TABLE}"


def quoted(identifier: str) -> str:
    return '"' + identifier.replace('"', '""') + '"'
