"""Brings a SQLite read model of the orders up to date, and prints its rows.

The arguments are the server's address and the database file. The program also runs with the client of each release.
"""

import inspect
import sqlite3
import sys
from contextlib import closing
from typing import Any

from sierradb import Event, Filter, Store


def insert(db: sqlite3.Connection, event: Event) -> None:
    db.execute("INSERT INTO handled VALUES (?)", (f"{event.stream}@{event.version}",))


def selection() -> dict[str, Any]:
    """Since 0.11.0, a read model states its tables and names, and an older checkpoint needs a higher version."""
    if "tables" not in inspect.signature(Store.project).parameters:
        return {"filter": Filter(prefixes=["order-"])}
    return {"filter": Filter(prefixes=["order-"], names=["Changed", "Noted"], version=1), "tables": ["handled"]}


def main(address: str, file: str) -> None:
    with Store.connect(f"redis://{address}") as store, closing(sqlite3.connect(file)) as db:
        db.execute("CREATE TABLE IF NOT EXISTS handled (event TEXT)")
        store.project("orders", db, handler=insert, until_caught_up=True, **selection())
        for (event,) in db.execute("SELECT event FROM handled ORDER BY rowid"):
            print(event)


if __name__ == "__main__":
    main(*sys.argv[1:])
