"""The SQL and the errors of SQLite, where a schema is an attached database."""

import sqlite3
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import AbstractAsyncContextManager, asynccontextmanager

from ..._concurrency.deadline import Deadline
from .dialect import TABLE, CheckpointSchema, Dialect, Table, TableName, quoted
from .session import TRANSACTION_RULE, as_text

# In the order in which SQLite resolves a name.
_LIST_SCHEMAS = "SELECT name FROM pragma_database_list ORDER BY name <> 'temp', seq"
_FIND_SCHEMA = "SELECT name FROM pragma_database_list WHERE name = ? COLLATE NOCASE"
_FIND_TABLE = "SELECT name FROM {schema}.sqlite_master WHERE type IN ('table', 'view') AND name = ? COLLATE NOCASE"


class SqliteDialect(Dialect):
    row_lock = ""  # each transaction locks the whole database

    def parameter(self, number: int) -> str:
        return "?"

    @asynccontextmanager
    async def reading(self, deadline: Deadline) -> AsyncIterator[None]:
        async with self.session.reading(deadline):
            yield

    def transaction(self, deadline: Deadline, locked_table: str | None = None) -> AbstractAsyncContextManager[None]:
        return self.session.transaction(deadline)

    @asynccontextmanager
    async def running_handlers(self, then: Callable[[], Awaitable[None]]) -> AsyncIterator[None]:
        await self.session.execute("SAVEPOINT sierradb_page")
        async with self.session.supervising_handlers():
            yield
        try:
            await self.session.execute("RELEASE sierradb_page")
        except sqlite3.OperationalError as error:  # sqlite3 has begun another transaction after a rollback
            raise RuntimeError(TRANSACTION_RULE) from error
        await then()

    async def find_tables(self, names: Sequence[TableName]) -> list[Table | None]:
        return [await self._find_table(name) for name in names]

    async def checkpoint_schemas(self) -> list[CheckpointSchema]:
        return [CheckpointSchema(name, name == "main") for name in await self.all_checkpoint_schemas()]

    async def all_checkpoint_schemas(self) -> list[str]:
        return [schema for schema in await self._schemas(None) if await self._stored_name(schema, TABLE)]

    def is_table_missing(self, error: BaseException) -> bool:
        return isinstance(error, sqlite3.OperationalError) and str(error).startswith("no such table: ")

    def is_temporary(self, error: BaseException) -> bool:
        return is_busy(error)

    async def _find_table(self, wanted: TableName) -> Table | None:
        for schema in await self._schemas(wanted.schema):
            if name := await self._stored_name(schema, wanted.name):
                return Table(schema, name)
        return None

    async def _schemas(self, name: str | None) -> list[str]:
        rows = await (self.session.query(_LIST_SCHEMAS) if name is None else self.session.query(_FIND_SCHEMA, name))
        return [as_text(row[0]) for row in rows]

    async def _stored_name(self, schema: str, table: str) -> str | None:
        rows = await self.session.query(_FIND_TABLE.format(schema=quoted(schema)), table)
        return as_text(rows[0][0]) if rows else None


def is_busy(error: BaseException) -> bool:
    """The second message comes from a shared cache."""
    messages = ("database is locked", "database table is locked: ")
    return isinstance(error, sqlite3.OperationalError) and str(error).startswith(messages)
