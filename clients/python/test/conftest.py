import asyncio
import os
import sqlite3
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from functools import partial
from uuid import uuid4

import psycopg
import pytest
import redis
from bookings import BOOKED, CREATE, MODES, TABLES, booked, insert
from fake_server import FakeServer
from sierradb import AsyncStore, Store


class Awaited:
    """Lets a blocking test call an AsyncStore."""

    def __init__(self, store, loop):
        self._store = store
        self._loop = loop

    def __getattr__(self, name):
        method = getattr(self._store, name)
        return lambda *args, **kwargs: self._loop.run_until_complete(method(*args, **kwargs))


@pytest.fixture(params=["Store", "AsyncStore"])
def connect(request):
    """Runs a test with each kind of store."""
    with closing(asyncio.new_event_loop()) as loop, ExitStack() as stores:

        def connect(*urls, **options):
            if request.param == "Store":
                return stores.enter_context(Store.connect(*urls, **options))
            return stores.enter_context(closing(Awaited(AsyncStore.connect(*urls, **options), loop)))

        yield connect


@pytest.fixture
def server():
    with closing(FakeServer()) as server:
        yield server


@pytest.fixture
def second_server():
    with closing(FakeServer()) as server:
        yield server


@pytest.fixture
def url():
    """The URL of a real server."""
    return os.environ.get("STORE_URL", "").split(",")[0] or pytest.skip("STORE_URL is not set")


@pytest.fixture
def command(url):
    with redis.Redis.from_url(url, protocol=3, socket_timeout=60) as client:
        yield client.execute_command


@pytest.fixture
def stream():
    """A unique stream. Any suffix gives another stream with the same tag."""
    return f"größe:{{{uuid4().hex[:12]}}}"


@pytest.fixture
def dsn():
    """Selects a new schema."""
    url = os.environ.get("POSTGRES_URL") or pytest.skip("POSTGRES_URL is not set")
    schema = f"test_{uuid4().hex}"
    with psycopg.connect(url, autocommit=True) as admin:
        admin.execute(f"CREATE SCHEMA {schema}")
        yield psycopg.conninfo.make_conninfo(url, options=f"-c search_path={schema}")
        admin.execute(f"DROP SCHEMA {schema} CASCADE")


@pytest.fixture
def tenant(dsn):
    """A second schema, and its quoted name."""
    name = f'客户 "%s" $1.{uuid4().hex[:12]}'
    with psycopg.connect(dsn, autocommit=True) as admin:
        quoted = psycopg.sql.Identifier(name).as_string(admin)
        admin.execute(f"CREATE SCHEMA {quoted}")
        yield name, quoted
        admin.execute(f"DROP SCHEMA {quoted} CASCADE")


@pytest.fixture(params=MODES)
def open_db(request, tmp_path):
    if request.param.startswith("sqlite"):
        connect = partial(sqlite3.connect, tmp_path / "db", timeout=60, **MODES[request.param])
    else:
        connect = partial(psycopg.connect, request.getfixturevalue("dsn"), **MODES[request.param])
    with closing(connect()) as db:
        db.execute(CREATE)
        db.commit()
    return connect


@pytest.fixture
def db(open_db):
    with closing(open_db()) as db:
        yield db


@pytest.fixture
def store(url):
    with Store.connect(url, timeout=120) as store:
        yield store


@pytest.fixture
def outcome(store, stream):
    return store.execute(lambda tx: tx.append(stream, BOOKED, BOOKED), key=stream + "request", fingerprint="book")


@pytest.fixture
def catch_up(store, stream, outcome):
    return partial(store.project, "bookings", filter=booked(stream), tables=TABLES, until_caught_up=True)


@pytest.fixture
def start(store, stream, outcome, open_db, monkeypatch):
    """Starts an instance of the read model in a thread, and returns its future."""
    monkeypatch.setattr("sierradb._consumers.follower.BLOCK_MILLIS", 20)
    with ThreadPoolExecutor(8) as threads:

        def start(db=open_db, handler=insert, *, name="bookings", version=0, tables=TABLES, **options):
            return threads.submit(store.project, name, db, handler, booked(stream, version), tables=tables, **options)

        yield start
        store.close()


@pytest.fixture
def book(store, stream):
    """Appends an event, and returns the outcome."""
    return lambda: store.execute(lambda tx: tx.append(stream, BOOKED))


@pytest.fixture
def driver(connect, request):
    """The class of psycopg connections for the kind of store that `connect` returns."""
    return psycopg.AsyncConnection if request.node.callspec.params["connect"] == "AsyncStore" else psycopg.Connection
