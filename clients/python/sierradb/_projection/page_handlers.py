"""Calls the application's handlers for the events of a page."""

from collections.abc import Callable, Collection, Iterable

from .._concurrency.blocking import refuse_generator
from .._event_kinds import TOMBSTONES, is_application_event, is_deletion
from .._events import Event
from .._routing.pool import Pool
from .handlers import failure_of, require_function
from .sql.session import Db
from .watch import Progress

type ProjectionHandler = Callable[[Db, Event], object]


class Stopped(Exception):
    """Rolls a page back."""


class PageHandlers:
    def __init__(
        self,
        pool: Pool,
        name: str,
        names: Collection[str],
        handler: ProjectionHandler,
        on_deletion: ProjectionHandler | None,
    ) -> None:
        for function in (handler, on_deletion or handler):
            expectation = "a handler must be a function of a connection and an event"
            require_function(function, expectation, is_async=pool.is_async)
        self._pool = pool
        self._name = name
        self._names = names
        self._handler = handler
        self._on_deletion = on_deletion

    def select(self, events: Iterable[Event]) -> list[Event]:
        """Returns the events that have a handler."""
        names, on_deletion = self._names, self._on_deletion
        return [
            event
            for event in events
            if (event.name in names and is_application_event(event)) or (on_deletion and is_deletion(event))
        ]

    async def call(self, progress: Progress, selected: Iterable[Event], is_stopped: Callable[[], bool]) -> None:
        session, tracing = progress.dialect.session, self._pool.tracing
        connection, handler, on_deletion = session.handler_argument(), self._handler, self._on_deletion
        plain_type: type = type(None)  # inspecting every result would cost as much as an insert into SQLite
        for event in selected:
            if is_stopped():
                raise Stopped
            function = on_deletion if on_deletion and event.stream == TOMBSTONES else handler
            progress.calls += 1
            try:
                with tracing.caused_by(event):
                    result = function(connection, event)
                    if type(result) is not plain_type:
                        result = await self._pool.result_of(result)
                        refuse_generator(result)
                        plain_type = type(result)
                    await session.finish_call()
            except Exception as error:
                step = f"apply {event.name}, version {event.version} of {event.stream!r}"
                raise failure_of(self._name, step, error, event) from error
