"""The store for asyncio."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from typing import Concatenate, Self, overload

from redis.asyncio import Redis

from ._base_store import BaseStore
from ._concurrency.blocking import refuse_generator
from ._consumers.async_worker import AsyncWorker
from ._consumers.follower import Follower
from ._consumers.gaps import AllowExpired, GapPolicy
from ._consumers.member import Handler, Member, WorkOptions, require_handler
from ._decision import Execution, Outcome
from ._events import Event, NewEvent
from ._feed import ALL_EVENTS, Filter, Page, Start
from ._json import Json
from ._projection.page_handlers import ProjectionHandler
from ._projection.projection import Projection, ProjectOptions
from ._projection.reset import Reset, ResetOptions
from ._projection.sql.session import Db
from ._projection.wait import ReadModelWait
from ._routing.endpoint import Endpoint
from ._routing.router import Router
from ._streams import reads, writes
from ._streams.fold import Evolve, Fold
from ._streams.initial_state import Initial
from ._streams.reads import Range
from ._streams.snapshots import Snapshots
from ._transaction import AsyncTransaction, run_async_decision


class AsyncStore(BaseStore):
    """`Store` for asyncio. Create one with `AsyncStore.connect`, and share it between the tasks of one event loop.

    A canceled write may already be stored.
    """

    _is_async = True

    def __init__(self, redis: Redis, *, timeout: float = 30, tracing: bool = False, discovery: bool = True) -> None:
        """Copies the connection settings of a client, which the store neither uses nor changes."""
        if not isinstance(redis, Redis):
            raise TypeError(
                "AsyncStore needs a client of redis.asyncio: use Store, or pass a URL to AsyncStore.connect"
            )
        super().__init__(Router([Endpoint.of_client(redis)], discovers=discovery), timeout, tracing)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Stops all consumers, waits for their handlers, and closes the connections. Running calls finish."""
        await self._pool.close()

    async def append(self, stream: str, event: NewEvent, *more: NewEvent, expected: int | None = None) -> int:
        """Appends events atomically, and returns the last version. See `Store.append`."""
        return await writes.append(self._new_call(), stream, (event, *more), expected)

    async def read(
        self, stream: str, *, after: int | None = None, last: int | None = None, allow_trimmed: bool = False
    ) -> list[Event]:
        """Returns the events of a stream, oldest first. See `Store.read`."""
        (events,) = await reads.read(self._new_call(), [Range.of(stream, after, last)], allow_trimmed)
        return events

    async def read_many(self, *streams: str, allow_trimmed: bool = False) -> list[list[Event]]:
        """Reads several streams in one round trip. Only a decision sees all its streams at the same instant."""
        return await reads.read(self._new_call(), [Range.of(stream) for stream in streams], allow_trimmed)

    async def fold[T](
        self,
        stream: str,
        initial: Initial[T],
        evolve: Evolve[T],
        *,
        snapshots: Snapshots | None = None,
        allow_trimmed: bool = False,
        allow_erased: bool = False,
    ) -> T:
        """Returns the state after a stream's events, which are read page by page. See `Store.fold`."""
        return await Fold(stream, initial, evolve, snapshots, allow_trimmed, allow_erased).run(self._new_call())

    async def erase(self, stream: str) -> int:
        """Permanently erases a stream's contents, snapshots and receipts, and returns the number of events."""
        return await writes.erase(self._new_call(), stream)

    async def decide[**P, T](
        self, decision: Callable[Concatenate[AsyncTransaction, P], Awaitable[T]], /, *args: P.args, **kwargs: P.kwargs
    ) -> T:
        """Runs a decision, stores its events exactly once, and returns its result. See `Store.decide`."""
        outcome = await self.execute(lambda tx: decision(tx, *args, **kwargs))
        return outcome.result

    @overload
    async def execute[T](
        self, decision: Callable[[AsyncTransaction], Awaitable[T]], /, *, metadata: object = None
    ) -> Outcome[T]: ...

    @overload
    async def execute(
        self,
        decision: Callable[[AsyncTransaction], Awaitable[object]],
        /,
        *,
        key: str | None,
        fingerprint: str | bytes | None,
        metadata: object = None,
    ) -> Outcome[Json]: ...

    async def execute(
        self,
        decision: Callable[[AsyncTransaction], object],
        /,
        *,
        key: str | None = None,
        fingerprint: str | bytes | None = None,
        metadata: object = None,
    ) -> Outcome[Json]:
        """Runs a decision, optionally once for a request key, and returns its outcome. See `Store.execute`."""
        with Execution(self._new_call(), key, fingerprint, metadata) as execution:
            while True:
                if key is not None and (outcome := await execution.earlier_outcome(key)):
                    return outcome
                try:
                    with execution.attempt as attempt:
                        result = await run_async_decision(decision, attempt)
                except Exception as error:
                    if await execution.restart_after(error):
                        continue
                    raise
                refuse_generator(result)
                if outcome := await execution.commit(result):
                    return outcome

    async def follow(
        self,
        token: str = "",
        filter: Filter = ALL_EVENTS,
        *,
        name: str | None = None,
        start: Start = "start",
        allow_expired: AllowExpired = False,
        stop: asyncio.Event | None = None,
    ) -> AsyncIterator[Page]:
        """Yields the pages after a token until `stop` is set. See `Store.follow`."""
        gaps = GapPolicy("the consumer", allow_expired)
        follower = Follower(self._pool, filter, self._stop_condition(stop), gaps, name=name, start=start)
        while page := await follower.poll(token):
            token = page.token
            yield page

    async def project(
        self,
        name: str,
        db: Db,
        handler: ProjectionHandler,
        filter: Filter,
        *,
        tables: Sequence[str],
        on_deletion: ProjectionHandler | None = None,
        allow_expired: AllowExpired = False,
        until_caught_up: bool = False,
        stop: asyncio.Event | None = None,
    ) -> None:
        """Applies each event exactly once to a SQL read model, until `stop` is set. See `Store.project`.

        psycopg and a sessionmaker must be async. The statements of sqlite3 run on the event loop.
        """
        options = ProjectOptions(handler, filter, tables, on_deletion, allow_expired, until_caught_up)
        await Projection(self._pool, name, db, options, self._stop_condition(stop)).run()

    async def wait_for[T](
        self, name: str, db: Db, outcome: Outcome[T], timeout: float = 5, *, tables: Sequence[str] | None = None
    ) -> None:
        """Waits until a read model shows a decision. See `Store.wait_for`."""
        await ReadModelWait(self._pool, name, db, outcome, timeout, tables).run()

    async def reset(
        self,
        name: str,
        db: Db,
        clear: Callable[[Db], object],
        *,
        tables: Sequence[str] | None = None,
        filter: Filter | None = None,
        allow_expired: AllowExpired = False,
    ) -> None:
        """Empties a read model and rewinds its checkpoint, in one transaction. See `Store.reset`."""
        await Reset(self._pool, name, db, ResetOptions(clear, tables, filter, allow_expired), self._timeout).run()

    async def work(
        self,
        group: str,
        name: str | None = None,
        handler: Handler | None = None,
        filter: Filter = ALL_EVENTS,
        *,
        start: Start = "start",
        max_deliveries: int | None = None,
        timeout: float | None = None,
        concurrency: int = 1,
        grace: float = 10,
        allow_expired: AllowExpired = False,
        stop: asyncio.Event | None = None,
    ) -> None:
        """Handles a group's events at least once, in up to `concurrency` tasks. See `Store.work`.

        `timeout` cancels a handler. Setting `stop` cancels the running handlers after `grace` seconds, and canceling
        the worker does so immediately. In both cases, the worker releases their events and leaves its group.
        """
        options = WorkOptions(filter, start, max_deliveries, timeout, concurrency, grace, allow_expired)
        member = Member(self._pool, group, name, options, self._stop_condition(stop))
        await AsyncWorker(self._pool, member, require_handler(handler)).run()
