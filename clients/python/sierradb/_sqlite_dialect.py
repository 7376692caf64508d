"""The SQL and the errors of SQLite, where a schema is an attached database."""

import sqlite3
from collections.abc import AsyncIterator
from contextlib import AbstractAsyncContextManager, asynccontextmanager

from ._deadline import Deadline
from ._dialect import TABLE, Dialect, Location, quoted
from ._session import TRANSACTION_RULE, as_text

# In the order in which SQLite resolves a name.
_LIST_SCHEMAS = "SELECT name FROM pragma_database_list ORDER BY name <> 'temp', seq"
_FIND_SCHEMA = "SELECT name FROM pragma_database_list WHERE name = ? COLLATE NOCASE"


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
    async def running_handlers(self) -> AsyncIterator[None]:
        await self.session.execute("SAVEPOINT sierradb_page")
        async with self.session.supervising_handlers():
            yield
        try:
            await self.session.execute("RELEASE sierradb_page")
        except sqlite3.OperationalError as error:  # sqlite3 has begun another transaction after a rollback
            raise RuntimeError(TRANSACTION_RULE) from error

    async def find_table(self, schema: str | None) -> Location | None:
        rows = await (self.session.query(_LIST_SCHEMAS) if schema is None else self.session.query(_FIND_SCHEMA, schema))
        for name in (as_text(row[0]) for row in rows):
            find = f"SELECT 1 FROM {quoted(name)}.sqlite_master WHERE name = ? COLLATE NOCASE"
            if await self.session.query(find, TABLE):
                return Location(name, "main")
        return None

    def is_table_missing(self, error: BaseException) -> bool:
        message = str(error)
        return message.startswith("no such table: ") and message.endswith(TABLE)

    def is_temporary(self, error: BaseException) -> bool:
        return is_busy(error)


def is_busy(error: BaseException) -> bool:
    """The second message comes from a shared cache."""
    messages = ("database is locked", "database table is locked: ")
    return isinstance(error, sqlite3.OperationalError) and str(error).startswith(messages)
