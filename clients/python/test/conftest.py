import asyncio
import os
from contextlib import ExitStack, closing
from uuid import uuid4

import pytest
import redis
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
