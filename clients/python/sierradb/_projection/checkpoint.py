"""The rows that hold a read model's token and definition, independent of the driver."""

from collections.abc import AsyncIterator, Iterable, Iterator
from contextlib import asynccontextmanager, contextmanager
from typing import NamedTuple

from .._concurrency.deadline import Deadline
from .._consumers.token import position_of, start_token, version_of
from .._errors import DivergedError, ProjectionError
from .definition import DEFINITION_PREFIX, Definition
from .sql.dialect import TABLE, Dialect, TableName, quoted
from .sql.session import Contention, as_text
from .tables import TableMissingError, Tables

REBUILD = "Call reset, or rebuild the read model under a new name, into new tables beside the old ones"

_INCOMPLETE = "incomplete"  # other clients store this position if a handler has committed a part of a page
_COLUMNS = "(name TEXT NOT NULL PRIMARY KEY, token TEXT NOT NULL)"  # a key of SQLite is nullable by default


class Stored(NamedTuple):
    """A checkpoint has no definition before its first page, or if an older client has written the token."""

    token: str
    definition: Definition | None
    is_new: bool = False  # whether the current transaction has created the checkpoint


def require_name(name: str) -> str:
    if not isinstance(name, str) or not name:
        raise ValueError(f"the name of a read model must be a non-empty string, not {name!r}")
    if name.startswith(DEFINITION_PREFIX):
        raise ValueError(f"the name of a read model must not start with {DEFINITION_PREFIX}")
    return name


def require_complete(name: str, token: str) -> None:
    if position_of(token) == _INCOMPLETE:
        raise ProjectionError(
            f"PROJECTION the read model {name!r} is incomplete, because a handler has committed a part of a page. "
            f"{REBUILD}"
        )


def diverged(name: str) -> DivergedError:
    return DivergedError(f"DIVERGED the store no longer has events that the read model {name!r} has passed. {REBUILD}")


@contextmanager
def classified_errors(dialect: Dialect) -> Iterator[None]:
    """Surrounds only the client's statements: the same errors mean something else in a handler."""
    try:
        yield
    except Exception as error:
        if dialect.is_table_missing(error):
            raise TableMissingError(f"PROJECTION a table has vanished: {error}") from error
        if dialect.is_contention(error):
            raise Contention(error) from error
        raise


class Checkpoint:
    """The checkpoint of one read model in one schema. Only `locked` begins a transaction."""

    def __init__(self, name: str, schema: str) -> None:
        self.name = name
        self.schema = schema
        self.table = f"{quoted(schema)}.{TABLE}"
        self.create_table = f"CREATE TABLE IF NOT EXISTS {self.table} {_COLUMNS}"
        self._definition_row = DEFINITION_PREFIX + name
        self._has_lost_a_race = False

    async def has_table(self, dialect: Dialect) -> bool:
        (table,) = await dialect.find_tables([TableName(self.schema, TABLE)])
        return table is not None

    async def read(self, dialect: Dialect) -> Stored | None:
        """Returns None if the row is missing."""
        first, second = map(dialect.parameter, (1, 2))
        select = f"SELECT name, token FROM {self.table} WHERE name IN ({first}, {second})"
        found = await dialect.session.query(select, self.name, self._definition_row)
        return _checkpoints_in(found).get(self.name)

    async def may_share(self, dialect: Dialect, table: str) -> bool:
        """Returns whether another read model of the schema records the table, or has yet to record its tables."""
        checkpoints = _checkpoints_in(await dialect.session.query(f"SELECT name, token FROM {self.table}"))
        others = [stored.definition for name, stored in checkpoints.items() if name != self.name]
        return any(definition is None or table in definition.tables for definition in others)

    async def inspect(self, dialect: Dialect, token: str, tables: Tables) -> tuple[Definition | None, frozenset[str]]:
        """Returns the token's definition, and the tables that have rows."""
        select = f"SELECT (SELECT token FROM {self.table} WHERE name = {dialect.parameter(1)}), {tables.probes}"
        with classified_errors(dialect):
            ((text, *columns),) = await dialect.session.query(select, self._definition_row)
        return Definition.parse(text and as_text(text), version_of(token)), tables.filled_in(columns)

    @asynccontextmanager
    async def locked(
        self, dialect: Dialect, deadline: Deadline, *, initial_version: int | None = None
    ) -> AsyncIterator[Stored | None]:
        """Returns a transaction in which no other can change the checkpoint, which is the value.

        With `initial_version`, the transaction first creates a missing table and row.
        Above READ COMMITTED, busy instances can make each wait for the row fail, so a retry locks the table.
        """
        is_locked = False
        try:
            async with dialect.transaction(deadline, self.table if self._has_lost_a_race else None):
                is_new = initial_version is not None and await self._create(dialect, initial_version)
                lock = f"SELECT 1 FROM {self.table} WHERE name = {dialect.parameter(1)} {dialect.row_lock}"
                stored = await self.read(dialect) if await dialect.session.query(lock, self.name) else None
                is_locked = True
                self._has_lost_a_race = False
                yield stored and stored._replace(is_new=is_new)
        except Exception as error:
            if is_locked:
                raise
            self._has_lost_a_race |= dialect.is_snapshot_stale(error)
            self._has_lost_a_race &= not dialect.is_table_missing(error)
            with classified_errors(dialect):
                raise

    async def replace(self, dialect: Dialect, old: str, new: str) -> bool:
        """Changes and locks the row in the current transaction. Returns False if the stored token is not `old`."""
        first, second, third = map(dialect.parameter, (1, 2, 3))
        update = f"UPDATE {self.table} SET token = {first} WHERE name = {second} AND token = {third}"
        with classified_errors(dialect):
            return await dialect.session.execute(update, new, self.name, old) > 0

    async def define(self, dialect: Dialect, definition: Definition) -> None:
        """Stores the definition of a locked checkpoint."""
        upsert = f"{self._insert(dialect)} ON CONFLICT (name) DO UPDATE SET token = excluded.token"
        await dialect.session.execute(upsert, self._definition_row, definition.to_json())

    async def _create(self, dialect: Dialect, version: int) -> bool:
        """Returns False if the checkpoint exists."""
        if not await self.has_table(dialect):  # IF NOT EXISTS alone would need the permission to create tables
            await self._create_table(dialect)
        if await self.read(dialect) is not None:
            return False
        insert = f"{self._insert(dialect)} ON CONFLICT DO NOTHING"
        if not await dialect.session.execute(insert, self.name, start_token(version)):
            return False
        # A definition that has survived its token would make the tables' rows look like those of a reset.
        forget = f"UPDATE {self.table} SET token = '' WHERE name = {dialect.parameter(1)}"
        await dialect.session.execute(forget, self._definition_row)
        return True

    async def _create_table(self, dialect: Dialect) -> None:
        try:
            await dialect.session.execute(self.create_table)
        except Exception as error:
            if not dialect.is_forbidden(error):
                raise
            raise ProjectionError(
                f"PROJECTION the read model {self.name!r} needs the table {TABLE}, which the user may not create. "
                f"Add this to your migrations: {self.create_table}"
            ) from error

    def _insert(self, dialect: Dialect) -> str:
        return f"INSERT INTO {self.table} (name, token) VALUES ({dialect.parameter(1)}, {dialect.parameter(2)})"


def _checkpoints_in(rows: Iterable[tuple[str | bytes, str | bytes]]) -> dict[str, Stored]:
    texts = {as_text(name): as_text(token) for name, token in rows}
    return {
        name: Stored(token, Definition.parse(texts.get(DEFINITION_PREFIX + name), version_of(token)))
        for name, token in texts.items()
        if not name.startswith(DEFINITION_PREFIX)
    }
