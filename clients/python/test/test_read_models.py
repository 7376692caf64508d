"""Tests against the server at STORE_URL, with SQLite and the PostgreSQL server at POSTGRES_URL."""

import asyncio
import sqlite3
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from functools import partial

import psycopg
import pytest
from bookings import BOOKED, TABLES, booked, bookings, insert, only_postgres, only_sqlite
from psycopg_pool import AsyncConnectionPool, ConnectionPool
from sierradb import (
    AsyncStore,
    Filter,
    NewEvent,
    ProjectionError,
    ReadModelTimeoutError,
    SierraError,
)

DISCONNECT = "SELECT pg_terminate_backend(pg_backend_pid())"
DEADLOCK = "DO $$ BEGIN RAISE deadlock_detected; END $$"


def failing_once(statement):
    pending = [statement]
    return lambda db, event: db.execute(pending.pop()) if pending and event.version else insert(db, event)


def test_instances_apply_each_event_once(store, stream, open_db, db):
    with ThreadPoolExecutor() as threads, store:
        project = partial(store.project, "bookings", open_db, insert, booked(stream, 3), tables=TABLES)
        instances = [threads.submit(project) for _ in range(3)]
        for count in range(1, 6):
            store.wait_for("bookings", db, store.execute(lambda tx: tx.append(stream, BOOKED)), timeout=60)
            assert bookings(open_db) == list(range(count))
        store.wait_for("bookings", db, store.execute(lambda tx: tx.append("other" + stream, BOOKED)), timeout=60)
    assert [instance.result() for instance in instances] == [None] * 3


def test_mistake_of_a_handler_rolls_the_page_back(catch_up, open_db, db):
    def fail():
        raise ConnectionError("the webhook is down")

    def swallow():
        with suppress(psycopg.Error):
            db.execute("SELECT missing")

    mistakes = [fail, swallow, lambda: (yield), partial(asyncio.sleep, 0)]
    mistakes += [partial(db.execute, "COMMIT"), partial(db.execute, "ROLLBACK")]
    for mistake in mistakes:
        with pytest.raises(ProjectionError) as raised:
            catch_up(db, lambda db, event, mistake=mistake: mistake() if event.version else insert(db, event))
        assert raised.value.event.version == 1
        assert bookings(open_db) == []
    catch_up(db, insert)
    assert bookings(open_db) == [0, 1]


@pytest.mark.parametrize("open_db", ["sqlite", "sqlite-threads", "postgres"], indirect=True)
def test_handler_cannot_commit(catch_up, open_db, db):
    with pytest.raises(ProjectionError, match="commit"):
        catch_up(db, lambda db, event: (insert(db, event), db.commit()))
    assert bookings(open_db) == []


def test_open_transaction_is_refused_and_not_committed(catch_up, open_db, db):
    with suppress(sqlite3.OperationalError):
        db.execute("BEGIN")
    db.execute("INSERT INTO bookings VALUES (7)")
    with pytest.raises(ValueError, match="inside a transaction"):
        catch_up(db, insert)
    assert bookings(open_db) == []


def test_wait_sees_only_committed_tokens(store, catch_up, outcome, db):
    def expect_timeout(*arguments):
        with pytest.raises(ReadModelTimeoutError):
            store.wait_for("bookings", db, outcome, timeout=0)

    store.wait_for("bookings", db, store.execute(lambda tx: None), timeout=60)
    expect_timeout()
    catch_up(db, expect_timeout)
    store.wait_for("bookings", db, outcome, timeout=60)


@only_postgres
def test_wait_ends_although_the_database_hangs(connect, url, catch_up, outcome, dsn, db, driver):
    catch_up(db, insert)
    db.execute("LOCK sierradb_read_models")
    store = connect(url)
    with pytest.raises(ReadModelTimeoutError):
        store.wait_for("bookings", partial(driver.connect, dsn), outcome, timeout=0)
    db.rollback()
    store.wait_for("bookings", partial(driver.connect, dsn), outcome, timeout=60)


@only_sqlite
def test_locked_file_is_retried(catch_up, open_db, db):
    db.execute("PRAGMA busy_timeout = 0")
    db.row_factory, db.text_factory = lambda cursor, row: {}, bytes
    with closing(open_db(check_same_thread=False)) as other:
        other.execute("BEGIN EXCLUSIVE")
        timer = threading.Timer(0.05, other.rollback)
        timer.start()
        catch_up(db, insert)
        timer.join()
    assert bookings(open_db) == [0, 1]


@only_postgres
@pytest.mark.parametrize("fault", [DISCONNECT, DEADLOCK])
@pytest.mark.parametrize("form", ["connection", "function", "pool"])
def test_temporary_errors_are_retried(store, catch_up, outcome, dsn, open_db, form, fault):
    with ConnectionPool(dsn, min_size=1, open=False) as pool, psycopg.connect(dsn, options="") as connection:
        connection.execute(psycopg.conninfo.conninfo_to_dict(dsn)["options"].replace("-c", "SET"))
        connection.commit()
        db = {"connection": connection, "function": open_db, "pool": pool}[form]
        catch_up(db, failing_once(fault))
        store.wait_for("bookings", db, outcome, timeout=60)
    assert bookings(open_db) == [0, 1]


@only_postgres
@pytest.mark.parametrize("form", ["connection", "function", "pool"])
def test_async_psycopg(url, stream, outcome, dsn, open_db, form):
    connect = partial(psycopg.AsyncConnection.connect, dsn)

    async def main():
        async with AsyncConnectionPool(dsn, min_size=1, open=False) as pool, await connect() as connection:
            db = {"connection": connection, "function": connect, "pool": pool}[form]
            async with AsyncStore.connect(url) as store:
                project = partial(
                    store.project, "bookings", db, filter=booked(stream), tables=TABLES, until_caught_up=True
                )
                for forgetful in (
                    lambda db, event: [insert(db, event)],
                    lambda db, event: [insert(db.cursor(), event)],
                ):
                    with pytest.raises(ProjectionError, match="awaited"):
                        await project(forgetful)
                await asyncio.gather(project(failing_once(DISCONNECT)), store.wait_for("bookings", db, outcome, 60))

    asyncio.run(main())
    assert bookings(open_db) == [0, 1]


@only_sqlite
def test_async_instances_share_a_sqlite_file(url, stream, outcome, open_db, db):
    async def handle(db, event):
        await asyncio.sleep(0.02)
        insert(db, event)

    async def main():
        async with AsyncStore.connect(url) as store:
            project = partial(store.project, "bookings", handler=handle, filter=booked(stream), tables=TABLES)
            instances = asyncio.gather(project(db), project(db), project(open_db))
            await store.wait_for("bookings", db, outcome, timeout=60)
            assert bookings(open_db) == [0, 1]
        await instances

    asyncio.run(main())


@only_sqlite
@pytest.mark.parametrize("has_prefix", [True, False])
def test_handlers_get_only_application_events_and_deletions(store, stream, catch_up, db, has_prefix):
    for suffix in ("~", "erased", "erased~"):
        store.append(stream + suffix, BOOKED)
    store.erase(stream + "erased")
    store.append(stream, NewEvent("RequestCompleted", {"result": 1}))
    events, deletions = [], []
    catch_up(
        db,
        lambda db, event: events.append(event.stream),
        filter=Filter(prefixes=[stream] if has_prefix else [], names=["Booked", "RequestCompleted"]),
        on_deletion=lambda db, event: deletions.append(event.data["stream"]),
        allow_expired=True,
    )
    assert [each for each in events if stream in each] == [stream] * 3
    assert [each for each in deletions if stream in each] == [stream + "erased"]


@only_sqlite
def test_changed_filter_needs_a_new_version(store, stream, catch_up, open_db, db):
    catch_up(db, insert)
    store.append(stream, BOOKED)
    with pytest.raises(SierraError, match="raise the filter's version to 1"):
        catch_up(db, insert, filter=Filter(prefixes=[stream], names=["Booked", "Canceled"]))
    catch_up(db, insert, filter=Filter(prefixes=[stream], names=["Booked", "Canceled"], version=1))
    assert bookings(open_db) == [0, 1, 2]
