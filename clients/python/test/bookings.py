"""The read model of the tests, which has one row for each event."""

import time
from contextlib import closing

import psycopg
import pytest
from sierradb import Filter, NewEvent

BOOKED = NewEvent("Booked")
CREATE = "CREATE TABLE bookings (version INTEGER)"
TABLES = ["bookings"]
MODES = {
    "sqlite": {},
    "sqlite-threads": {"check_same_thread": False, "isolation_level": None},
    "postgres": {"row_factory": psycopg.rows.dict_row, "cursor_factory": psycopg.RawCursor},
    "postgres-autocommit": {"autocommit": True},
    "sqlite-autocommit": {"autocommit": True},
    "sqlite-manual": {"autocommit": False},
}

only_sqlite = pytest.mark.parametrize("open_db", ["sqlite"], indirect=True)
only_postgres = pytest.mark.parametrize("open_db", ["postgres"], indirect=True)
both_databases = pytest.mark.parametrize("open_db", ["sqlite", "postgres"], indirect=True)


def booked(stream, version=0):
    return Filter(prefixes=[stream], names=["Booked"], version=version)


def insert(db, event):
    return db.execute(f"INSERT INTO bookings VALUES ({event.version})")


def bookings(open_db):
    return run_sql(open_db, "SELECT version FROM bookings ORDER BY version")


def clear(db):
    return db.execute("DELETE FROM bookings")


def run_sql(open_db, statement):
    """Commits the statement, and returns the first column of its rows."""
    with closing(open_db()) as db:
        cursor = db.execute(statement)
        rows = cursor.fetchall() if cursor.description else []
        db.commit()
    return [next(iter(row.values())) if isinstance(row, dict) else row[0] for row in rows]


def stored_token(open_db, table="sierradb_read_models"):
    """Omits the start, which is a time."""
    (token,) = run_sql(open_db, f"SELECT token FROM {table} WHERE name = 'bookings'")
    return token.partition("@")[0]


def until(condition):
    end = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.005)
