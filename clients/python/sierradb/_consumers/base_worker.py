"""The life cycle of a worker, whether its handlers run in threads or in tasks."""

import math
from abc import ABC, abstractmethod
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar

from .._concurrency.deadline import STOP_POLL_SECONDS, Deadline
from .._events import Event
from .._routing.call import log
from .._routing.pool import Pool
from .._streams.snapshots import is_snapshot
from .member import Handler, Member

_CLEANUP_SECONDS = 2  # for the handlers that were interrupted

_handler_limits: ContextVar[tuple[Deadline, Member] | None] = ContextVar("sierradb_handler_limits", default=None)


def time_left() -> float | None:
    """Returns the seconds until the running handler's timeout or grace period ends, or None if neither applies.

    Python cannot interrupt a thread. A handler of `Store.work` therefore passes this value to its blocking calls, or
    calls this function between its steps.

    Raises:
        TimeoutError: No time is left.
    """
    limits = _handler_limits.get()
    if limits is None:
        return None
    timeout, member = limits
    seconds = min(timeout.remaining(), member.grace_left())
    if not seconds:
        raise TimeoutError("the handler has timed out")
    return None if seconds == math.inf else seconds


class BaseWorker(ABC):
    def __init__(self, pool: Pool, member: Member, handler: Handler) -> None:
        self._pool = pool
        self._member = member
        self._schedule = member.schedule
        self._handler = handler
        self._progress = pool.new_signal()  # set when a handler's slot becomes free
        self._fatal_error: BaseException | None = None

    async def run(self) -> None:
        async with self._pool.running_handlers(self._member.options.grace):
            await self._work()
        if self._fatal_error is not None:
            raise self._fatal_error

    @abstractmethod
    async def _work(self) -> None:
        """Serves until a stop, and then leaves the group."""

    @abstractmethod
    def _start(self, event: Event) -> None:
        """Starts the handler of an event that has begun."""

    async def _serve(self) -> None:
        while not self._member.is_stopped():
            self._progress.clear()
            if event := self._begin():
                self._start(event)
            elif not await self._member.poll_if_ready():
                await self._progress.wait(STOP_POLL_SECONDS)

    def _begin(self) -> Event | None:
        return None if self._member.is_stopped() else self._schedule.begin()

    def _skips(self, event: Event) -> bool:
        """Acknowledges a snapshot without its handler."""
        if is_skipped := is_snapshot(event):
            self._schedule.finish(event)
        return is_skipped

    def _span(self, event: Event) -> AbstractContextManager[None]:
        return self._pool.tracing.event_span(self._member.group, event)

    @contextmanager
    def _time_limit(self) -> Iterator[None]:
        token = _handler_limits.set((Deadline(self._member.options.timeout or math.inf), self._member))
        try:
            yield
        finally:
            _handler_limits.reset(token)

    def _reject(self, event: Event, error: BaseException) -> None:
        """Counts an error against its event, unless the worker or the user has interrupted the handler."""
        if self._member.grace_left() and not isinstance(error, KeyboardInterrupt):
            self._schedule.finish(event, error)

    def _fail(self, error: BaseException) -> None:
        self._fatal_error = error
        self._member.stop()

    async def _wait_for_grace(self) -> None:
        await self._wait_for_handlers(Deadline(math.inf, lambda: not self._member.grace_left()))

    async def _wait_for_cleanup(self) -> None:
        await self._wait_for_handlers(Deadline(_CLEANUP_SECONDS))
        if self._schedule.is_running():
            log.warning("handlers are still running after the grace period, so their events will be delivered again")

    async def _wait_for_handlers(self, deadline: Deadline) -> None:
        while self._schedule.is_running() and deadline.remaining():
            await self._progress.wait(STOP_POLL_SECONDS)
            self._progress.clear()
