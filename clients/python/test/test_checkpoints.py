"""The checkpoint, `reset` and filter versions."""

import asyncio
import sqlite3
import threading
import time
from functools import partial

import psycopg
import pytest
from bookings import (
    CREATE,
    TABLES,
    booked,
    bookings,
    both_databases,
    clear,
    insert,
    only_postgres,
    only_sqlite,
    run_sql,
    stored_token,
    until,
)
from fake_server import Error
from psycopg_pool import ConnectionPool
from sierradb import (
    AsyncStore,
    DivergedError,
    Filter,
    ProjectionError,
    RetryTimeoutError,
    SierraError,
    SupersededError,
)


@pytest.fixture
def version(stream):
    return partial(booked, stream)


@only_postgres
@pytest.mark.parametrize("scope", ["SESSION", "LOCAL"])
def test_search_path_of_a_handler_neither_hides_the_table_nor_leaks(store, catch_up, book, tenant, open_db, db, scope):
    def in_tenant(function, db, *arguments):
        function(db, *arguments)
        db.execute(f"SET {scope} search_path TO {tenant[1]}")

    def handle(db, event):
        db.execute("RESET search_path")
        in_tenant(insert, db, event)

    for _ in range(2):
        book()
        catch_up(db, handle)
    assert bookings(open_db) == [0, 1, 2, 3]
    store.reset("bookings", db, partial(in_tenant, clear))
    assert db.execute("SELECT count(*) FROM bookings").fetchone() == {"count": 0}


def test_reset_rebuilds_while_instances_run(store, start, outcome, book, open_db, db):
    instances = [start(version=2), start(version=2)]
    store.wait_for("bookings", db, outcome, timeout=60)
    for count in range(3, 6):
        latest = book()
        store.reset("bookings", db, clear)
        store.wait_for("bookings", db, latest, timeout=60)
        assert bookings(open_db) == list(range(count))
    assert not any(instance.done() for instance in instances)


@only_postgres
def test_reset_keeps_the_version_and_allows_another_filter(
    connect, driver, url, stream, version, catch_up, dsn, open_db
):
    catch_up(open_db, insert, filter=version(2))
    connect(url).reset("bookings", partial(driver.connect, dsn), clear)
    assert (bookings(open_db), stored_token(open_db)) == ([], ".2")
    with pytest.raises(SupersededError):
        catch_up(open_db, insert, filter=version(1))
    catch_up(open_db, insert, filter=Filter(prefixes=[stream], names=["Booked", "Canceled"], version=2))
    assert bookings(open_db) == [0, 1]


@both_databases
def test_reset_can_replace_tables(store, catch_up, open_db, db):
    catch_up(db, insert)
    store.reset("bookings", db, lambda db: (db.execute("DROP TABLE bookings"), db.execute(CREATE)))
    catch_up(db, insert)
    assert bookings(open_db) == [0, 1]


@both_databases
def test_failed_reset_changes_nothing(store, catch_up, open_db, db):
    with pytest.raises(ProjectionError, match="no checkpoint of that name"):
        store.reset("bookings", db, pytest.fail)
    catch_up(db, insert)
    token = stored_token(open_db)
    with pytest.raises(ProjectionError, match="no checkpoint of that name"):
        store.reset("misspelled", db, pytest.fail)
    with pytest.raises(TypeError, match="clear must be a function"):
        store.reset("bookings", db, "DELETE FROM bookings")
    for mistake in ("SELECT missing", "COMMIT"):
        with pytest.raises(ProjectionError, match="cannot be reset"):
            store.reset("bookings", db, lambda db, mistake=mistake: (clear(db), db.execute(mistake)))
    assert (bookings(open_db), stored_token(open_db)) == ([0, 1], token)


@both_databases
def test_reset_of_a_locked_checkpoint_times_out(connect, url, catch_up, open_db, db, driver):
    catch_up(db, insert)
    db.execute("UPDATE sierradb_read_models SET token = token")
    other = open_db if isinstance(db, sqlite3.Connection) else partial(driver.connect, *open_db.args)
    with pytest.raises(RetryTimeoutError) as raised:
        connect(url, timeout=0.01).reset("bookings", other, pytest.fail)
    assert not raised.value.outcome_unknown


@only_sqlite
def test_errors_that_need_a_rebuild_name_reset(connect, server, store, stream, catch_up, open_db, db):
    advice = "Call reset, or rebuild the read model under a new name"
    catch_up(db, insert)
    with pytest.raises(SierraError, match="call reset with the new filter"):
        catch_up(db, insert, filter=Filter(prefixes=[stream], names=["Booked", "Canceled"]))
    server.script("EFEED", Error("DIVERGED the token is ahead"))
    with pytest.raises(DivergedError, match=advice):
        connect(server.url).project("bookings", db, insert, booked(stream), tables=TABLES)
    catch_up(db, insert, filter=booked(stream, 3))
    run_sql(open_db, "UPDATE sierradb_read_models SET token = 'incomplete.3' WHERE name = 'bookings'")
    with pytest.raises(ProjectionError, match=advice):
        catch_up(db, insert, filter=booked(stream, 4))
    store.reset("bookings", db, clear)
    assert stored_token(open_db) == ".3"


@both_databases
def test_higher_version_is_stored_without_a_new_event(catch_up, version, open_db, db):
    catch_up(db, insert)
    catch_up(db, insert, filter=version(10))
    assert stored_token(open_db).endswith(".10")
    for older in (0, 9):
        with pytest.raises(SupersededError, match="version above 10"):
            catch_up(db, insert, filter=version(older))
    catch_up(db, insert, filter=version(11))
    assert bookings(open_db) == [0, 1]


@only_sqlite
def test_negative_version_is_rejected(catch_up, version, db):
    with pytest.raises(ValueError, match="must not be negative"):
        catch_up(db, insert, filter=version(-1))


@only_sqlite
def test_uncontested_new_version_holds_no_lock_while_other_tasks_run(url, version, catch_up, open_db, db):
    async def main():
        async with AsyncStore.connect(url) as store:
            project = store.project("bookings", db, insert, version(1), tables=TABLES, until_caught_up=True)
            instance = asyncio.create_task(project)
            while not instance.done():
                assert not db.in_transaction
                await asyncio.sleep(0)
            await instance

    catch_up(db, insert)
    asyncio.run(main())
    assert bookings(open_db) == [0, 1]


@only_postgres
def test_superseded_instance_waits_logs_and_never_continues(
    store, start, catch_up, version, outcome, book, dsn, open_db, caplog, monkeypatch
):
    monkeypatch.setattr("sierradb._projection.projection._SUPERSEDED_WARNING_SECONDS", 0.02)
    stop = threading.Event()
    with ConnectionPool(dsn, min_size=2, open=False) as pool:
        old = start(pool, stop=stop)
        store.wait_for("bookings", open_db, outcome, timeout=60)
        catch_up(open_db, insert, filter=version(1))
        until(lambda: "supersedes" in caplog.text)
        until(lambda: pool.get_stats()["pool_available"] == 2)
        book()
        run_sql(open_db, "DELETE FROM sierradb_read_models")
        caplog.clear()
        until(lambda: caplog.text.count("supersedes") >= 3)
        assert not old.done()
        stop.set()
        assert old.result(60) is None
    assert bookings(open_db) == [0, 1]


@only_postgres
@pytest.mark.parametrize("isolation", ["READ_COMMITTED", "SERIALIZABLE"])
def test_busy_old_instance_does_not_delay_a_new_version(start, catch_up, version, book, open_db, isolation):
    def connect():
        db = open_db()
        db.isolation_level = psycopg.IsolationLevel[isolation]
        return db

    def stay_busy(db, event):
        insert(db, event)
        book()
        time.sleep(0.02)

    start(connect, stay_busy)
    until(lambda: bookings(open_db))
    start(connect, version=1, until_caught_up=True).result(60)
    latest = max(book().versions.values())
    catch_up(connect, insert, filter=version(1))
    assert bookings(open_db) == list(range(latest + 1))


@both_databases
def test_stop_rolls_back_before_the_next_event(catch_up, open_db, db):
    stop, handled = threading.Event(), []
    catch_up(db, lambda db, event: (insert(db, event), handled.append(event.version), stop.set()), stop=stop)
    assert (handled, bookings(open_db)) == ([0], [])
    catch_up(db, insert)  # the checkpoint may have passed the events of other tests, but none of this stream
    assert bookings(open_db) == [0, 1]


@only_sqlite
def test_columns_are_not_nullable_as_migration_tools_expect(catch_up, open_db, db):
    catch_up(db, insert)
    required = run_sql(open_db, "SELECT name FROM pragma_table_info('sierradb_read_models') WHERE \"notnull\"")
    assert required == ["name", "token"]
