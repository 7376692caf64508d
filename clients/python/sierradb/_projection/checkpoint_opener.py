"""Finds, creates and checks the checkpoint of a running read model."""

from collections.abc import Callable, Sequence

from .._concurrency.deadline import Deadline
from .._consumers.token import version_of
from .._errors import ProjectionError
from .checkpoint import Checkpoint, Stored, classified_errors
from .definition import Selection
from .guard import TableGuard
from .sql.dialect import Dialect, TableName
from .sql.session import Contention
from .tables import TableMissingError, Tables


class CheckpointOpener:
    """Applies the same rules at the start, and after a table or the checkpoint has vanished."""

    def __init__(
        self, name: str, table_names: Sequence[TableName], selection: Selection, lock_wait: Callable[[], Deadline]
    ) -> None:
        self.is_open = False
        self._name = name
        self._table_names = table_names
        self._selection = selection
        self._lock_wait = lock_wait
        self._guard: TableGuard | None = None

    @property
    def guard(self) -> TableGuard:
        assert self._guard is not None, "the checkpoint has not been read"
        return self._guard

    async def read(self, dialect: Dialect) -> Stored:
        with classified_errors(dialect):
            async with dialect.reading(self._lock_wait()):
                if self.is_open and (stored := await self.guard.checkpoint.read(dialect)):
                    return stored
                self.is_open = False
                await self._resolve_tables(dialect)
                stored = await self._read_if_consistent(dialect)
        stored = stored or await self._open_under_lock(dialect)
        self.is_open = True
        return stored

    async def _resolve_tables(self, dialect: Dialect) -> None:
        """Stays in the first schema, where the search path could lead from a dropped table to another tenant's."""
        if self._guard is None:
            tables = await Tables.resolve(dialect, self._name, self._table_names)
            checkpoint = Checkpoint(self._name, tables.schema)
        else:
            tables = await self._guard.tables.resolve_again(dialect, self._name)
            checkpoint = self._guard.checkpoint
        self._guard = TableGuard(checkpoint, tables, self._selection)

    async def _read_if_consistent(self, dialect: Dialect) -> Stored | None:
        """Without the lock, a concurrent page or reset can make the check fail, so a failure proves nothing."""
        checkpoint = self.guard.checkpoint
        stored = await checkpoint.read(dialect) if await checkpoint.has_table(dialect) else None
        try:
            if stored:
                await self._check_unless_superseded(dialect, stored)
        except TableMissingError:
            raise
        except ProjectionError:
            return None
        return stored

    async def _open_under_lock(self, dialect: Dialect) -> Stored:
        """A failed check also rolls back a new checkpoint table, which could hide that of an older release."""
        checkpoint, version = self.guard.checkpoint, self._selection.version
        async with checkpoint.locked(dialect, self._lock_wait(), initial_version=version) as stored:
            if stored is None:
                raise Contention("the checkpoint was deleted")
            await self._check_unless_superseded(dialect, stored)
            if stored.is_new:
                await self.guard.require_no_hidden_rows(dialect)
        return stored

    async def _check_unless_superseded(self, dialect: Dialect, stored: Stored) -> None:
        if version_of(stored.token) <= self._selection.version:
            await self.guard.check(dialect, stored.token)
