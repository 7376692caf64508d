"""Finds the checkpoint of a read model, and never that of the same read model in another schema."""

from collections.abc import Sequence
from typing import NamedTuple

from .._errors import ProjectionError
from .checkpoint import Checkpoint, Stored
from .sql.dialect import CheckpointSchema, Dialect, TableName
from .tables import TableMissingError, Tables


class Found(NamedTuple):
    """Where the checkpoint belongs. `tables` is None if neither the caller nor a definition names them."""

    checkpoint: Checkpoint
    stored: Stored | None
    tables: Tables | None


async def find_checkpoint(dialect: Dialect, name: str, table_names: Sequence[TableName] | None) -> Found | None:
    """Looks beside the given tables, or else takes the first checkpoint on the search path."""
    if table_names is not None:
        tables = await Tables.resolve(dialect, name, table_names)
        checkpoint = Checkpoint(name, tables.schema)
        stored = await checkpoint.read(dialect) if await checkpoint.has_table(dialect) else None
        return Found(checkpoint, stored, tables)
    for schema in await _searched_schemas(dialect, name):
        checkpoint = Checkpoint(name, schema.name)
        if stored := await checkpoint.read(dialect):
            return await _unless_foreign(dialect, checkpoint, stored, schema)
    return None


async def find_misplaced(dialect: Dialect, name: str, tables: Tables) -> Checkpoint | None:
    """Returns a checkpoint that an older client may have kept for these tables in another schema."""
    for schema in await dialect.all_checkpoint_schemas():
        checkpoint = Checkpoint(name, schema)
        async with dialect.ignoring(dialect.is_table_missing):  # an unrelated schema can be dropped meanwhile
            stored = await checkpoint.read(dialect)
            if stored and stored.definition is None:
                own_tables = await dialect.find_tables([TableName(schema, table) for table in tables.names])
                if not all(own_tables):
                    return checkpoint
    return None


async def _searched_schemas(dialect: Dialect, name: str) -> list[CheckpointSchema]:
    translated = dialect.session.schema_translations().get(None)
    if translated is None:
        return await dialect.checkpoint_schemas()
    has_table = await Checkpoint(name, translated).has_table(dialect)
    return [CheckpointSchema(translated, is_current=True)] if has_table else []


async def _unless_foreign(
    dialect: Dialect, checkpoint: Checkpoint, stored: Stored, schema: CheckpointSchema
) -> Found | None:
    if stored.definition is None:
        return Found(checkpoint, stored, None) if schema.is_current else None
    recorded = [TableName(None, table) for table in sorted(stored.definition.tables)]
    try:
        tables = await Tables.resolve(dialect, checkpoint.name, recorded)
    except TableMissingError:
        raise
    except ProjectionError:  # only some of the tables resolve to the schema
        return None
    return Found(checkpoint, stored, tables) if tables.schema == checkpoint.schema else None
