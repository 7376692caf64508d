"""Lets one blocking test run on each driver of SQLAlchemy, with the matching kind of store."""

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

import sqlalchemy
from bookings import booked
from psycopg.conninfo import conninfo_to_dict
from sierradb import AsyncStore, Store
from sqlalchemy.ext.asyncio import async_sessionmaker, create_async_engine
from sqlalchemy.orm import DeclarativeBase, Mapped, mapped_column, sessionmaker

SQLITE = ["sqlite+pysqlite", "sqlite+aiosqlite"]
POSTGRES = ["postgresql+psycopg", "postgresql+psycopg_async", "postgresql+asyncpg"]


class Base(DeclarativeBase):
    pass


class Booking(Base):
    """The table has no key, so that a repeated event is visible."""

    __tablename__ = "bookings"
    version: Mapped[int] = mapped_column(primary_key=True, autoincrement=False)


class Total(Base):
    __tablename__ = "totals"
    id: Mapped[int] = mapped_column(primary_key=True, autoincrement=False)
    count: Mapped[int] = mapped_column(default=0)


def add(session, event):
    session.add(Booking(version=event.version))


def sql(session, statement):
    return session.connection().exec_driver_sql(statement)


class Application(ExitStack):
    def __init__(self, driver, address, url, stream):
        super().__init__()
        self.driver = driver
        self.is_async = "async" in driver or "aio" in driver
        self._address = address
        self._stream = stream
        self._engines = self.enter_context(ExitStack())
        self._threads = self.enter_context(ThreadPoolExecutor(20))
        if self.is_async:
            self._start_loop()
        self.store = (AsyncStore if self.is_async else Store).connect(url, timeout=60)
        self.callback(self.run, self.store.close)

    def engine(self, address=None, **options):
        address = address or self._address
        if self.driver in SQLITE:
            url = f"{self.driver}:///{address}"
        else:
            url, arguments = f"{self.driver}://", conninfo_to_dict(address)
            if self.driver.endswith("asyncpg"):
                settings = dict(each.split("=") for each in arguments.pop("options").split() if each != "-c")
                arguments |= {"server_settings": settings, "ssl": arguments.pop("sslmode", None)}
                arguments["database"] = arguments.pop("dbname")
            options["connect_args"] = arguments | options.get("connect_args", {})
        engine = (create_async_engine if self.is_async else sqlalchemy.create_engine)(url, **options)
        self._engines.callback(self.run, engine.dispose)
        return engine

    def maker(self, engine=None, **options):
        return (async_sessionmaker if self.is_async else sessionmaker)(engine or self.engine(), **options)

    def start(self, db, handler=add, *, name="bookings", version=0, is_native=False, **options):
        """Returns the future of an instance. Unless the handler is native, it receives a blocking session."""
        options.setdefault("tables", ["bookings", "totals"])
        handler = handler if is_native else self._adapted(handler)
        return self._start(self.store.project, name, db, handler, booked(self._stream, version), **options)

    def catch_up(self, db, handler=add, **options):
        self.start(db, handler, until_caught_up=True, **options).result(60)

    def wait_for(self, db, outcome, timeout=30, **options):
        self._start(self.store.wait_for, "bookings", db, outcome, timeout, **options).result(60)

    def reset(self, db, clear, **options):
        self._start(self.store.reset, "bookings", db, self._adapted(clear), **options).result(60)

    def run(self, function):
        return self._start(function).result(60) if self.is_async else function()

    def hold(self, engine):
        """Checks a connection out, and returns the function that returns it."""
        connection = self.run(engine.connect().start if self.is_async else engine.connect)
        return lambda: self.run(connection.close)

    def _adapted(self, function):
        return (lambda session, *event: session.run_sync(function, *event)) if self.is_async else function

    def _start(self, function, *arguments, **options):
        if self.is_async:
            return asyncio.run_coroutine_threadsafe(function(*arguments, **options), self._loop)
        return self._threads.submit(function, *arguments, **options)

    def _start_loop(self):
        self._loop = asyncio.new_event_loop()
        thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        thread.start()
        self._engines.callback(self._loop.close)
        self._engines.callback(thread.join)
        self._engines.callback(self._loop.call_soon_threadsafe, self._loop.stop)


def blocking(engine):
    return getattr(engine, "sync_engine", engine)
