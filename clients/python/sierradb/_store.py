"""The store for blocking code."""

import inspect
import threading
from collections.abc import Callable, Iterator, Sequence
from typing import Concatenate, Self, overload

from redis import Redis
from redis.asyncio import Redis as AsyncRedis

from ._base_store import BaseStore
from ._concurrency.blocking import NEEDS_ASYNC_STORE, refuse_async, refuse_generator, run
from ._consumers.follower import Follower
from ._consumers.gaps import AllowExpired, GapPolicy
from ._consumers.member import Handler, Member, WorkOptions, require_handler
from ._consumers.worker import Worker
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
from ._transaction import Transaction


class Store(BaseStore):
    """An event store. Create one with `Store.connect`, and share it between all threads."""

    _is_async = False

    def __init__(self, redis: Redis, *, timeout: float = 30, tracing: bool = False, discovery: bool = True) -> None:
        """Copies the connection settings of a client, which the store neither uses nor changes."""
        if isinstance(redis, AsyncRedis):
            raise TypeError("Store cannot use a client of redis.asyncio: use AsyncStore")
        if isinstance(redis, str):
            raise TypeError("Store needs a client of redis-py: pass a URL to Store.connect")
        super().__init__(Router([Endpoint.of_client(redis)], discovers=discovery), timeout, tracing)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def close(self) -> None:
        """Stops all consumers, waits for their handlers, and closes the connections. Running calls finish."""
        run(self._pool.close())

    def append(self, stream: str, event: NewEvent, *more: NewEvent, expected: int | None = None) -> int:
        """Appends events atomically, and returns the last version.

        Raises:
            WrongVersionError: The stream is not at the version `expected`, which is -1 for an empty stream.
        """
        return run(writes.append(self._new_call(), stream, (event, *more), expected))

    def read(
        self, stream: str, *, after: int | None = None, last: int | None = None, allow_trimmed: bool = False
    ) -> list[Event]:
        """Returns the events of a stream, oldest first.

        Args:
            after: Returns only the events after this version.
            last: Returns at most this many of the newest events.
            allow_trimmed: Returns the remaining events instead of raising `TrimmedError`.

        Raises:
            TrimmedError: Requested events have expired.
        """
        (events,) = run(reads.read(self._new_call(), [Range.of(stream, after, last)], allow_trimmed))
        return events

    def read_many(self, *streams: str, allow_trimmed: bool = False) -> list[list[Event]]:
        """Reads several streams in one round trip. Only a decision sees all its streams at the same instant."""
        return run(reads.read(self._new_call(), [Range.of(stream) for stream in streams], allow_trimmed))

    def fold[T](
        self,
        stream: str,
        initial: Initial[T],
        evolve: Evolve[T],
        *,
        snapshots: Snapshots | None = None,
        allow_trimmed: bool = False,
        allow_erased: bool = False,
    ) -> T:
        """Returns the state after a stream's events, which are read page by page.

        Args:
            initial: Returns a new state for an empty stream. A number, a string or None needs no function.
            evolve: Returns the next state for a state and an event, and depends on nothing else.
            snapshots: Caches the state in the stream `<stream>~`. A failure to do so is only a warning.
                The result is then always the state as read back from JSON.
            allow_trimmed: Folds the remaining events instead of raising `TrimmedError`.
            allow_erased: Passes erased events, with the name `$erased`, instead of raising `ErasedEventError`.

        Raises:
            TrimmedError: The stream lacks events, or was trimmed or deleted during the fold.
            ErasedEventError: The stream has an erased event.
        """
        return run(Fold(stream, initial, evolve, snapshots, allow_trimmed, allow_erased).run(self._new_call()))

    def erase(self, stream: str) -> int:
        """Permanently erases a stream's contents, snapshots and receipts, and returns the number of events."""
        return run(writes.erase(self._new_call(), stream))

    def decide[**P, T](
        self, decision: Callable[Concatenate[Transaction, P], T], /, *args: P.args, **kwargs: P.kwargs
    ) -> T:
        """Runs a decision, stores its events exactly once, and returns its result.

        The decision runs again if a stream that it has read changes first, so it must have no other effects.
        If the decision raises an exception, nothing is stored.
        """
        return self.execute(lambda tx: decision(tx, *args, **kwargs)).result

    @overload
    def execute[T](self, decision: Callable[[Transaction], T], /, *, metadata: object = None) -> Outcome[T]: ...

    @overload
    def execute(
        self,
        decision: Callable[[Transaction], object],
        /,
        *,
        key: str | None,
        fingerprint: str | bytes | None,
        metadata: object = None,
    ) -> Outcome[Json]: ...

    def execute(
        self,
        decision: Callable[[Transaction], object],
        /,
        *,
        key: str | None = None,
        fingerprint: str | bytes | None = None,
        metadata: object = None,
    ) -> Outcome[Json]:
        """Runs a decision like `decide`, and also returns the versions that it has written.

        Args:
            key: The stream for this request's receipt, with the tag of the decision's streams. A repeated request
                gets the first outcome and stores nothing. The first request also gets the result in its JSON form.
            fingerprint: Required with a key: the content of the request, which a repetition must match.
            metadata: The metadata of each event that has none.

        Raises:
            KeyReusedError: The key belongs to a request with another fingerprint.
        """
        with Execution(self._new_call(), key, fingerprint, metadata) as execution:
            while True:
                if key is not None and (outcome := run(execution.earlier_outcome(key))):
                    return outcome
                try:
                    with execution.attempt as attempt:
                        result = decision(Transaction(attempt))
                except Exception as error:
                    if run(execution.restart_after(error)):
                        continue
                    raise
                refuse_async(result)
                if attempt.is_unused():  # otherwise the decision has run, and a generator is only its result
                    refuse_generator(result)
                if outcome := run(execution.commit(result)):
                    return outcome

    def follow(
        self,
        token: str = "",
        filter: Filter = ALL_EVENTS,
        *,
        name: str | None = None,
        start: Start = "start",
        allow_expired: AllowExpired = False,
        stop: threading.Event | None = None,
    ) -> Iterator[Page]:
        """Yields the pages after a token until `stop` is set. An idle store yields empty pages.

        With a `name`, the server reports the consumer's lag in its metrics and its console.
        An empty token begins at `start`: "start", "latest" or a time.
        `allow_expired` accepts the gaps up to the time that an `ExpiredError` names. True accepts all, also later ones.

        Raises:
            ExpiredError: Selected events that existed at the first poll or later were removed before their delivery.
        """
        gaps = GapPolicy("the consumer", allow_expired)
        follower = Follower(self._pool, filter, self._stop_condition(stop), gaps, name=name, start=start)
        while page := run(follower.poll(token)):
            token = page.token
            yield page

    def project(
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
        stop: threading.Event | None = None,
    ) -> None:
        """Applies each event exactly once to a SQL read model, until `stop` is set. Any number of instances can run.

        Args:
            name: Identifies the checkpoint in the table `sierradb_read_models`, and the lag in the server's metrics.
            db: A connection of sqlite3 or psycopg, a pool of psycopg, a function that opens a connection, or a
                sessionmaker or scoped session of SQLAlchemy, in which case the handlers receive a session.
            handler: Receives a connection inside the page's transaction, and an event of the application.
                A page can be rolled back and repeated, so the handler must have no other effects.
            filter: Must list the names of the events that the handler applies.
            tables: The tables that only this read model changes. Their common schema also holds the checkpoint.
            on_deletion: Like `handler`, for the tombstones `StreamErased` and `StreamTrimmed`. Part of the filter.
                With this handler, erased events and streams that were deleted before the first start are no gap.
            allow_expired: Accepts gaps, as for `follow`.
            until_caught_up: Returns once the read model has reached the end of the feed.

        Raises:
            ProjectionError: A handler has failed and its page is rolled back, or the tables and checkpoint disagree.
            MissedEventsError: The read model has already passed events that the filter adds.
            SupersededError: With `until_caught_up`, the checkpoint has a higher filter version. Otherwise the call
                then only waits for its stop.
            ExpiredError: Selected events were removed or erased before the read model applied them.
            DivergedError: A restore has removed events that the read model has passed.
        """
        options = ProjectOptions(handler, filter, tables, on_deletion, allow_expired, until_caught_up)
        run(Projection(self._pool, name, db, options, self._stop_condition(stop)).run())

    def wait_for[T](
        self, name: str, db: Db, outcome: Outcome[T], timeout: float = 5, *, tables: Sequence[str] | None = None
    ) -> None:
        """Waits until a read model shows a decision, whichever process runs `project`.

        If the decision has appended nothing, waits for the events that the decision has read.
        Pass `tables`, as for `project`, if the search path does not lead to the read model.

        Raises:
            DivergedError: A restore has removed events that the read model has passed.
            ReadModelTimeoutError: The read model has not passed the decision's events within `timeout` seconds.
        """
        run(ReadModelWait(self._pool, name, db, outcome, timeout, tables).run())

    def reset(
        self,
        name: str,
        db: Db,
        clear: Callable[[Db], object],
        *,
        tables: Sequence[str] | None = None,
        filter: Filter | None = None,
        allow_expired: AllowExpired = False,
    ) -> None:
        """Empties a read model and rewinds its checkpoint, in one transaction. Running instances then start again.

        Args:
            clear: Receives a connection inside the transaction, and deletes the read model's rows. Like a handler,
                the function cannot commit, and can run more than once.
            tables: As for `project`. The default is the tables that the checkpoint records.
            filter: Replaces the filter that the checkpoint records. With `tables`, a lost checkpoint is created.
            allow_expired: Accepts gaps, as for `follow`. `project` then needs the same value.

        Raises:
            ExpiredError: The read model cannot be rebuilt completely. Nothing has changed.
            SupersededError: The checkpoint has a higher version than `filter`. Nothing has changed.
            ProjectionError: The checkpoint does not exist, or `clear` has failed. Nothing has changed.
            RetryTimeoutError: The database was busy or unavailable for the store's timeout.
        """
        run(Reset(self._pool, name, db, ResetOptions(clear, tables, filter, allow_expired), self._timeout).run())

    def work(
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
        stop: threading.Event | None = None,
    ) -> None:
        """Handles a group's events at least once, until `stop` is set.

        Args:
            name: The member's name, which no other worker may use. The default is a unique name.
            handler: Required. An exception rejects the event, and the later events of its stream wait.
                See also `Delay` and `Park`.
            start: Where a new group starts: "start", "latest" or a time.
            max_deliveries: After how many failures a new group parks an event.
            timeout: The seconds for one event. A late handler's event is rejected once the handler returns.
                See `time_left`.
            concurrency: The number of threads that handle different streams. With 1, that is the calling thread.
            grace: The seconds for which running handlers can continue after a stop. See `time_left`.
            allow_expired: Accepts gaps, as for `follow`.

        Raises:
            ExpiredError: Selected events that existed at the group's start or later were removed before their delivery.
        """
        if inspect.iscoroutinefunction(handler):
            raise TypeError(NEEDS_ASYNC_STORE)
        options = WorkOptions(filter, start, max_deliveries, timeout, concurrency, grace, allow_expired)
        member = Member(self._pool, group, name, options, self._stop_condition(stop))
        run(Worker(self._pool, member, require_handler(handler)).run())
