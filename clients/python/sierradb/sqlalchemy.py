"""Declares the checkpoint table of read models in SQLAlchemy, so that Alembic keeps the table."""

from sqlalchemy import Column, MetaData, Table, Text

from ._projection.sql.dialect import TABLE

__all__ = ["checkpoint_table"]


def checkpoint_table(metadata: MetaData, *, schema: str | None = None) -> Table:
    """Adds the table `sierradb_read_models` to the metadata unless the table is already there, and returns the table.

    Args:
        metadata: The metadata of the application's models, such as `Base.metadata`.
        schema: The schema of the table. The default is the schema of the metadata.
    """
    if not isinstance(metadata, MetaData):
        raise TypeError(f"metadata must be a MetaData, such as Base.metadata, not {metadata!r}")
    name = Column("name", Text, primary_key=True)
    token = Column("token", Text, nullable=False)
    return Table(TABLE, metadata, name, token, schema=schema, keep_existing=True)
