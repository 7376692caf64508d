"""The interface through which a decision reads and writes."""

from datetime import timedelta

from ._attempt import Attempt
from ._blocking import run
from ._errors import SierraError
from ._events import Event, NewEvent
from ._reads import Range


class _BaseTransaction:
    def __init__(self, attempt: Attempt) -> None:
        self._attempt = attempt

    def append(self, stream: str, *events: NewEvent) -> None:
        """Appends events when the decision returns."""
        self._require_open()
        self._attempt.append(stream, events)

    def set_deadline(self, stream: str, after: timedelta, event: NewEvent) -> None:
        """Makes the server append an event later, unless the stream gets another event first."""
        self._require_open()
        self._attempt.set_deadline(stream, after, event)

    def _require_open(self) -> None:
        if self._attempt.is_finished:
            raise SierraError("FINISHED the transaction has ended: write before the decision returns")


class Transaction(_BaseTransaction):
    """One attempt of a decision. All its streams need a common tag, such as `{show-1}`."""

    def read(
        self, stream: str, *, after: int | None = None, last: int | None = None, allow_trimmed: bool = False
    ) -> list[Event]:
        """Returns the stored events, without this attempt's appends. The decision runs again if the stream changes.

        Args:
            after: Returns only the events after this version, such as the version of a snapshot.
            last: Returns at most this many of the newest events, oldest first.
            allow_trimmed: Returns the remaining events instead of raising `TrimmedError`.

        Raises:
            TrimmedError: Requested events are missing, or a deletion or restore has removed the version `after`.
        """
        (events,) = run(self._attempt.read([Range.of(stream, after, last)], allow_trimmed))
        return events

    def read_many(self, *streams: str, allow_trimmed: bool = False) -> list[list[Event]]:
        """Reads several streams in one round trip, and returns the events of each."""
        return run(self._attempt.read([Range.of(stream) for stream in streams], allow_trimmed))


class AsyncTransaction(_BaseTransaction):
    """The `Transaction` of an `AsyncStore`. Only reads are awaited."""

    async def read(
        self, stream: str, *, after: int | None = None, last: int | None = None, allow_trimmed: bool = False
    ) -> list[Event]:
        """Returns the stored events. See `Transaction.read`."""
        (events,) = await self._attempt.read([Range.of(stream, after, last)], allow_trimmed)
        return events

    async def read_many(self, *streams: str, allow_trimmed: bool = False) -> list[list[Event]]:
        """Reads several streams in one round trip, and returns the events of each."""
        return await self._attempt.read([Range.of(stream) for stream in streams], allow_trimmed)
