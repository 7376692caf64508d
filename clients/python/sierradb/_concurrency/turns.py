"""Lets the conflicting decisions of one store take turns. Turns only save work: the server checks every commit."""

import threading
from collections import deque
from contextvars import ContextVar
from copy import copy
from time import monotonic

from .deadline import Deadline
from .signal import Signal, SignalFactory

_TURN_SECONDS = 1  # a slower attempt loses its turn, so that a hanging decision blocks no others

_enclosing: ContextVar[Contender | None] = ContextVar("sierradb_contender", default=None)


class _Queue:
    """The decisions that contend for one stream. The first ticket has the turn."""

    def __init__(self) -> None:
        self.tickets: deque[Signal] = deque()
        self.decided_at = monotonic()
        self.turn_ends_at = self.decided_at

    def begin_turn(self) -> None:
        self.turn_ends_at = monotonic() + _TURN_SECONDS
        self.tickets[0].set()


class Turns:
    """The queues of a store. A stream has a queue only while decisions contend for the stream. Thread-safe."""

    def __init__(self, new_signal: SignalFactory) -> None:
        self.queues: dict[str, _Queue] = {}
        self._new_signal = new_signal
        self._lock = threading.Lock()

    def join(self, stream: str) -> Signal:
        """Returns a ticket, which is set when its turn begins."""
        ticket = self._new_signal()
        with self._lock:
            queue = self.queues.setdefault(stream, _Queue())
            queue.tickets.append(ticket)
            if len(queue.tickets) == 1:
                queue.begin_turn()
        return ticket

    async def wait(self, stream: str, ticket: Signal, deadline: Deadline) -> None:
        """Waits for the turn or the deadline. The time in which earlier decisions complete extends the deadline."""
        credited_until = monotonic()
        queue = self.queues.get(stream)
        has_turn = False
        while queue and not has_turn and deadline.remaining():
            has_turn = await ticket.wait(min(queue.turn_ends_at - monotonic(), deadline.remaining()))
            with self._lock:
                if queue.decided_at > credited_until:
                    deadline.extend(queue.decided_at - credited_until)
                    credited_until = queue.decided_at
                if not has_turn and len(queue.tickets) > 1 and monotonic() >= queue.turn_ends_at:
                    queue.tickets.popleft()
                    queue.begin_turn()

    def renew(self, stream: str, ticket: Signal) -> bool:
        """Returns False if the ticket has lost its turn."""
        with self._lock:
            queue = self.queues.get(stream)
            if queue is None or queue.tickets[0] is not ticket:
                return False
            queue.begin_turn()
            return True

    def leave(self, stream: str, ticket: Signal, has_decided: bool) -> None:
        with self._lock:
            queue = self.queues.get(stream)
            if queue is None or ticket not in queue.tickets:
                return
            had_turn = queue.tickets[0] is ticket
            queue.tickets.remove(ticket)
            if has_decided:
                queue.decided_at = monotonic()
            if not queue.tickets:
                del self.queues[stream]
            elif had_turn:
                queue.begin_turn()


class Contender:
    """The turns of one decision, which it takes in the order of the stream ids."""

    def __init__(self, turns: Turns) -> None:
        self._turns = turns
        self._tickets: dict[str, Signal] = {}

    def must_yield(self, stream: str) -> bool:
        """Returns whether an append would overtake the decisions that wait for the stream."""
        return stream in self._turns.queues and stream not in self._tickets and not self._is_nested()

    async def queue_for(self, stream: str, deadline: Deadline) -> bool:
        """Waits for the turn. Returns False if waiting cannot help, as after a conflict with another process."""
        if self._is_nested():
            return False
        if stream in self._tickets and all(self._turns.renew(*turn) for turn in self._tickets.items()):
            return False
        if stream in self._tickets:
            deadline = copy(deadline)  # a decision that keeps losing its turn must still time out
        streams = sorted({stream, *self._tickets})
        self.leave(has_decided=False)
        _enclosing.set(self)
        for each in streams:
            ticket = self._tickets[each] = self._turns.join(each)
            await self._turns.wait(each, ticket, deadline)
        return True

    def leave(self, *, has_decided: bool) -> None:
        while self._tickets:
            self._turns.leave(*self._tickets.popitem(), has_decided)

    def _is_nested(self) -> bool:
        """Returns whether this decision runs inside another that has a turn."""
        enclosing = _enclosing.get()
        return enclosing is not None and enclosing is not self and bool(enclosing._tickets)
