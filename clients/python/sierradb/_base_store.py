"""What `Store` and `AsyncStore` have in common."""

import asyncio
import threading
from collections.abc import Callable
from typing import ClassVar

from ._concurrency.deadline import Deadline, require_seconds
from ._routing.call import Call
from ._routing.endpoint import Endpoint
from ._routing.pool import AsyncPool, BlockingPool, Pool
from ._routing.router import Router
from ._tracing import tracing_for


class BaseStore:
    _is_async: ClassVar[bool]

    def __init__(self, router: Router, timeout: float, tracing: bool) -> None:
        self._pool = self._new_pool(router)
        self._pool.tracing = tracing_for(tracing)
        self._timeout = require_seconds("timeout", timeout)

    @classmethod
    def connect[S: BaseStore](
        cls: type[S],
        url: str,
        /,
        *more_urls: str,
        timeout: float = 30,
        tracing: bool = False,
        discovery: bool = True,
        **options: object,
    ) -> S:
        """Returns a store that connects on demand, routes to leaders, and changes nodes after an error or silence.

        Args:
            url: `redis://user:password@host:port`, or `rediss://...` for TLS.
            more_urls: Other nodes of the same cluster.
            timeout: The seconds for which a read, write or decision retries.
            tracing: Stores the current trace of OpenTelemetry in the metadata of new events, and runs each handler
                in a span that links to the trace of its event.
            discovery: Also uses the nodes of the cluster that the URLs do not list.
            options: Connection options of redis-py, such as `password`, `ssl_ca_certs` or `max_connections`.
        """
        endpoints = [Endpoint.of_url(each, options, is_async=cls._is_async) for each in (url, *more_urls)]
        store = cls.__new__(cls)
        BaseStore.__init__(store, Router(endpoints, discovers=discovery), timeout, tracing)
        return store

    def _new_pool(self, router: Router) -> Pool:
        return AsyncPool(router) if self._is_async else BlockingPool(router)

    def _new_call(self) -> Call:
        self._pool.require_open()
        return Call(self._pool, Deadline(self._timeout))

    def _stop_condition(self, stop: threading.Event | asyncio.Event | None) -> Callable[[], bool]:
        self._pool.require_open(for_consumer=True)
        if stop is not None and not hasattr(stop, "is_set"):
            raise TypeError(f"stop must be an Event of threading or asyncio, not {type(stop).__name__}")
        return lambda: self._pool.is_closed or (stop is not None and stop.is_set())
