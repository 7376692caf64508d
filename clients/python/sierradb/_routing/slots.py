"""Limits the concurrent requests of a store."""

import threading
from collections import deque
from collections.abc import Callable, Sequence
from time import monotonic

from .._concurrency.deadline import Deadline
from .._concurrency.signal import Signal, SignalFactory

_STALL_SECONDS = 0.2
_EXTRA_SLOTS = 500  # for the stalled partitions; few enough for a limit of 1,024 open files
_WAITERS_PER_INTERVAL = 250  # a longer queue checks for stalls less often

type Partitions = frozenset[int]


class Ticket:
    """One attempt of a request."""

    __slots__ = ("granted", "partitions", "streams")

    def __init__(self, streams: Sequence[str]) -> None:
        self.streams = streams
        self.partitions: Partitions | None = None
        self.granted: Signal | None = None


class Slots:
    """A semaphore in which a partition without a leader delays no other. Each partition is first in, first out.

    A node holds the requests for such a partition for seconds. So a partition is *stalled* from a slow request until a
    quick one, and the stalled partitions share a second set of slots. Each of them may also have one request beyond
    those, which notices its recovery, until they hold all extra slots.
    """

    def __init__(
        self,
        count: int,
        partitions_of: Callable[[Sequence[str]], Partitions | None],
        new_signal: SignalFactory,
        clock: Callable[[], float] = monotonic,
    ) -> None:
        """`partitions_of` returns None unless the store is known to be a cluster."""
        self._count = count
        self._extra = max(count, _EXTRA_SLOTS)
        self._partitions_of = partitions_of
        self._new_signal = new_signal
        self._clock = clock
        self._lock = threading.RLock()  # a signal handler can use the store
        self._running: dict[Ticket, float] = {}  # with their start times, oldest first
        self._waiting: deque[Ticket] = deque()
        self._stalled: dict[Partitions | None, deque[Ticket]] = {}  # with the tickets that have left `_waiting`

    async def take(self, ticket: Ticket, deadline: Deadline) -> bool:
        """Returns False after the deadline. In every case, the caller must give the ticket back."""
        with self._lock:
            if len(self._running) < self._count and not self._waiting and not self._stalled:
                self._running[ticket] = self._clock()
                return True
            granted = ticket.granted = self._new_signal()
            self._waiting.append(ticket)
            self._dispatch()
        seconds = _STALL_SECONDS
        while not await granted.wait(min(seconds, deadline.remaining())):
            if not deadline.remaining():
                return False
            with self._lock:
                self._dispatch()  # the running requests may have stalled by now
                waiters = len(self._waiting) + sum(map(len, self._stalled.values()))
            seconds = _STALL_SECONDS * (1 + waiters // _WAITERS_PER_INTERVAL)
        return True

    def give_back(self, ticket: Ticket) -> None:
        with self._lock:
            began_at = self._running.pop(ticket, None)
            if began_at is None:
                for queue in (self._waiting, self._stalled.get(ticket.partitions)):
                    if queue and ticket in queue:
                        queue.remove(ticket)
            elif self._stalled and (partitions := self._locate(ticket)) is not None:
                # The combinations of partitions are too many to remember.
                if self._clock() - began_at < _STALL_SECONDS or len(partitions) > 1:
                    self._waiting.extendleft(reversed(self._stalled.pop(partitions, deque())))
            if self._waiting or self._stalled:
                self._dispatch()

    def _dispatch(self) -> None:
        self._find_stalls()
        running, waiting, stalled = self._running, self._waiting, self._stalled
        held = [partitions for partitions in map(self._locate, running) if partitions in stalled] if stalled else []
        while waiting:
            if stalled and (queue := stalled.get(self._locate(waiting[0]))) is not None:
                queue.append(waiting.popleft())
            elif len(running) - min(len(held), self._extra) < self._count:
                self._grant(waiting.popleft())
            else:
                break
        busy = set(held)
        for partitions, queue in stalled.items():
            while queue and len(held) < (self._count if partitions in busy else self._extra):
                self._grant(queue.popleft())
                held.append(partitions)
                busy.add(partitions)

    def _find_stalls(self) -> None:
        limit = self._clock() - _STALL_SECONDS
        for ticket, began_at in self._running.items():
            if began_at > limit:
                break
            if (partitions := self._locate(ticket)) is not None and partitions not in self._stalled:
                self._stalled[partitions] = deque()

    def _locate(self, ticket: Ticket) -> Partitions | None:
        if ticket.partitions is None:
            ticket.partitions = self._partitions_of(ticket.streams)
        return ticket.partitions

    def _grant(self, ticket: Ticket) -> None:
        self._running[ticket] = self._clock()
        if ticket.granted:
            ticket.granted.set()
