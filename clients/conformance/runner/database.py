"""The role `database`: an SQLite file or a PostgreSQL database for one run."""

import json
import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from queue import Empty, SimpleQueue
from typing import Any
from urllib.parse import urlsplit
from uuid import uuid4

import psycopg  # type: ignore[import-not-found, unused-ignore]


class Database:
    """`url` is a PostgreSQL URL or the path of an SQLite file."""

    def __init__(self, connection: Any, url: str, run_id: str) -> None:
        self.url = url
        self._connection = connection
        self._run_id = run_id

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


@contextmanager
def in_sqlite(directory: Path, run_id: str) -> Iterator[Database]:
    path = directory / f"{run_id}.db"
    with closing(sqlite3.connect(path, isolation_level=None, timeout=30, check_same_thread=False)) as connection:
        yield Database(connection, str(path), run_id)


class Postgres:
    """Lends each run a database that no other run uses meanwhile, because some errors inspect all schemas."""

    def __init__(self, server_url: str) -> None:
        self._server_url = server_url
        self._created: list[str] = []
        self._free: SimpleQueue[str] = SimpleQueue()

    @contextmanager
    def lend(self, run_id: str) -> Iterator[Database]:
        name = self._take()
        url = urlsplit(self._server_url)._replace(path=f"/{name}").geturl()
        try:
            with psycopg.connect(url, autocommit=True) as connection:
                connection.execute("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
                yield Database(connection, url, run_id)
        finally:
            self._free.put(name)

    def close(self) -> None:
        for name in self._created:
            self._administer(f"DROP DATABASE {name} WITH (FORCE)")

    def _take(self) -> str:
        try:
            return self._free.get_nowait()
        except Empty:
            name = f"conformance_{uuid4().hex}"
            self._administer(f"CREATE DATABASE {name}")
            self._created.append(name)
            return name

    def _administer(self, statement: str) -> None:
        with psycopg.connect(self._server_url, autocommit=True) as connection:
            connection.execute(statement)
