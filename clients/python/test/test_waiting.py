"""`wait_for`, and requests that share a pool with `project`."""

import asyncio
import sqlite3
from concurrent.futures import ThreadPoolExecutor
from contextvars import ContextVar
from functools import partial

import pytest
from bookings import BOOKED, TABLES, booked, bookings, insert, only_postgres, only_sqlite, run_sql, until
from fake_server import Error
from psycopg_pool import AsyncConnectionPool, ConnectionPool
from sierradb import AsyncStore, DivergedError, Outcome, ReadModelTimeoutError


@only_postgres
def test_requests_cannot_starve_the_read_models(store, start, outcome, book, dsn, open_db):
    def request(number):
        with pool.connection(timeout=60) as db:
            written = book()
            for name in ("bookings", "other"):
                store.wait_for(name, db if number % 2 else pool, written, timeout=20)

    run_sql(open_db, "CREATE TABLE other (id INTEGER)")
    with ConnectionPool(dsn, min_size=2, open=False) as pool, ThreadPoolExecutor(12) as threads:
        instances = [start(pool), start(pool, lambda db, event: None, name="other", tables=["other"])]
        store.wait_for("bookings", pool, outcome, timeout=60)
        list(threads.map(request, range(12)))
        store.close()
        assert [instance.result(60) for instance in instances] == [None, None]
        until(lambda: pool.get_stats()["pool_available"] == 2)
    assert bookings(open_db) == list(range(14))


@only_postgres
@pytest.mark.parametrize("size", [1, 3])
def test_async_requests_share_a_pool(url, stream, outcome, dsn, open_db, size, monkeypatch):
    monkeypatch.setattr("sierradb._consumers.follower.BLOCK_MILLIS", 20)

    async def book_and_wait(store, db):
        await store.wait_for("bookings", db, await store.execute(lambda tx: tx.append(stream, BOOKED)), timeout=20)

    async def request(store, pool):
        if size == 1:
            await book_and_wait(store, pool)
        async with pool.connection(timeout=60) as db:
            if size > 1:
                await book_and_wait(store, db)

    async def main():
        async with AsyncConnectionPool(dsn, min_size=size, open=False) as pool:
            async with AsyncStore.connect(url) as store:
                instance = asyncio.create_task(store.project("bookings", pool, insert, booked(stream), tables=TABLES))
                await store.wait_for("bookings", pool, outcome, timeout=60)
                await asyncio.gather(*(request(store, pool) for _ in range(12)))
            await instance

    asyncio.run(main())
    assert bookings(open_db) == list(range(14))


@only_postgres
def test_waiters_share_their_polls_and_survive_a_canceled_waiter(url, catch_up, outcome, dsn, open_db):
    async def main():
        async with AsyncConnectionPool(dsn, min_size=1, open=False) as pool, AsyncStore.connect(url) as store:
            first, *others = [asyncio.create_task(store.wait_for("bookings", pool, outcome, 60)) for _ in range(100)]
            await asyncio.sleep(0)
            first.cancel()
            await asyncio.gather(*others)
            return pool.get_stats()["requests_num"]

    catch_up(open_db, insert)
    assert asyncio.run(main()) < 10


@only_sqlite
def test_function_that_depends_on_the_context_gets_its_own_polls(url, catch_up, outcome, open_db):
    tenant = ContextVar("tenant")

    def open_tenant():
        return tenant.get()()

    async def wait(store, opener):
        tenant.set(opener)
        await store.wait_for("bookings", open_tenant, outcome, timeout=0)

    async def main():
        async with AsyncStore.connect(url) as store:
            waits = wait(store, open_db), wait(store, partial(sqlite3.connect, ":memory:"))
            return await asyncio.gather(*waits, return_exceptions=True)

    catch_up(open_db, insert)
    current, empty = asyncio.run(main())
    assert current is None
    assert isinstance(empty, ReadModelTimeoutError)


@only_sqlite
def test_decision_without_events_waits_for_what_it_has_read(store, stream, catch_up, book, db):
    others = [f"{number}{{{number}}}{stream}" for number in range(3)]
    catch_up(db, insert)
    for other in others:
        store.append(other, BOOKED)
    catch_up(db, insert)
    book()
    outcome = store.execute(lambda tx: len([tx.read(each) for each in (others[0], stream, *others[1:])]))
    assert (outcome, outcome.partition, outcome.sequence) == (Outcome(4, {}), None, None)
    with pytest.raises(ReadModelTimeoutError):
        store.wait_for("bookings", db, outcome, timeout=0)
    catch_up(db, insert)
    book()
    store.wait_for("bookings", db, outcome, timeout=0)


@only_sqlite
@pytest.mark.parametrize("is_passed", [True, False])
def test_diverged_checkpoint_fails_the_wait(connect, server, catch_up, outcome, book, db, is_passed):
    catch_up(db, insert)
    server.script("EFEED", Error("DIVERGED the token is ahead"))
    with pytest.raises(DivergedError, match="reset"):
        connect(server.url).wait_for("bookings", db, outcome if is_passed else book(), timeout=0)
    assert server.received("EFEED")[0].endswith("FILTERVERSION 1 COUNT 1 FIELDS 1 stream_version")


@only_sqlite
def test_user_without_permission_only_compares_sequences(connect, server, catch_up, outcome, book, db):
    catch_up(db, insert)
    server.script("EFEED", Error("NOPERM this user cannot call EFEED"))
    store = connect(server.url)
    store.wait_for("bookings", db, outcome, timeout=0)
    with pytest.raises(ReadModelTimeoutError):
        store.wait_for("bookings", db, book(), timeout=0)
    assert len(server.received("EFEED")) == 1
