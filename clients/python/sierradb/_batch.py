"""The progress of a worker through one page."""

import math
import threading
from collections.abc import Callable, Sequence
from datetime import timedelta
from time import monotonic
from typing import TypeAlias

from ._call import log
from ._events import Event
from ._feed import Delay, Park
from ._protocol import Argument, Command, to_millis

_PAGE_SECONDS = 5  # no event begins later, so that the group can rebalance and store its checkpoints
_MAX_DELAY = timedelta(days=1)
_MAX_REASON_LENGTH = 256

_Stream: TypeAlias = tuple[int, str]  # with explicit partition keys, an id can exist in several partitions


class Batch:
    """Hands out the events of a page in order, one at a time for each stream. Thread-safe."""

    def __init__(
        self, events: Sequence[Event], token: str, timeout: float | None, clock: Callable[[], float] = monotonic
    ) -> None:
        self.size = len(events)
        self._token = token
        self._timeout = math.inf if timeout is None else timeout
        self._clock = clock
        self._closes_at = clock() + _PAGE_SECONDS
        self._lock = threading.Lock()
        self._unfinished = {(event.partition, event.sequence): event for event in events}
        self._running: dict[_Stream, float] = {}  # when each handler times out
        self._rejections: dict[_Stream, Command] = {}

    def begin(self) -> Event | None:
        """Returns the first event that can be handled now. An event is released unless `finish` follows."""
        with self._lock:
            now = self._clock()
            if now >= self._closes_at:
                return None
            for event in self._unfinished.values():
                stream = _stream_of(event)
                if stream not in self._running and stream not in self._rejections:
                    self._running[stream] = now + self._timeout
                    return event
            return None

    def finish(self, event: Event, error: BaseException | None = None) -> None:
        """Records that the handler has returned, or has raised `error`."""
        stream = _stream_of(event)
        if self._clock() >= self._running[stream]:
            timeout = TimeoutError(f"the handler has exceeded its timeout of {self._timeout:g} seconds")
            timeout.__cause__ = error
            error = timeout
        rejection = None if error is None else _rejection_for(event, error)
        with self._lock:
            if rejection:
                self._rejections[stream] = rejection
            del self._unfinished[event.partition, event.sequence]
            del self._running[stream]

    def abandon(self) -> None:
        """Lets no further event begin."""
        self._closes_at = -math.inf

    def needs_extension(self) -> bool:
        """Returns whether handlers are running, and none has timed out."""
        with self._lock:
            return bool(self._running) and self._clock() < min(self._running.values())

    def settlement(self, *, can_release: bool) -> list[Argument]:
        """Returns the arguments of the poll that acknowledges, rejects and releases the events."""
        release: Command = ("", "RELEASE") if can_release else ("the worker has not begun the event", "DELAY", 1)
        with self._lock:
            rejections = dict(self._rejections)
            for event in self._unfinished.values():
                rejections.setdefault(_stream_of(event), ("REJECT", event.partition, event.sequence, *release))
        arguments: list[Argument] = ["ACK", self._token]
        for rejection in rejections.values():
            arguments += rejection
        return arguments


def _stream_of(event: Event) -> _Stream:
    return event.partition, event.stream


def _rejection_for(event: Event, error: BaseException) -> Command:
    if isinstance(error, Delay):
        return _reject(event, str(error), "DELAY", max(1, to_millis(min(error.after, _MAX_DELAY))))
    if isinstance(error, Park):
        return _reject(event, str(error), "PARK")
    log.error("rejecting version %d of %r", event.version, event.stream, exc_info=error)
    return _reject(event, repr(error))


def _reject(event: Event, reason: str, *option: Argument) -> Command:
    return "REJECT", event.partition, event.sequence, reason[:_MAX_REASON_LENGTH].encode(errors="replace"), *option
