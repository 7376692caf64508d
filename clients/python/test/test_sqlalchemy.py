"""Read models on a sessionmaker, with each supported driver."""

import asyncio
import gc
import re
import sqlite3
import subprocess
import sys
import threading
import time
import weakref
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from contextvars import ContextVar
from functools import partial
from pathlib import Path

import psycopg
import pytest
import sqlalchemy
from alembic.autogenerate import compare_metadata
from alembic.migration import MigrationContext
from bookings import CREATE, TABLES, booked, bookings, run_sql, stored_token, until
from orm import POSTGRES, SQLITE, Application, Booking, Total, add, blocking, sql
from proxy import Proxy
from sierradb import AsyncStore, ProjectionError, ReadModelTimeoutError, Store, SupersededError
from sierradb.sqlalchemy import checkpoint_table
from sqlalchemy import MetaData, create_engine, delete
from sqlalchemy.event import listen
from sqlalchemy.exc import DBAPIError, DisconnectionError, IntegrityError
from sqlalchemy.ext.asyncio import AsyncSession, async_scoped_session, async_sessionmaker, create_async_engine
from sqlalchemy.orm import Session, scoped_session, sessionmaker
from test_failover import impatient, with_setting  # noqa: F401

ROOT = Path(__file__).parents[3]
SQLITE_CONTROLS = {"default": {}, "listener": {"isolation_level": None}, "manual": {"autocommit": False}}


def drivers(*names):
    return pytest.mark.parametrize("backend", names, indirect=True)


on_postgres, on_sqlite = drivers(*POSTGRES), drivers(*SQLITE)
on_asyncio = drivers("sqlite+aiosqlite", "postgresql+psycopg_async", "postgresql+asyncpg")


@pytest.fixture(params=SQLITE + POSTGRES)
def backend(request, tmp_path):
    """The driver, and the address of an empty database."""
    return request.param, tmp_path / "db" if request.param in SQLITE else request.getfixturevalue("dsn")


@pytest.fixture
def open_db(backend):
    driver, address = backend
    connect = partial(sqlite3.connect, address, timeout=60) if driver in SQLITE else partial(psycopg.connect, address)
    run_sql(connect, CREATE)
    run_sql(connect, "CREATE TABLE totals (id INTEGER PRIMARY KEY, count INTEGER)")
    return connect


@pytest.fixture
def app(backend, open_db, url, stream, outcome, monkeypatch):
    monkeypatch.setattr("sierradb._consumers.follower.BLOCK_MILLIS", 20)
    with Application(*backend, url, stream) as app:
        yield app


@pytest.fixture
def proxy(dsn):
    with closing(Proxy(dsn)) as proxy:
        yield proxy


def clear(session):
    session.execute(delete(Booking))


def after_fault(fault):
    """Returns a handler that causes a fault in the middle of its first page."""
    pending = [fault]

    def handle(session, event):
        if event.version and pending:
            pending.pop()(session)
        add(session, event)

    return handle


def count(session, event):
    total = session.get(Total, 1) or Total(id=1, count=0)
    total.count += 1
    session.add(total)


def test_instances_apply_each_event_once_through_resets(app, book, open_db):
    engine, stop = app.engine(), threading.Event()
    maker = app.maker(engine, autoflush=False, autobegin=False)
    instances = [app.start(db, stop=stop) for db in (maker, maker, app.maker())]
    for number in range(3, 7):
        latest = book()
        app.wait_for(maker, latest)
        assert bookings(open_db) == list(range(number))
        app.reset(maker, clear)
    stop.set()
    assert [instance.result(60) for instance in instances] == [None] * 3
    until(lambda: engine.pool.checkedout() == 0)


def test_each_event_finds_an_empty_session_and_the_earlier_rows(app, book, open_db):
    kept = []

    def handle(session, event):
        assert not list(session)
        count(session, event)
        kept.extend(session)
        session.flush()
        sql(session, "UPDATE totals SET count = count + 10")

    book()
    app.catch_up(app.maker(expire_on_commit=False), handle)
    assert run_sql(open_db, "SELECT count FROM totals") == [33]


def test_nothing_of_a_page_outlives_the_page(app, book, outcome):
    references = []

    def handle(session, event):
        references.extend(map(weakref.ref, (session, session.connection())))

    maker = app.maker(app.engine().execution_options(isolation_level="SERIALIZABLE"))
    app.start(maker, handle)
    app.wait_for(maker, outcome)
    app.wait_for(maker, book())
    until(lambda: gc.collect() is not None and not any(reference() for reference in references))


def test_error_of_a_flush_names_its_event(app, open_db):
    with pytest.raises(ProjectionError) as raised:
        app.catch_up(app.maker(), lambda session, event: session.add(Total(id=1)))
    assert raised.value.event.version == 1
    assert isinstance(raised.value.__cause__, IntegrityError)
    app.catch_up(app.maker())
    assert (run_sql(open_db, "SELECT id FROM totals"), bookings(open_db)) == ([], [0, 1])


def test_savepoint_recovers_from_an_error(app, open_db):
    def handle(session, event):
        with suppress(IntegrityError), session.begin_nested():
            session.add(Total(id=1))
        add(session, event)

    app.catch_up(app.maker(), handle)
    assert (bookings(open_db), run_sql(open_db, "SELECT id FROM totals")) == ([0, 1], [1])


def test_handler_cannot_end_the_transaction(app, open_db):
    def ignore_failed_flush(session):
        session.add(Total(id=1))
        session.flush()
        session.expunge_all()
        session.add(Total(id=1))
        session.flush()

    def ignoring_errors(mistake, session):
        for step in (mistake, lambda session: sql(session, "INSERT INTO bookings VALUES (7)")):
            with suppress(Exception):
                step(session)
        raise ConnectionError

    mistakes = [Session.commit, Session.rollback, Session.close, Session.begin_nested, ignore_failed_flush]
    mistakes += [lambda session: session.connection().commit(), lambda session: session.connection().rollback()]
    mistakes += [lambda session: session.connection().connection.commit()]
    mistakes += [partial(sql, statement=statement) for statement in ("COMMIT", "ROLLBACK")]
    maker = app.maker(app.engine(pool_size=1, max_overflow=0))
    for mistake in mistakes + [partial(ignoring_errors, each) for each in mistakes]:
        with pytest.raises(ProjectionError) as raised:
            app.catch_up(maker, after_fault(mistake))
        assert raised.value.event.version == 1, mistake
        assert mistake not in mistakes[:3] or "must not commit" in str(raised.value)
        assert bookings(open_db) == [], mistake
    app.catch_up(maker)
    assert bookings(open_db) == [0, 1]


@on_postgres
def test_ignored_error_names_its_event(app):
    def handle(session, event):
        with suppress(DBAPIError):
            sql(session, "SELECT missing")

    with pytest.raises(ProjectionError, match="begin_nested") as raised:
        app.catch_up(app.maker(), handle)
    assert raised.value.event.version == 0


def test_failed_reset_and_stop_change_nothing(app, open_db):
    maker, stop = app.maker(), threading.Event()
    app.catch_up(maker, lambda session, event: (add(session, event), stop.set()), stop=stop)
    assert bookings(open_db) == []
    app.catch_up(maker)
    with pytest.raises(ProjectionError, match="cannot be reset"):
        app.reset(maker, lambda session: (sql(session, "DROP TABLE bookings"), session.commit()))
    assert bookings(open_db) == [0, 1]
    app.reset(maker, lambda session: (clear(session), session.add(Booking(version=9))))
    assert (bookings(open_db), stored_token(open_db)) == ([9], "")


def test_rules_of_the_checkpoint_apply(app, outcome, open_db):
    maker = app.maker()
    with pytest.raises(ProjectionError, match="does not exist"):
        app.catch_up(maker, tables=["missing"])
    instance = app.start(maker, version=2)
    app.wait_for(maker, outcome)
    with pytest.raises(SupersededError):
        app.catch_up(maker, version=1)
    run_sql(open_db, "DROP TABLE sierradb_read_models")
    with pytest.raises(ProjectionError, match="applied twice"):
        instance.result(60)
    with pytest.raises(ReadModelTimeoutError, match="no read model"):
        app.wait_for(maker, outcome, timeout=0.1)


def test_listeners_of_the_session_see_one_commit_for_a_page(app, book, open_db):
    class Audited(Session):
        pass

    maker = app.maker(**{"sync_session_class" if app.is_async else "class_": Audited})
    app.catch_up(maker)
    seen, sessions = [], []
    listen(Audited, "before_commit", lambda session: session.add(Booking(version=9)))
    listen(Audited, "after_commit", lambda session: seen.append(bookings(open_db)))
    book()
    app.catch_up(maker, lambda session, event: (add(session, event), sessions.append(session)))
    assert seen == [[0, 1, 2, 9]]
    with pytest.raises(sqlalchemy.exc.UnboundExecutionError):
        clear(sessions[0])


@on_asyncio
def test_async_handler_must_await(app, open_db):
    async def forgetful(session, event):
        session.merge(Booking(version=event.version))

    async def handle(session, event):
        await session.merge(Booking(version=event.version))

    maker = sessionmaker(app.engine(), class_=AsyncSession)
    with pytest.raises(ProjectionError, match="awaited"):
        app.catch_up(maker, forgetful, is_native=True)
    app.catch_up(maker, handle, is_native=True)
    assert bookings(open_db) == [0, 1]


@on_asyncio
def test_canceled_instance_rolls_back_and_returns_its_connection(app, open_db):
    is_running = threading.Event()

    async def hang(session, event):
        await session.merge(Booking(version=7))
        await session.flush()
        is_running.set()
        await (asyncio.sleep(60) if app.driver in SQLITE else session.execute(sqlalchemy.text("SELECT pg_sleep(60)")))

    maker = app.maker(app.engine(pool_size=1, max_overflow=0))
    instance = app.start(maker, hang, is_native=True)
    assert is_running.wait(60)
    time.sleep(0.05)
    instance.cancel()
    app.catch_up(maker)
    assert bookings(open_db) == [0, 1]


def test_autocommit_is_rejected(app, open_db):
    for engine in (
        app.engine(isolation_level="AUTOCOMMIT"),
        app.engine().execution_options(isolation_level="AUTOCOMMIT"),
    ):
        with pytest.raises(ValueError, match="AUTOCOMMIT"):
            app.catch_up(app.maker(engine))
        assert engine.pool.checkedout() == 0
    assert bookings(open_db) == []


@on_sqlite
@pytest.mark.parametrize("control", SQLITE_CONTROLS)
def test_transaction_controls_of_sqlite(app, outcome, open_db, control):
    engine = app.engine(connect_args=SQLITE_CONTROLS[control])
    if control == "listener":
        listen(blocking(engine), "begin", lambda connection: connection.exec_driver_sql("BEGIN"))
    maker = app.maker(engine)
    with pytest.raises(ProjectionError, match="must not commit"):
        app.catch_up(maker, after_fault(partial(sql, statement="COMMIT")))
    with closing(open_db()) as other:
        other.execute("BEGIN EXCLUSIVE")
        instance = app.start(maker, until_caught_up=True)
        with pytest.raises(ReadModelTimeoutError):
            app.wait_for(maker, outcome, timeout=0.05)
    instance.result(60)
    assert bookings(open_db) == [0, 1]


@on_sqlite
def test_commit_that_a_reader_blocks_is_retried(app, book, open_db, caplog):
    maker = app.maker(app.engine(connect_args={"timeout": 0}))
    app.catch_up(maker)
    book()
    with closing(open_db()) as reader:
        reader.execute("BEGIN")
        reader.execute("SELECT * FROM bookings").fetchall()
        instance = app.start(maker, until_caught_up=True)
        until(lambda: "locked" in caplog.text)
    instance.result(60)
    assert bookings(open_db) == [0, 1, 2]


def test_exhausted_pool_starves_no_read_model(app, outcome, book):
    engine = app.engine(pool_size=1, max_overflow=1, pool_timeout=0.2)
    makers = [app.maker(engine.execution_options(logging_token=name)) for name in "ab"]
    app.start(makers[0], tables=["bookings"])
    app.start(makers[1], count, name="totals", tables=["totals"])
    app.wait_for(makers[0], outcome)
    release = app.hold(engine)
    with ThreadPoolExecutor(6) as threads:
        list(threads.map(lambda maker: app.wait_for(maker, book()), makers * 3))
    release()


@on_postgres
def test_pool_of_one_is_shared_with_the_application(app, outcome, book):
    engine = app.engine(pool_size=1, max_overflow=0)
    instance = app.start(app.maker(engine))
    app.wait_for(app.maker(engine), outcome)
    app.hold(engine)()
    app.wait_for(app.maker(engine), book())
    assert not instance.done()


@on_postgres
def test_schema_and_its_translation_separate_tenants(app, outcome, tenant, open_db, caplog):
    name, quoted = f"{tenant[0]} :x ?", tenant[1][:-1] + ' :x ?"'
    run_sql(open_db, f"ALTER SCHEMA {tenant[1]} RENAME TO {quoted}")
    try:
        run_sql(open_db, f"CREATE TABLE {quoted}.bookings (version INTEGER)")
        engine = app.engine()
        app.catch_up(app.maker(engine))
        translated = app.maker(engine.execution_options(schema_translate_map={None: name}))
        with pytest.raises(ReadModelTimeoutError):
            app.wait_for(translated, outcome, timeout=0)
        handled = []
        app.catch_up(translated, lambda session, event: handled.append(event.version), tables=["bookings"])
        assert handled == [0, 1]
        app.wait_for(translated, outcome)
        app.wait_for(app.maker(engine), outcome, tables=[f"{quoted}.bookings"])
        symbolic = app.maker(engine.execution_options(schema_translate_map={"tenant": name}))
        app.reset(symbolic, lambda session: None, tables=["tenant.bookings"])
        assert stored_token(open_db, f"{quoted}.sierradb_read_models") == ""
        assert not caplog.messages
    finally:
        run_sql(open_db, f"ALTER SCHEMA {quoted} RENAME TO {tenant[1]}")


@on_postgres
def test_reserved_connection_has_the_options_of_each_engine(app, outcome):
    engine, seen = app.engine(), {}

    def record(name, session, event):
        options = session.connection().get_execution_options()
        seen[name, event.version] = sql(session, "SHOW transaction_isolation").scalar(), "logging_token" in options

    strict = app.maker(engine.execution_options(isolation_level="SERIALIZABLE", logging_token="strict"))
    app.start(strict, partial(record, "strict"))
    app.wait_for(strict, outcome)
    app.catch_up(app.maker(engine), partial(record, "plain"), name="plain")
    assert (seen["strict", 1], seen["plain", 1]) == (("serializable", True), ("read committed", False))


@drivers("postgresql+asyncpg")
@pytest.mark.parametrize("hook", ["checkout", "begin", "after_begin"])
def test_listener_selects_the_tenant_of_each_transaction(app, outcome, tenant, open_db, hook):
    path, engine = ContextVar("path"), app.engine()
    (own,) = run_sql(open_db, "SHOW search_path")
    listeners = {
        "checkout": lambda connection, *details: connection.cursor().execute(f"SET search_path TO {path.get(own)}"),
        "begin": lambda connection: connection.exec_driver_sql(f"SET LOCAL search_path TO {path.get(own)}"),
    }
    listeners["after_begin"] = lambda session, transaction, connection: listeners["begin"](connection)
    kind = type("TenantSession", (Session,), {})
    listen(kind if hook == "after_begin" else blocking(engine), hook, listeners[hook])
    maker = app.maker(engine, sync_session_class=kind)
    app.start(maker)
    app.wait_for(maker, outcome)

    async def wait(schema):
        path.set(schema)
        await app.store.wait_for("bookings", maker, outcome, timeout=0.3)

    async def wait_for_both():
        return await asyncio.gather(wait(own), wait(tenant[1]), return_exceptions=True)

    current, empty = app.run(wait_for_both)
    assert current is None
    assert isinstance(empty, ReadModelTimeoutError)


@drivers("sqlite+aiosqlite")
def test_waiters_share_their_polls(app, outcome):
    request, engine, polls = ContextVar("request"), app.engine(), []
    maker = app.maker(engine)
    app.catch_up(maker)
    listen(blocking(engine), "checkin", lambda *details: polls.append(1))

    async def wait(number):
        request.set(number)
        await app.store.wait_for("bookings", maker, outcome, timeout=30)

    async def wait_together():
        await asyncio.gather(*map(wait, range(50)))

    app.run(wait_together)
    assert 0 < len(polls) < 5


@on_postgres
def test_search_path_of_a_handler_does_not_leak(app, book, open_db):
    def handle(session, event):
        add(session, event)
        session.flush()
        if event.version == 1:
            sql(session, "SET search_path TO pg_catalog")

    maker = app.maker(app.engine(pool_size=1, max_overflow=0))
    app.catch_up(maker, handle)
    book()
    app.catch_up(maker, handle)
    assert bookings(open_db) == [0, 1, 2]


@on_postgres
@pytest.mark.parametrize(
    "fault", ["SELECT pg_terminate_backend(pg_backend_pid())", "DO $$ BEGIN RAISE deadlock_detected; END $$"]
)
def test_temporary_errors_are_retried(app, open_db, fault):
    engine = app.engine()
    app.catch_up(app.maker(engine), after_fault(partial(sql, statement=fault)))
    assert (bookings(open_db), engine.pool.checkedout()) == ([0, 1], 0)


@on_postgres
def test_read_only_and_rejected_connections_leave_the_pool(app, open_db):
    engine, connections, checkouts = app.engine(), [], []

    def demote(connection, record):
        connections.append(connection)
        if len(connections) <= 2:
            connection.cursor().execute("SET default_transaction_read_only = on")
            connection.commit()

    def reject(*details):
        checkouts.append(1)
        if len(connections) == 3 and len(checkouts) % 3 == 0:
            raise DisconnectionError

    listen(blocking(engine), "connect", demote)
    listen(blocking(engine), "checkout", reject)
    app.catch_up(app.maker(engine))
    assert (bookings(open_db), len(connections)) == ([0, 1], 4)


@on_postgres
def test_unreachable_database_is_retried_but_not_a_wrong_name(app, proxy, dsn, outcome, book, open_db, caplog):
    maker = app.maker(app.engine(proxy.dsn))
    instance = app.start(maker)
    app.wait_for(maker, outcome)
    proxy.is_refusing = True
    proxy.disconnect()
    with pytest.raises(ReadModelTimeoutError, match="unavailable|does not answer"):
        app.wait_for(maker, book(), timeout=0.3)
    proxy.is_refusing = False
    app.wait_for(maker, book())
    assert (bookings(open_db), instance.done()) == ([0, 1, 2, 3], False)
    with pytest.raises(Exception, match="does not exist"):
        app.catch_up(app.maker(app.engine(psycopg.conninfo.make_conninfo(dsn, dbname="missing"))))


@on_postgres
def test_server_of_the_wrong_role_is_retried(app, caplog):
    instance = app.start(app.maker(app.engine(connect_args={"target_session_attrs": "standby"})))
    until(lambda: "retrying" in caplog.text or instance.done())
    assert not instance.done()


@on_postgres
def test_silence_after_a_statement_of_the_client(app, proxy, open_db, monkeypatch):
    monkeypatch.setattr("sierradb._projection.sql.time_limits._REPLY_SECONDS", 0.3)
    pending = [proxy.silence]
    maker = app.maker(app.engine(proxy.dsn))
    app.catch_up(maker, lambda session, event: pending.pop()() if event.version and pending else add(session, event))
    assert bookings(open_db) == [0, 1]


@on_postgres
@pytest.mark.usefixtures("impatient")
def test_silence_during_a_flush_is_noticed_although_the_pool_is_exhausted(app, proxy, open_db, monkeypatch):
    monkeypatch.setattr("sierradb._projection.watch._PROBE_SECONDS", 0.4)
    address = with_setting(proxy.dsn, "idle_in_transaction_session_timeout=0")
    engine, pending = app.engine(address, pool_size=1, max_overflow=0), [proxy.silence]

    def handle(session, event):
        if event.version and pending:
            pending.pop()()
        add(session, event)

    app.catch_up(app.maker(engine), handle)
    assert bookings(open_db) == [0, 1]


@on_postgres
@pytest.mark.usefixtures("impatient")
def test_slow_handler_is_not_interrupted(app):
    calls = []

    async def handle(session, event):
        await asyncio.sleep(0 if event.version else 0.3)
        await session.run_sync(query, event)

    def query(session, event):
        calls.append(event.version)
        sql(session, f"SELECT pg_sleep({0.3 * event.version})")

    app.catch_up(app.maker(), handle if app.is_async else query, is_native=True)
    assert calls == [0, 1]


@on_postgres
@pytest.mark.parametrize("isolation", ["READ COMMITTED", "SERIALIZABLE"])
def test_busy_old_instance_does_not_delay_a_new_version(app, start, book, open_db, isolation):
    def stay_busy(db, event):
        db.execute(f"INSERT INTO bookings VALUES ({event.version})")
        book()
        time.sleep(0.02)

    start(open_db, stay_busy)
    until(lambda: bookings(open_db))
    maker = app.maker(app.engine(isolation_level=isolation))
    app.catch_up(maker, version=1)
    latest = max(book().versions.values())
    app.catch_up(maker, version=1)
    assert bookings(open_db) == list(range(latest + 1))


@on_postgres
def test_local_search_path_of_a_listener_does_not_leak(app, open_db):
    engine, paths = app.engine(pool_size=1, max_overflow=0), []
    of_tenant = engine.execution_options()
    listen(
        blocking(of_tenant), "begin", lambda connection: connection.exec_driver_sql("SET LOCAL search_path TO public")
    )
    (own,) = run_sql(open_db, "SHOW search_path")
    tables = [f"{own}.bookings"]
    app.catch_up(
        app.maker(of_tenant), lambda session, event: sql(session, "SET LOCAL search_path TO ''"), tables=tables
    )
    app.reset(app.maker(engine), lambda session: paths.append(sql(session, "SHOW search_path").scalar()), tables=tables)
    assert paths == [own]


@on_postgres
def test_handler_has_the_idle_timeout_and_no_lock_timeout(app):
    settings, seen = (
        "SELECT current_setting('idle_in_transaction_session_timeout'), current_setting('lock_timeout')",
        set(),
    )
    app.catch_up(app.maker(), lambda session, event: seen.add(tuple(sql(session, settings).one())))
    assert seen == {("30s", "0")}


@on_postgres
@pytest.mark.usefixtures("impatient")
def test_frozen_host_is_abandoned_with_all_its_connections(app, proxy, open_db, monkeypatch, caplog):
    def freeze(session):
        proxy.is_frozen = True
        proxy.silence()

    monkeypatch.setattr("sierradb._projection.watch._PROBE_SECONDS", 0.05)
    engine = app.engine(proxy.dsn)
    for release in [app.hold(engine) for _ in range(5)]:
        release()
    monkeypatch.setattr("sierradb._projection.sql.reservation._LOST_REQUEST_SECONDS", 0.2)
    instance = app.start(app.maker(engine), after_fault(freeze), until_caught_up=True)
    until(lambda: "retrying" in caplog.text)
    proxy.is_frozen = False
    instance.result(10)
    assert bookings(open_db) == [0, 1]


def test_disposed_pool_gets_its_reserved_connection_closed(app, outcome, book):
    engine, closed = app.engine(), threading.Event()
    maker = app.maker(engine)
    app.start(maker)
    app.wait_for(app.maker(), outcome)
    listen(blocking(engine), "close", lambda *details: closed.set())
    app.run(engine.dispose)
    app.wait_for(maker, book())
    assert closed.wait(60)


def test_scoped_session_yields_the_session_of_the_page(app, outcome, open_db):
    def scope():
        return "the only scope"

    scoped = (async_scoped_session if app.is_async else scoped_session)(app.maker(), scope)
    app.catch_up(scoped, lambda session, event: add(scoped, event))
    app.wait_for(scoped, outcome)
    assert (bookings(open_db), scoped.registry.has()) == ([0, 1], False)

    own = scoped()
    app.reset(scoped, lambda session: (clear(session), scoped.add(Booking(version=9))))
    with pytest.raises(ProjectionError):
        app.catch_up(scoped, lambda session, event: (add(scoped, event), 1 / 0))
    assert (bookings(open_db), scoped()) == ([9], own)


@drivers("sqlite+pysqlite", "postgresql+psycopg")
def test_scoped_session_that_chooses_its_engine_must_choose_the_default(app, open_db):
    class Choosing(Session):
        def get_bind(self, mapper=None, **options):
            return other if mapper is sqlalchemy.inspect(Total) else default

    default, other = app.engine(), app.engine()
    scoped = scoped_session(sessionmaker(class_=Choosing))
    with pytest.raises(ProjectionError, match="only its default engine"):
        app.catch_up(scoped, lambda session, event: (add(scoped, event), count(scoped, event)))
    with pytest.raises(ProjectionError):
        app.catch_up(scoped, lambda session, event: (add(scoped, event), 1 / (1 - event.version)))
    assert bookings(open_db) == []
    app.catch_up(scoped, lambda session, event: add(scoped, event))
    assert bookings(open_db) == [0, 1]


@on_postgres
@pytest.mark.parametrize("hook", ["reset", "checkin"])
def test_reserved_connection_is_reset_between_transactions(app, outcome, book, hook):
    engine, seen = app.engine(pool_size=2, max_overflow=0), []

    def forget_tenant(connection, *details):
        connection.cursor().execute("SET app.tenant = ''")
        connection.commit()

    def handle(session, event):
        seen.append(sql(session, "SELECT current_setting('app.tenant', true)").scalar() or "")
        sql(session, "SET app.tenant = 'acme'")

    listen(blocking(engine), hook, forget_tenant)
    release = app.hold(engine)
    app.start(app.maker(engine), handle)
    observer = app.maker()
    app.wait_for(observer, outcome)
    app.wait_for(observer, book())
    release()
    assert seen == ["", "acme", ""]


@on_postgres
def test_reserved_connection_is_recycled_although_the_pool_is_exhausted(app, outcome, book):
    engine, records, backends = app.engine(pool_size=2, max_overflow=0, pool_recycle=3600), [], []
    release, observer = app.hold(engine), app.maker()
    listen(blocking(engine), "connect", lambda connection, record: records.append(record))

    def handle(session, event):
        backends.append(sql(session, "SELECT pg_backend_pid()").scalar())
        if event.version == 1:
            records[0].starttime -= 7200

    app.start(app.maker(engine), handle)
    app.wait_for(observer, outcome)
    app.wait_for(observer, book())
    assert (backends[1] != backends[2], engine.pool.checkedout()) == (True, 2)
    release()


def test_unsuitable_database_arguments_are_rejected(tmp_path, server):
    class Routing(Session):
        def get_bind(self, *arguments, **options):
            return engine

    engine = create_engine(f"sqlite:///{tmp_path}/db")
    async_engine = create_async_engine(f"sqlite+aiosqlite:///{tmp_path}/db")
    with Store.connect(server.url) as store, engine.connect() as connection:
        for db, message in [
            (engine, "a sessionmaker"),
            (connection, "a sessionmaker"),
            (Session(engine), "a sessionmaker"),
            (scoped_session(sessionmaker()), "bound to an engine"),
            (async_sessionmaker(async_engine), "use AsyncStore"),
            (sessionmaker(), "bound to an engine"),
            (sessionmaker(connection), "bound to an engine"),
            (sessionmaker(async_engine), "bound to an engine"),
            (sessionmaker(engine, binds={Booking: create_engine("sqlite://")}), "one engine"),
            (sessionmaker(engine, class_=Routing), "one engine"),
            (sessionmaker(engine, twophase=True), "one engine"),
            (sessionmaker(create_engine("sqlite://")), "a file"),
            (sessionmaker(async_engine.sync_engine), "not sqlite.aiosqlite"),
            (sessionmaker(create_engine("sqlite+pysqlcipher:///unused", module=sqlite3)), "not sqlite.pysqlcipher"),
            (sessionmaker(create_async_engine("postgresql+psycopg://").sync_engine), "create_engine"),
        ]:
            with pytest.raises((TypeError, ValueError), match=message):
                store.project("bookings", db, add, booked("order-"), tables=TABLES)
    with pytest.raises(TypeError, match="async_sessionmaker"):
        asyncio.run(AsyncStore.connect(server.url).project("a", sessionmaker(engine), add, booked("a"), tables=TABLES))
    engine.dispose()


@drivers("sqlite+pysqlite", "postgresql+psycopg")
@pytest.mark.parametrize("creator", ["client", "metadata", "0.9.0"])
def test_alembic_keeps_the_checkpoint_table(app, open_db, creator):
    metadata, engine = MetaData(naming_convention={"pk": "pk_%(table_name)s"}), app.engine()
    assert checkpoint_table(metadata) is checkpoint_table(metadata)
    if creator == "metadata":
        metadata.create_all(engine)
    if creator == "0.9.0":
        run_sql(open_db, "CREATE TABLE sierradb_read_models (name TEXT PRIMARY KEY, token TEXT NOT NULL)")
    app.catch_up(app.maker(engine))
    for table in ("bookings", "totals"):
        run_sql(open_db, f"DROP TABLE {table}")
    with engine.connect() as connection:
        context = MigrationContext.configure(connection, opts={"compare_server_default": True})
        changes = [change[0][0] for change in compare_metadata(context, metadata)]
        assert changes == (["modify_nullable"] if creator == "0.9.0" and app.driver in SQLITE else [])
        assert [change[0] for change in compare_metadata(context, MetaData())] == ["remove_table"]


def test_old_sqlalchemy_is_rejected(server, monkeypatch):
    monkeypatch.setattr(sqlalchemy, "__version__", "2.0.9")
    with Store.connect(server.url) as store, pytest.raises(TypeError, match="2.0.38 or later, not 2.0.9"):
        store.reset("bookings", sessionmaker(), clear)


def test_checkpoint_table_has_a_schema():
    metadata = MetaData(schema="größe")
    assert checkpoint_table(metadata) is checkpoint_table(metadata, schema="größe")
    assert checkpoint_table(metadata, schema="客户").fullname == "客户.sierradb_read_models"
    with pytest.raises(TypeError, match="Base.metadata"):
        checkpoint_table(Booking)


def test_package_does_not_import_sqlalchemy():
    program = "import sierradb, sys; assert 'sqlalchemy' not in sys.modules"
    subprocess.run([sys.executable, "-B", "-c", program], cwd=ROOT / "clients/python", check=True)


def test_example_of_the_manual(url, stream, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    page = (ROOT / "docs/develop/sqlalchemy.md").read_text(encoding="utf-8")
    program = re.search(r"```python\n(.*?)```", page, re.DOTALL)[1]
    for _ in range(2):
        names = {"__name__": __name__}
        exec(program.replace("redis://127.0.0.1:9090", url).replace("wallet-", stream), names)
        names["engine"].dispose()
    assert run_sql(partial(sqlite3.connect, "wallets.db"), "SELECT amount FROM balances") == [60]
