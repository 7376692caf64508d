"""Checks that a read model's tables are those that its checkpoint describes."""

from .._consumers.token import position_of
from .._errors import ProjectionError, SierraError
from .checkpoint import Checkpoint
from .definition import Definition, Selection
from .location import find_misplaced
from .sql.dialect import Dialect, TableName
from .tables import Tables


def another_filter(name: str, version: int) -> SierraError:
    return SierraError(
        f"INVALIDARG the read model {name!r} was built with another filter or on_deletion: raise the filter's "
        f"version to {version + 1}. To apply the change also to earlier events, call reset with the new filter"
    )


class TableGuard:
    """Compares only whether a table has rows, because that survives a dump and `VACUUM FULL`, unlike an OID."""

    def __init__(self, checkpoint: Checkpoint, tables: Tables, selection: Selection) -> None:
        self.checkpoint = checkpoint
        self.tables = tables
        self._selection = selection
        self._name = checkpoint.name

    async def check(self, dialect: Dialect, token: str) -> tuple[Definition | None, frozenset[str]]:
        """Returns the definition, and the tables that have rows. An error is reliable only under the token's lock."""
        definition, filled = await self.checkpoint.inspect(dialect, token, self.tables)
        if not position_of(token):
            self._require_filter_of_reset(definition)
            await self._require_empty(dialect, self.tables.names - (definition.tables if definition else set()), filled)
        elif definition:
            self._require_same_tables(definition)
            self._require_rows(definition, filled)
        return definition, filled

    async def require_no_hidden_rows(self, dialect: Dialect) -> None:
        """Checks a new checkpoint's restricted tables, whose rows may be visible only with a handler's settings.

        Only the storage reveals such rows. They may also belong to the read model of another tenant.
        """
        for name in sorted(self.tables.restricted):
            is_used = await dialect.occupies_storage(TableName(self.tables.schema, name))
            if is_used and not await self.checkpoint.may_share(dialect, name):
                raise await self._lost_checkpoint(dialect, name)

    def _require_filter_of_reset(self, definition: Definition | None) -> None:
        """The server compares the filter only once the token has a position."""
        if definition and definition.is_fixed and self._has_version_of(definition):
            if definition.selection != self._selection:
                raise another_filter(self._name, self._selection.version)

    async def _require_empty(self, dialect: Dialect, names: frozenset[str], filled: frozenset[str]) -> None:
        for name in sorted(names):
            if name in filled or (name in self.tables.restricted and await self.tables.shows_rows(dialect, name)):
                raise await self._lost_checkpoint(dialect, name)

    async def _lost_checkpoint(self, dialect: Dialect, table: str) -> ProjectionError:
        note = " (under row-level security, also hidden or deleted ones)" if table in self.tables.restricted else ""
        return ProjectionError(
            f"PROJECTION the read model {self._name!r} has no checkpoint in {self.checkpoint.table}, but the table "
            f"{table!r} has rows{note}, so events would be applied twice. Restore the checkpoint, or call reset with "
            f"tables and filter{await self._advice_to_move(dialect)}"
        )

    async def _advice_to_move(self, dialect: Dialect) -> str:
        misplaced = await find_misplaced(dialect, self._name, self.tables)
        if misplaced is None:
            return ""
        row = "name = '" + self._name.replace("'", "''") + "'"
        return (
            f". If the checkpoint in {misplaced.table} belongs to these tables alone, stop all instances, and run: "
            f"{self.checkpoint.create_table}; "
            f"INSERT INTO {self.checkpoint.table} (name, token) SELECT name, token FROM {misplaced.table} WHERE {row}; "
            f"DELETE FROM {misplaced.table} WHERE {row};"
        )

    def _require_same_tables(self, definition: Definition) -> None:
        if self._has_version_of(definition) and definition.tables != self.tables.names:
            raise ProjectionError(
                f"PROJECTION the read model {self._name!r} has the tables {sorted(definition.tables)}, and not "
                f"{sorted(self.tables.names)}. Raise the filter's version to {self._selection.version + 1}, "
                "or give another read model its own name"
            )

    def _require_rows(self, definition: Definition, filled: frozenset[str]) -> None:
        if emptied := (definition.filled & self.tables.unrestricted) - filled:
            raise ProjectionError(
                f"PROJECTION the table {min(emptied)!r} of the read model {self._name!r} had rows, but is empty. "
                "Restore the table together with its checkpoint, or call reset"
            )
        if definition.filled and not filled and not self.tables.restricted:
            raise ProjectionError(
                f"PROJECTION the read model {self._name!r} had rows in {sorted(definition.filled)}, but its new tables "
                "are empty. Copy the rows, or call reset with tables, or project under a new name"
            )

    def _has_version_of(self, definition: Definition) -> bool:
        return definition.selection.version == self._selection.version
