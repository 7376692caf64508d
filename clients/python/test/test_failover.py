"""Read models on connections to PostgreSQL that become read-only, silent or unreachable."""

import socket
import threading
import time
from contextlib import closing
from functools import partial

import psycopg
import pytest
from bookings import CREATE, TABLES, booked, bookings, insert, only_postgres, run_sql, until
from proxy import Proxy
from psycopg.conninfo import conninfo_to_dict, make_conninfo
from psycopg_pool import ConnectionPool
from sierradb import ProjectionError, SierraError

pytestmark = [only_postgres, pytest.mark.usefixtures("open_db")]

IDLE_TIMEOUT = "idle_in_transaction_session_timeout"


@pytest.fixture
def proxy(dsn):
    with closing(Proxy(dsn)) as proxy:
        yield proxy


@pytest.fixture
def project(connect, url, stream, outcome):
    """Catches up with each kind of store."""
    return partial(connect(url).project, "bookings", filter=booked(stream), tables=TABLES, until_caught_up=True)


@pytest.fixture
def impatient(monkeypatch):
    """Probes a handler's backend almost immediately."""
    monkeypatch.setattr("sierradb._concurrency.watchdog._CHECK_SECONDS", 0.01)
    for limit in ("CHECK", "PATIENCE", "PROBE_INTERVAL"):
        monkeypatch.setattr(f"sierradb._projection.watch._{limit}_SECONDS", 0.01)
    monkeypatch.setattr("sierradb._projection.watch._LOST_REPLY_SECONDS", 0.1)


def after_fault(fault):
    """Returns a handler that causes a fault in the middle of its first page."""
    pending = [fault]

    def handle(db, event):
        if event.version and pending:
            pending.pop()(db)
        return insert(db, event)

    return handle


def with_setting(dsn, setting):
    return make_conninfo(dsn, options=f"{conninfo_to_dict(dsn)['options']} -c {setting}")


def test_function_is_called_until_the_database_is_writable(project, driver, dsn, open_db):
    addresses = [dsn, *[with_setting(dsn, "default_transaction_read_only=on")] * 2]
    project(lambda: driver.connect(addresses.pop()), insert)
    assert (bookings(open_db), addresses) == ([0, 1], [])


def test_read_only_connections_leave_the_pool(catch_up, book, dsn, open_db):
    with ConnectionPool(dsn, min_size=2, open=False) as pool:
        catch_up(pool, insert)
        with pool.connection() as first, pool.connection() as second:
            for demoted in (first, second):
                demoted.execute("SET default_transaction_read_only = on")
        book()
        catch_up(pool, insert)
        assert first.closed and second.closed
    assert bookings(open_db) == [0, 1, 2]


def test_malformed_statement_of_a_handler_is_no_lost_connection(catch_up, db):
    def omit_parameter(db):
        db.execute("SELECT $1::text, $2::text", ["one"])  # SQLSTATE 08P01

    with pytest.raises(ProjectionError, match="ProtocolViolation"):
        catch_up(db, after_fault(omit_parameter))
    assert not db.closed


def test_silence_after_a_statement_of_the_client(project, driver, proxy, open_db, monkeypatch):
    monkeypatch.setattr("sierradb._projection.sql.time_limits._REPLY_SECONDS", 0.2)
    pending = [proxy.silence]
    project(
        partial(driver.connect, proxy.dsn),
        lambda db, event: pending.pop()() if event.version and pending else insert(db, event),
    )
    assert bookings(open_db) == [0, 1]


@pytest.mark.parametrize("backend", ["idle", "gone"])
def test_silence_after_a_statement_of_the_handler(project, driver, proxy, open_db, impatient, backend, monkeypatch):
    def fault(db):
        proxy.silence()
        if backend == "gone":
            monkeypatch.setattr("sierradb._projection.watch._LOST_REPLY_SECONDS", 600)
            run_sql(open_db, f"SELECT pg_terminate_backend({db.info.backend_pid})")

    project(partial(driver.connect, with_setting(proxy.dsn, f"{IDLE_TIMEOUT}=0")), after_fault(fault))
    assert bookings(open_db) == [0, 1]


def test_silent_host_is_abandoned_during_a_statement_of_the_handler(
    start, proxy, open_db, impatient, monkeypatch, caplog
):
    def freeze(db):
        proxy.is_frozen = True
        proxy.silence()

    monkeypatch.setattr("sierradb._projection.watch._PROBE_SECONDS", 0.05)
    monkeypatch.setattr("sierradb._projection.sql.database._CONNECT_SECONDS", 0.2)
    instance = start(partial(psycopg.connect, proxy.dsn), after_fault(freeze), until_caught_up=True)
    until(lambda: "retrying" in caplog.text)
    proxy.is_frozen = False
    instance.result(60)
    assert bookings(open_db) == [0, 1]


@pytest.mark.parametrize("refuses_probes", [False, True])
def test_slow_handler_is_not_interrupted(catch_up, proxy, impatient, refuses_probes):
    calls = []

    def handle(db, event):
        calls.append(event.version)
        assert calls in ([0], [0, 1])
        proxy.is_refusing = refuses_probes
        return db.execute("SELECT pg_sleep(0.3)") if event.version else time.sleep(0.3)

    catch_up(partial(psycopg.connect, proxy.dsn), handle)
    assert calls == [0, 1]


@pytest.mark.parametrize(
    ("default", "own", "expected"), [("0", None, "30s"), ("1d", None, "30s"), ("20s", None, "20s"), ("1d", "2h", "2h")]
)
def test_idle_timeout_replaces_only_a_longer_default_of_the_server(
    catch_up, book, dsn, open_db, default, own, expected
):
    show, seen = f"SHOW {IDLE_TIMEOUT}", set()
    with psycopg.connect(dsn, autocommit=True) as admin:
        try:
            admin.execute(f"ALTER SYSTEM SET {IDLE_TIMEOUT} = '{default}'")
            admin.execute("SELECT pg_reload_conf()")
            until(lambda: run_sql(open_db, show) == [default])
            with psycopg.connect(with_setting(dsn, f"{IDLE_TIMEOUT}={own}") if own else dsn) as db:
                for _ in range(2):
                    book()
                    catch_up(db, lambda db, event: seen.add(db.execute(show).fetchone()[0]))
                assert db.execute(show).fetchone() == (own or default,)
        finally:
            admin.execute(f"ALTER SYSTEM RESET {IDLE_TIMEOUT}")
            admin.execute("SELECT pg_reload_conf()")
    assert seen == {expected}


def test_frozen_instance_releases_the_checkpoint(start, catch_up, open_db, monkeypatch):
    monkeypatch.setattr("sierradb._projection.sql.postgres_dialect._IDLE_MILLIS", 200)
    is_frozen, thawed = threading.Event(), threading.Event()
    frozen = start(handler=after_fault(lambda db: (is_frozen.set(), thawed.wait(60))), until_caught_up=True)
    assert is_frozen.wait(60)
    catch_up(open_db, insert)
    assert not frozen.done()
    thawed.set()
    frozen.result(60)
    assert bookings(open_db) == [0, 1]


def test_waiting_instance_keeps_one_backend_and_handlers_have_no_lock_timeout(
    start, catch_up, book, open_db, db, monkeypatch
):
    monkeypatch.setattr("sierradb._projection.projection.LOCK_WAIT_SECONDS", 0.05)
    catch_up(db, insert)
    book()
    db.execute("SELECT FROM sierradb_read_models FOR UPDATE")
    timeouts, waits = [], set()
    instance = start(
        handler=lambda db, event: timeouts.append(db.execute("SHOW lock_timeout").fetchone()), until_caught_up=True
    )
    blocked = f"""
        SELECT pid || ' ' || xact_start FROM pg_stat_activity
        WHERE {db.info.backend_pid} = ANY (pg_blocking_pids(pid))"""
    until(lambda: waits.update(run_sql(open_db, blocked)) or len(waits) >= 3)
    db.rollback()
    instance.result(60)
    assert len({wait.split()[0] for wait in waits}) == 1
    assert timeouts == [{"lock_timeout": "0"}]


def test_reconnection_resolves_the_host_name_again(catch_up, proxy, open_db, monkeypatch):
    lookups, resolve = [], socket.getaddrinfo

    def look_up(host, *arguments, **options):
        lookups.append(host)
        return resolve("127.0.0.1" if host == "database.test" else host, *arguments, **options)

    monkeypatch.setattr(socket, "getaddrinfo", look_up)
    with closing(psycopg.connect(proxy.dsn, host="database.test")) as db:
        catch_up(db, after_fault(lambda db: (lookups.clear(), proxy.disconnect())))
    assert "database.test" in lookups
    assert bookings(open_db) == [0, 1]


def test_reopened_connection_has_the_settings_of_the_current_call(catch_up, tenant, proxy, open_db):
    with closing(psycopg.connect(proxy.dsn, autocommit=True)) as db:
        catch_up(db, insert)
        db.execute(f"SET search_path TO {tenant[1]}")
        db.execute(CREATE)
        catch_up(db, after_fault(lambda db: proxy.disconnect()))
    assert bookings(open_db) == [0, 1]
    assert run_sql(open_db, f"SELECT version FROM {tenant[1]}.bookings ORDER BY version") == [0, 1]


def test_connection_that_is_lost_before_its_settings_are_known_advises_a_pool(store, catch_up, tenant, proxy, open_db):
    with closing(psycopg.connect(proxy.dsn, autocommit=True)) as db:
        db.execute(f"SET search_path TO {tenant[1]}")
        proxy.disconnect()
        with pytest.raises(SierraError, match="pass a pool or a function"):
            catch_up(db, insert)
        with pytest.raises(SierraError, match="pass a pool or a function"):
            store.reset("bookings", db, pytest.fail)
    assert bookings(open_db) == []


@pytest.mark.parametrize(
    "parameters", [{"target_session_attrs": "read-write"}, {"host": "moved.test", "hostaddr": "127.0.0.1"}]
)
def test_connection_that_may_have_had_other_hosts_advises_a_pool(catch_up, proxy, parameters, monkeypatch):
    def fail(db):
        proxy.is_refusing = True
        proxy.disconnect()

    monkeypatch.setattr("sierradb._projection.sql.database._REOPEN_SECONDS", 0.05)
    resolve = socket.getaddrinfo
    monkeypatch.setattr(
        socket,
        "getaddrinfo",
        lambda host, *arguments, **options: resolve(host.replace("moved.test", "127.0.0.2"), *arguments, **options),
    )
    with (
        closing(psycopg.connect(proxy.dsn, **parameters)) as db,
        pytest.raises(SierraError, match="pass a pool or a function"),
    ):
        catch_up(db, after_fault(fail))
