"""The reserved connection obeys its psycopg pool, although the application holds all other connections."""

import asyncio

import pytest
from bookings import BOOKED, TABLES, booked, only_postgres, until
from psycopg_pool import AsyncConnectionPool, ConnectionPool
from sierradb import AsyncStore

SET_TENANT = "SET app.tenant = 'acme'"
SHOW_TENANT = "SELECT coalesce(current_setting('app.tenant', true), '')"
FORGET_TENANT = "RESET app.tenant"

pytestmark = only_postgres


@pytest.fixture
def two_pages(store, start, outcome, book, dsn, open_db):
    """Runs the handler for the versions 0 and 1 in one page, and for the version 2 in another."""

    def run(handler, **options):
        with ConnectionPool(dsn, min_size=2, open=False, **options) as pool:
            with pool.connection(timeout=60):
                instance = start(pool, handler)
                store.wait_for("bookings", open_db, outcome, timeout=60)
                store.wait_for("bookings", open_db, book(), timeout=60)
                store.close()
                instance.result(60)
            until(lambda: pool.get_stats()["pool_available"] == pool.get_stats()["pool_size"] == 2)

    return run


@pytest.mark.parametrize("hook", ["reset", "check"])
def test_hook_runs_between_transactions(two_pages, hook):
    seen = []

    def handle(db, event):
        seen.extend(db.execute(SHOW_TENANT).fetchone())
        db.execute(SET_TENANT)

    two_pages(handle, **{hook: lambda db: (db.execute(FORGET_TENANT), db.commit())})
    assert seen == ["", "acme", ""]


@pytest.mark.parametrize("cause", ["lifetime", "failed reset"])
def test_connection_is_replaced(two_pages, cause):
    backends = []

    def handle(db, event):
        backends.append(db.info.backend_pid)
        if event.version == 1 and cause == "lifetime":
            db._expire_at -= 7200

    def reset(db):
        if backends and db.info.backend_pid == backends[0]:
            raise RuntimeError

    two_pages(handle, max_lifetime=3600, reset=reset if cause == "failed reset" else None)
    assert backends[1] != backends[2]


def test_async_pool(url, stream, outcome, dsn, open_db):
    seen = []

    async def reset(db):
        await db.execute(FORGET_TENANT)
        await db.commit()

    async def handle(db, event):
        cursor = await db.execute(SHOW_TENANT)
        seen.append((*await cursor.fetchone(), db.info.backend_pid))
        await db.execute(SET_TENANT)
        if event.version == 2:
            db._expire_at -= 7200

    async def main():
        async with AsyncConnectionPool(dsn, min_size=2, open=False, reset=reset) as pool, pool.connection(timeout=60):
            async with AsyncStore.connect(url) as store:
                instance = asyncio.create_task(store.project("bookings", pool, handle, booked(stream), tables=TABLES))
                await store.wait_for("bookings", pool, outcome, timeout=60)
                for _ in range(2):
                    written = await store.execute(lambda tx: tx.append(stream, BOOKED))
                    await store.wait_for("bookings", pool, written, timeout=60)
            await instance

    asyncio.run(main())
    tenants, backends = zip(*seen, strict=True)
    assert (tenants, backends[2] != backends[3]) == (("", "acme", "", ""), True)
