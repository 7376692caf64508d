"""The row that holds a read model's token, and the rules for its table, independent of the driver."""

from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, contextmanager

from ._call import log
from ._deadline import Deadline
from ._dialect import TABLE, Dialect, Location, table_in
from ._errors import DivergedError, ProjectionError
from ._session import Contention, as_text
from ._token import position_of

REBUILD = "Call reset, or rebuild the read model under a new name, into new tables beside the old ones"

_INCOMPLETE = "incomplete"  # other clients store this position if a handler has committed a part of a page
_COLUMNS = "(name TEXT NOT NULL PRIMARY KEY, token TEXT NOT NULL)"  # a key of SQLite is nullable by default


class TableMissingError(ProjectionError):
    """The checkpoint table does not exist."""


class Checkpoint:
    """Finds the table once, and then names its schema in each statement, so that no search path can hide the table."""

    def __init__(self, name: str, schema: str | None) -> None:
        if not isinstance(name, str) or not name:
            raise ValueError(f"the name of a read model must be a non-empty string, not {name!r}")
        if schema is not None and (not isinstance(schema, str) or not schema or "\0" in schema):
            raise ValueError(f"schema must be None or the name of a schema, not {schema!r}")
        self.name = name
        self._requested_schema = schema
        self._schema = schema  # after any translation
        self._has_translations = False
        self._location: Location | None = None
        self._has_lost_a_race = False

    @property
    def is_found(self) -> bool:
        return self._location is not None

    @property
    def table(self) -> str:
        return table_in(self._location.schema if self._location else self._schema)

    async def find(self, dialect: Dialect, deadline: Deadline) -> bool:
        """Returns whether the table exists, or has existed earlier in this call."""
        if not self.is_found:
            with self._classified_errors(dialect):
                async with dialect.reading(deadline):
                    await self._locate(dialect)
        return self.is_found

    async def find_or_create(self, dialect: Dialect, deadline: Deadline, *, may_create: bool) -> None:
        """Never creates a table that has vanished, because all events would then be applied again."""
        if self.is_found:
            return
        if not await self.find(dialect, deadline):
            if not may_create:
                raise TableMissingError(
                    f"PROJECTION the read model {self.name!r} finds no table {self.table}, and create_table is False. "
                    "Create the table in a migration. If a migration tool has dropped the table, restore it, or else "
                    "empty or rebuild the read model's tables, because all events would be applied again"
                )
            with self._classified_errors(dialect):
                async with dialect.transaction(deadline):
                    await dialect.session.execute(f"CREATE TABLE IF NOT EXISTS {self.table} {_COLUMNS}")
            if not await self.find(dialect, deadline):
                raise self._vanished()
        self._warn_if_shared()

    async def read(self, dialect: Dialect, deadline: Deadline) -> str | None:
        """Returns the latest committed token, or None if the row or a table that was never found is missing."""
        with self._classified_errors(dialect):
            async with dialect.reading(deadline):
                if not self.is_found:
                    await self._locate(dialect)
                return await self._select(dialect) if self.is_found else None

    async def insert(self, dialect: Dialect, deadline: Deadline) -> None:
        """Creates the row, unless another instance does so first."""
        insert = f"INSERT INTO {self.table} (name, token) VALUES ({dialect.parameter(1)}, '') ON CONFLICT DO NOTHING"
        with self._classified_errors(dialect):
            async with dialect.transaction(deadline):
                await dialect.session.execute(insert, self.name)

    @asynccontextmanager
    async def locked(self, dialect: Dialect, deadline: Deadline) -> AsyncIterator[str | None]:
        """Returns a transaction in which nobody else can change the token, which is the value.

        Above READ COMMITTED, busy instances can make each wait for the row fail, so a retry locks the table.
        """
        is_locked = False
        try:
            async with dialect.transaction(deadline, self.table if self._has_lost_a_race else None):
                token = await self._select(dialect, dialect.row_lock)
                is_locked = True
                self._has_lost_a_race = False
                yield token
        except Exception as error:
            if is_locked:
                raise
            self._has_lost_a_race |= dialect.is_snapshot_stale(error)
            with self._classified_errors(dialect):
                raise

    async def replace(self, dialect: Dialect, old: str, new: str) -> bool:
        """Changes and locks the row in the current transaction. Returns False if the stored token is not `old`."""
        first, second, third = map(dialect.parameter, (1, 2, 3))
        update = f"UPDATE {self.table} SET token = {first} WHERE name = {second} AND token = {third}"
        with self._classified_errors(dialect):
            return await dialect.session.execute(update, new, self.name, old) > 0

    def require_complete(self, token: str) -> None:
        if position_of(token) == _INCOMPLETE:
            raise ProjectionError(
                f"PROJECTION the read model {self.name!r} is incomplete, because a handler has committed a part of a "
                f"page. {REBUILD}"
            )

    def diverged(self) -> DivergedError:
        return DivergedError(
            f"DIVERGED the store no longer has events that the read model {self.name!r} has passed. {REBUILD}"
        )

    async def _locate(self, dialect: Dialect) -> None:
        translations = dialect.session.schema_translations()
        self._has_translations = bool(translations)
        self._schema = translations.get(self._requested_schema, self._requested_schema)
        self._location = await dialect.find_table(self._schema)

    async def _select(self, dialect: Dialect, lock: str = "") -> str | None:
        select = f"SELECT token FROM {self.table} WHERE name = {dialect.parameter(1)} {lock}"
        rows = await dialect.session.query(select, self.name)
        return as_text(rows[0][0]) if rows else None

    @contextmanager
    def _classified_errors(self, dialect: Dialect) -> Iterator[None]:
        """Surrounds only the statements of this class: the same errors mean something else in a handler."""
        try:
            yield
        except Exception as error:
            if self.is_found and dialect.is_table_missing(error):
                raise self._vanished() from error
            if dialect.is_contention(error):
                raise Contention(error) from error
            raise

    def _vanished(self) -> TableMissingError:
        return TableMissingError(
            f"PROJECTION the table {self.table} with the checkpoint of the read model {self.name!r} has vanished, "
            "probably because a migration tool has dropped it. Declare the table in that tool, and restore the "
            "checkpoint. If that is impossible, empty or rebuild the read model's tables before a restart, because all "
            "events would be applied again"
        )

    def _warn_if_shared(self) -> None:
        if self._schema is None and self._has_translations:
            log.warning(
                "schema_translate_map does not apply to the table %s, so read models of the name %r with other maps "
                "share one checkpoint: pass schema to choose the table",
                TABLE,
                self.name,
            )
        elif self._schema is None and self._location and self._location.schema != self._location.current_schema:
            log.warning(
                "the read model %r uses the table %s in the schema %r, and not in the current schema %r, so read "
                "models of that name in other schemas share its checkpoint: pass schema to choose the table",
                self.name,
                TABLE,
                *self._location,
            )
