"""The interface through which a decision reads and writes."""

import asyncio
import inspect
from collections.abc import Callable, Coroutine
from datetime import datetime, timedelta
from typing import Any

from ._attempt import Attempt
from ._concurrency.blocking import resolve, run
from ._errors import SierraError
from ._events import Event, NewEvent
from ._streams.fold import Evolve, Fold
from ._streams.initial_state import Initial
from ._streams.reads import Range
from ._streams.snapshots import Snapshots

_NOT_AWAITED = "the decision has not awaited a read: declare it with async def, and write await tx.read(...)"


class _BaseTransaction:
    def __init__(self, attempt: Attempt) -> None:
        self._attempt = attempt

    def append(self, stream: str, *events: NewEvent) -> None:
        """Appends events when the decision returns."""
        self._require_open()
        self._attempt.append(stream, events)

    def set_deadline(self, stream: str, after: timedelta | datetime, event: NewEvent) -> None:
        """Makes the server append an event after a duration or at a time, unless the stream changes first."""
        self._require_open()
        self._attempt.set_deadline(stream, after, event)

    def cancel_deadline(self, stream: str) -> None:
        """Cancels the stream's deadline, if it has one, without appending an event."""
        self._require_open()
        self._attempt.cancel_deadline(stream)

    def _require_open(self) -> None:
        if self._attempt.is_finished:
            raise SierraError("FINISHED the transaction has ended: write before the decision returns")


class Transaction(_BaseTransaction):
    """One attempt of a decision. All its streams need a common tag, such as `{show-1}`."""

    def read(
        self,
        stream: str,
        *,
        after: int | None = None,
        last: int | None = None,
        allow_trimmed: bool = False,
        allow_erased: bool = False,
    ) -> list[Event]:
        """Returns the stored events, without this attempt's appends. The decision runs again if the stream changes.

        Args:
            after: Returns only the events after this version, such as the version of a snapshot.
            last: Returns at most this many of the newest events, oldest first.
            allow_trimmed: Returns the remaining events instead of raising `TrimmedError`.
            allow_erased: Returns erased events, with the name `$erased`, instead of raising `ErasedEventError`.

        Raises:
            TrimmedError: Requested events are missing, or a deletion or restore has removed the version `after`.
            ErasedEventError: A requested event is erased.
        """
        (events,) = run(self._attempt.read([Range.of(stream, after, last)], allow_trimmed, allow_erased))
        return events

    def read_many(self, *streams: str, allow_trimmed: bool = False, allow_erased: bool = False) -> list[list[Event]]:
        """Reads several streams in one round trip, and returns the events of each."""
        return run(self._attempt.read([Range.of(stream) for stream in streams], allow_trimmed, allow_erased))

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
        """Returns the state like `Store.fold`. The decision runs again if the stream changes."""
        return run(self._attempt.fold(Fold(stream, initial, evolve, snapshots, allow_trimmed, allow_erased)))


class AsyncTransaction(_BaseTransaction):
    """The `Transaction` of an `AsyncStore`. Only reads and folds are awaited."""

    def __init__(self, attempt: Attempt) -> None:
        super().__init__(attempt)
        self._reads: list[Coroutine[Any, Any, object]] = []
        self._has_failed_read = False

    def read(
        self,
        stream: str,
        *,
        after: int | None = None,
        last: int | None = None,
        allow_trimmed: bool = False,
        allow_erased: bool = False,
    ) -> Coroutine[Any, Any, list[Event]]:
        """Returns the stored events. See `Transaction.read`."""
        return self._track(self._read_one(Range.of(stream, after, last), allow_trimmed, allow_erased))

    def read_many(
        self, *streams: str, allow_trimmed: bool = False, allow_erased: bool = False
    ) -> Coroutine[Any, Any, list[list[Event]]]:
        """Reads several streams in one round trip, and returns the events of each."""
        return self._track(self._read([Range.of(stream) for stream in streams], allow_trimmed, allow_erased))

    def fold[T](
        self,
        stream: str,
        initial: Initial[T],
        evolve: Evolve[T],
        *,
        snapshots: Snapshots | None = None,
        allow_trimmed: bool = False,
        allow_erased: bool = False,
    ) -> Coroutine[Any, Any, T]:
        """Returns the state after the stored events. See `Transaction.fold`."""
        return self._track(self._fold(Fold(stream, initial, evolve, snapshots, allow_trimmed, allow_erased)))

    def _track[T](self, read: Coroutine[Any, Any, T]) -> Coroutine[Any, Any, T]:
        self._reads.append(read)
        return read

    async def _read_one(self, wanted: Range, allow_trimmed: bool, allow_erased: bool) -> list[Event]:
        (events,) = await self._read([wanted], allow_trimmed, allow_erased)
        return events

    async def _read(self, ranges: list[Range], allow_trimmed: bool, allow_erased: bool) -> list[list[Event]]:
        try:
            return await self._attempt.read(ranges, allow_trimmed, allow_erased)
        except BaseException:
            self._has_failed_read = True
            raise

    async def _fold[T](self, fold: Fold[T]) -> T:
        try:
            return await self._attempt.fold(fold)
        except BaseException:
            self._has_failed_read = True
            raise

    async def _require_awaited_reads(self, *, allow_running: bool) -> None:
        """After a failure, awaited reads may still run, because `asyncio.gather` does not wait for the others."""
        if all(inspect.getcoroutinestate(read) == inspect.CORO_CLOSED for read in self._reads):
            return
        await asyncio.sleep(0)  # lets a read end that the decision has canceled
        is_forgotten = False
        for read in self._reads:
            state = inspect.getcoroutinestate(read)
            if state == inspect.CORO_CREATED:
                read.close()
                is_forgotten = True
            elif state == inspect.CORO_SUSPENDED and not allow_running:
                is_forgotten = True
        if is_forgotten:
            raise TypeError(_NOT_AWAITED)


async def run_async_decision(decision: Callable[[AsyncTransaction], object], attempt: Attempt) -> object:
    """Replaces the decision's result or refusal with a TypeError if either may rest on a read that was not awaited."""
    tx = AsyncTransaction(attempt)
    try:
        result = await resolve(decision(tx))
    except Exception as error:
        if not isinstance(error, SierraError):
            await tx._require_awaited_reads(allow_running=True)
        raise
    await tx._require_awaited_reads(allow_running=tx._has_failed_read)
    return result
