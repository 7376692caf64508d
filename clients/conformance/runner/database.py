"""The role `database`: an SQLite file or a PostgreSQL schema for one run."""

import json
import sqlite3
from pathlib import Path
from typing import Any
from urllib.parse import quote

import psycopg  # type: ignore[import-not-found, unused-ignore]


class Database:
    """`url` is a PostgreSQL URL or the path of an SQLite file."""

    def __init__(self, connection: Any, url: str, run_id: str, cleanup: list[str]) -> None:
        self.url = url
        self._connection = connection
        self._run_id = run_id
        self._cleanup = cleanup

    @staticmethod
    def in_sqlite(directory: Path, run_id: str) -> "Database":
        path = directory / f"{run_id}.db"
        return Database(sqlite3.connect(path, isolation_level=None, timeout=30), str(path), run_id, [])

    @staticmethod
    def in_postgres(server_url: str, run_id: str) -> "Database":
        schema = f"conformance_{run_id}"
        url = f"{server_url}{'&' if '?' in server_url else '?'}options={quote(f'-csearch_path={schema}')}"
        connection = psycopg.connect(url, autocommit=True)
        connection.execute(f"DROP SCHEMA IF EXISTS {schema} CASCADE; CREATE SCHEMA {schema}")
        return Database(connection, url, run_id, [f"DROP SCHEMA {schema} CASCADE"])

    def execute(self, statements: list[str]) -> dict[str, Any]:
        for statement in statements:
            self._connection.execute(statement)
        return {}

    def values(self, table: str) -> dict[str, Any]:
        """Returns the sorted values of this run's streams."""
        rows = self._connection.execute(f"SELECT stream, value FROM {table}").fetchall()
        return {"values": sorted(value for stream, value in rows if self._run_id in stream)}

    def json(self, query: str) -> dict[str, Any]:
        ((text,),) = self._connection.execute(query).fetchall()
        return {"json": json.loads(text)}

    def close(self) -> None:
        self.execute(self._cleanup)
        self._connection.close()
