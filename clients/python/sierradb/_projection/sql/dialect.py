"""The SQL in which the databases differ, whichever driver runs that SQL."""

from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from typing import ClassVar, NamedTuple

from ..._concurrency.deadline import Deadline
from .session import Session

TABLE = "sierradb_read_models"


class TableName(NamedTuple):
    """Without a schema, the database resolves the name."""

    schema: str | None
    name: str

    @property
    def sql(self) -> str:
        return quoted(self.name) if self.schema is None else f"{quoted(self.schema)}.{quoted(self.name)}"


class Table(NamedTuple):
    """An existing table, with its names as the database stores them."""

    schema: str
    name: str
    has_row_security: bool = False


class CheckpointSchema(NamedTuple):
    """A schema with a checkpoint table, and whether the connection creates its tables in that schema."""

    name: str
    is_current: bool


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
    def running_handlers(self, then: Callable[[], Awaitable[None]]) -> AbstractAsyncContextManager[None]:
        """Surrounds the application's code, which cannot commit. `then` runs the transaction's last statements."""

    @abstractmethod
    async def find_tables(self, names: Sequence[TableName]) -> list[Table | None]: ...

    @abstractmethod
    async def checkpoint_schemas(self) -> list[CheckpointSchema]:
        """Looks where the database looks for an unqualified name, and in the same order."""

    @abstractmethod
    async def all_checkpoint_schemas(self) -> list[str]:
        """Returns each schema whose checkpoint table the user can read."""

    async def occupies_storage(self, table: TableName) -> bool:
        """Returns whether a table under row-level security has pages, which can also hold only deleted rows."""
        return False

    @asynccontextmanager
    async def ignoring(self, is_expected: Callable[[BaseException], bool]) -> AsyncIterator[None]:
        """Surrounds queries, and suppresses an expected failure. The transaction remains usable."""
        try:
            yield
        except Exception as error:
            if not is_expected(error):
                raise

    @abstractmethod
    def is_table_missing(self, error: BaseException) -> bool: ...

    @abstractmethod
    def is_temporary(self, error: BaseException) -> bool:
        """Returns whether a later transaction on the same connection can succeed."""

    def is_contention(self, error: BaseException) -> bool:
        """Returns whether another transaction has made a statement on the checkpoint table fail."""
        return False

    def is_forbidden(self, error: BaseException) -> bool:
        """Returns whether the user lacks a permission."""
        return False

    def is_policy_failure(self, error: BaseException) -> bool:
        """Returns whether a policy of row-level security may have raised the error, for lack of a setting."""
        return False

    def is_snapshot_stale(self, error: BaseException) -> bool:
        """Returns whether the transaction has failed because a row is newer than its snapshot."""
        return False

    def is_connection_unusable(self, error: BaseException) -> bool:
        return False

    async def idle_seconds(self, backend: int) -> float | None:
        """Returns for how long the server process of another session has had no statement, or None if it has ended."""
        return 0


def quoted(identifier: str) -> str:
    return '"' + identifier.replace('"', '""') + '"'
