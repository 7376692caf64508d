"""The progress of a worker through its pages."""

import math
import threading
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from time import monotonic
from typing import NamedTuple
from uuid import UUID

from .._events import Event
from .._feed import MAX_DELAY, Delay, Park
from .._protocol import Argument, Command, to_millis
from .._routing.call import log

_PAGE_SECONDS = 5  # no event begins later, so that the group can rebalance and store its checkpoints
_SLOW_HANDLER_SECONDS = 0.25  # a page waits this long for a handler, because a release costs the server a write
_OUTCOME_PAGES = 200  # how long an outcome is kept, because a skipped or trimmed event never returns
_MAX_HOLDS = 1000
_MAX_REASON_LENGTH = 256

type _Stream = tuple[int, str]  # with explicit partition keys, an id can exist in several partitions


@dataclass(slots=True)
class _Run:
    event: Event
    began_at: float
    is_held: bool = False


class _Outcome(NamedTuple):
    event_id: UUID
    rejection: Command | None
    last_page: int


class Schedule:
    """Hands out the events of the current page in order, one at a time for each stream. Thread-safe.

    A page can be settled while slow handlers run. Their events are then released, and each poll holds their streams.
    When such a handler returns, the hold ends, the server delivers the event again, and the remembered outcome applies.
    """

    def __init__(self, concurrency: int, timeout: float | None, clock: Callable[[], float] = monotonic) -> None:
        self._concurrency = concurrency
        self._timeout = math.inf if timeout is None else timeout
        self._clock = clock
        self._lock = threading.Lock()
        self._running: dict[_Stream, _Run] = {}
        self._outcomes: dict[_Stream, _Outcome] = {}
        self._page = 0
        self._declined: set[_Stream] = set()
        self.load([], "")

    def load(self, events: Sequence[Event], token: str) -> None:
        """Replaces the settled page."""
        with self._lock:
            self._page += 1
            self._token = token
            self._closes_at = self._clock() + _PAGE_SECONDS
            self._unfinished = {(event.partition, event.sequence): event for event in events}
            self._rejections: dict[_Stream, Command] = {}
            self._is_sealed = False
            self._apply_outcomes()
            self._outcomes = {stream: each for stream, each in self._outcomes.items() if self._page < each.last_page}

    def begin(self) -> Event | None:
        """Returns the first event that can be handled now. `finish` or `release` must follow."""
        with self._lock:
            event = self._next_event() if len(self._running) < self._concurrency else None
            if event:
                stream = _stream_of(event)
                self._running[stream] = _Run(event, self._clock())
                self._outcomes.pop(stream, None)  # after an earlier event, the handled event must also run again
            return event

    def finish(self, event: Event, error: BaseException | None = None) -> None:
        """Records that the handler has returned, or has raised `error`."""
        stream = _stream_of(event)
        if self._clock() >= self._running[stream].began_at + self._timeout:
            timeout = TimeoutError(f"the handler has exceeded its timeout of {self._timeout:g} seconds")
            timeout.__cause__ = error
            error = timeout
        rejection = None if error is None else _rejection_for(event, error)
        with self._lock:
            if self._running.pop(stream).is_held:
                self._outcomes[stream] = _Outcome(event.id, rejection, self._page + _OUTCOME_PAGES)
            else:
                self._complete(event, rejection)
            self._apply_outcomes()

    def release(self, event: Event) -> None:
        """Ends an event's run without an outcome. Does nothing after `finish`."""
        stream = _stream_of(event)
        with self._lock:
            if stream in self._running and self._running[stream].event is event:
                del self._running[stream]

    def abandon(self) -> None:
        """Lets no further event of the page begin."""
        self._closes_at = -math.inf

    def is_running(self) -> bool:
        return bool(self._running)

    def has_outcomes(self) -> bool:
        """Returns whether handled events must be delivered again before they can be settled."""
        return bool(self._outcomes)

    def try_seal(self) -> bool:
        """Fixes the settlement if a slot is free, no event can begin, and all running handlers are slow."""
        with self._lock:
            limit = min(self._concurrency - 1, _MAX_HOLDS)
            if len(self._running) > limit or self._next_event():
                return False
            slow_since = self._clock() - _SLOW_HANDLER_SECONDS
            if any(run.began_at > slow_since for run in self._running.values()):
                return False
            self._seal()
            return True

    def decline_rest(self) -> None:
        """Seals the page of a stopping worker, and holds the released streams, so that they fill no further page."""
        with self._lock:
            self._declined.update(map(_stream_of, self._unfinished.values()))
            self._declined.difference_update(self._outcomes)
            self._seal()

    def holds(self) -> list[Argument]:
        with self._lock:
            streams = [*self._running, *self._declined.difference(self._running)]
        return [word for stream in streams[:_MAX_HOLDS] for word in ("HOLD", *stream)]

    def settlement(self) -> list[Argument]:
        """Returns the arguments of the poll that acknowledges, rejects and releases the events."""
        with self._lock:
            rejections = dict(self._rejections)
            for event in self._unfinished.values():
                rejections.setdefault(_stream_of(event), ("REJECT", event.partition, event.sequence, "", "RELEASE"))
        arguments: list[Argument] = ["ACK", self._token]
        for rejection in rejections.values():
            arguments += rejection
        return arguments

    def _next_event(self) -> Event | None:
        if self._is_sealed or self._clock() >= self._closes_at:
            return None
        for event in self._unfinished.values():
            stream = _stream_of(event)
            if stream not in self._running and stream not in self._rejections:
                return event
        return None

    def _seal(self) -> None:
        self._is_sealed = True
        for run in self._running.values():
            run.is_held = True

    def _complete(self, event: Event, rejection: Command | None) -> None:
        del self._unfinished[event.partition, event.sequence]
        if rejection:
            self._rejections[_stream_of(event)] = rejection

    def _apply_outcomes(self) -> None:
        """Completes each handled event that is next in its stream."""
        if self._is_sealed or not self._outcomes:
            return
        first_events = {_stream_of(event): event for event in reversed(self._unfinished.values())}
        for stream, outcome in list(self._outcomes.items()):
            event = first_events.get(stream)
            if event and event.id == outcome.event_id:
                del self._outcomes[stream]
                self._complete(event, outcome.rejection)


def _stream_of(event: Event) -> _Stream:
    return event.partition, event.stream


def _rejection_for(event: Event, error: BaseException) -> Command:
    if isinstance(error, Delay):
        return _reject(event, str(error), "DELAY", max(1, to_millis(min(error.after, MAX_DELAY))))
    if isinstance(error, Park):
        return _reject(event, str(error), "PARK")
    log.error("rejecting version %d of %r", event.version, event.stream, exc_info=error)
    return _reject(event, repr(error))


def _reject(event: Event, reason: str, *option: Argument) -> Command:
    return "REJECT", event.partition, event.sequence, reason[:_MAX_REASON_LENGTH].encode(errors="replace"), *option
