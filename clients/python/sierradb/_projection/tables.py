"""The tables of a read model."""

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from .._errors import ProjectionError
from .sql.dialect import Dialect, TableName, quoted

_IDENTIFIER = r'"(?:[^"\0]|"")+"|[^".\0]+'
_TABLE_NAME = re.compile(rf"(?:({_IDENTIFIER})\.)?({_IDENTIFIER})")


class TableMissingError(ProjectionError):
    """A table of the read model, or the checkpoint table, does not exist."""


def parse_table_names(tables: Sequence[str]) -> tuple[TableName, ...]:
    """Reads names as SQL does, such as `orders`, `tenant.orders` or `"Orders"`."""
    if isinstance(tables, str) or not isinstance(tables, Iterable):
        raise TypeError(f"tables must be a list of names, such as ['orders'], not {tables!r}")
    names = tuple(map(_parse_table_name, tables))
    if not names:
        raise ValueError("a read model needs its tables: pass tables=['orders'], with each table that it changes")
    return names


def _parse_table_name(text: object) -> TableName:
    if not isinstance(text, str):
        raise TypeError(f"tables must list names, such as 'orders' or 'tenant.orders', not {text!r}")
    parts = _TABLE_NAME.fullmatch(text)
    if parts is None:
        raise ValueError(f"tables must list names, such as 'orders' or 'tenant.orders', not {text!r}")
    schema, name = parts.groups()
    return TableName(schema and _unquoted(schema), _unquoted(name))


def _unquoted(identifier: str) -> str:
    if identifier.startswith('"'):
        return identifier[1:-1].replace('""', '"')
    return identifier.encode().lower().decode()  # both databases fold only ASCII letters


@dataclass(frozen=True)
class Tables:
    """Existing tables of one schema, which each statement names, so that no search path can hide them.

    Attributes:
        restricted: The tables under row-level security. Their visible rows depend on settings that a handler may
            change, so they never count as filled.
    """

    schema: str
    names: frozenset[str]
    restricted: frozenset[str]

    @staticmethod
    async def resolve(dialect: Dialect, read_model: str, names: Sequence[TableName]) -> Tables:
        """Finds the tables that the application's own statements would use."""
        translations = dialect.session.schema_translations()
        translated = [TableName(translations.get(schema, schema), name) for schema, name in names]
        return await Tables._find(dialect, read_model, translated)

    async def resolve_again(self, dialect: Dialect, read_model: str) -> Tables:
        return await Tables._find(dialect, read_model, [TableName(self.schema, name) for name in sorted(self.names)])

    @staticmethod
    async def _find(dialect: Dialect, read_model: str, names: Sequence[TableName]) -> Tables:
        found = []
        for name, table in zip(names, await dialect.find_tables(names), strict=True):
            if table is None:
                raise TableMissingError(
                    f"PROJECTION the table {name.sql} of the read model {read_model!r} does not exist: "
                    "create the table, or correct tables. As in SQL, a name with capitals needs double quotes"
                )
            found.append(table)
        schema, *others = sorted({table.schema for table in found})
        if others:
            raise ProjectionError(
                f"PROJECTION the tables of the read model {read_model!r} must be in one schema, but are in "
                f"{quoted(schema)} and {quoted(others[0])}: use one read model for each schema"
            )
        restricted = frozenset(table.name for table in found if table.has_row_security)
        return Tables(schema, frozenset(table.name for table in found), restricted)

    @property
    def unrestricted(self) -> frozenset[str]:
        return self.names - self.restricted

    @property
    def probes(self) -> str:
        """The columns of a query for `filled_in`."""
        return ", ".join(self._probe(name) if name in self.unrestricted else "FALSE" for name in sorted(self.names))

    def filled_in(self, columns: Sequence[object]) -> frozenset[str]:
        return frozenset(name for name, has_rows in zip(sorted(self.names), columns, strict=True) if has_rows)

    async def filled(self, dialect: Dialect) -> frozenset[str]:
        (row,) = await dialect.session.query(f"SELECT {self.probes}")
        return self.filled_in(row)

    async def shows_rows(self, dialect: Dialect, name: str) -> bool:
        """Probes a restricted table, whose policy can fail without the handler's settings."""
        has_rows = False
        async with dialect.ignoring(dialect.is_policy_failure):
            ((has_rows,),) = await dialect.session.query(f"SELECT {self._probe(name)}")
        return bool(has_rows)

    def _probe(self, name: str) -> str:
        return f"EXISTS (SELECT 1 FROM {TableName(self.schema, name).sql})"
