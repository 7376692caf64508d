"""Asks the listed addresses for their stores when a client starts."""

import math
import threading
from collections.abc import Callable, Coroutine
from copy import copy
from time import monotonic
from typing import Protocol

import redis

from .._concurrency.deadline import STOP_POLL_SECONDS, Deadline
from .._concurrency.signal import Signal
from .._errors import is_retryable, translate
from .affinity import Affinity, UnusableNodeError
from .connection import Connection
from .lineage import StoreIdentity, TieError, elect
from .node import Node
from .router import Router

_PATIENCE_SECONDS = 2  # after the first vote


class _Pool(Protocol):
    router: Router
    affinity: Affinity

    async def acquire(self, node: Node, deadline: Deadline) -> Connection: ...
    async def release(self, node: Node, connection: Connection) -> None: ...
    def new_signal(self) -> Signal: ...
    def start_background(self, work: Coroutine[object, None, None]) -> Callable[[], object]: ...


class Election:
    """One round of questions. All calls share it, and it outlives a call that gives up."""

    def __init__(self, pool: _Pool) -> None:
        self.has_ended = False
        self._pool = pool
        self._nodes = pool.router.listed
        self._unasked = list(self._nodes)
        self._outcomes: dict[Node, StoreIdentity | Exception] = {}
        self._closes_at = math.inf
        self._failure: Exception | None = None
        self._ended = pool.new_signal()
        self._lock = threading.RLock()
        self._cancellations: list[Callable[[], object]] = []

    async def wait(self, deadline: Deadline) -> None:
        """Returns once the client has a store, or raises the reason why this round has found none."""
        with self._lock:
            nodes, self._unasked = self._unasked, []
        for node in nodes:
            question = self._ask(node)
            try:
                self._cancellations.append(self._pool.start_background(question))
            except RuntimeError:  # the process is ending, or has too many threads
                await question
        while not await self._ended.wait(min(deadline.timeout(), STOP_POLL_SECONDS)):
            if self._closes_at < math.inf:
                deadline.extend(STOP_POLL_SECONDS)  # so that a silent address fails no call with a short timeout
            self._count()
        if self._failure:
            raise copy(self._failure)

    def cancel(self) -> None:
        for cancel in self._cancellations:
            cancel()

    async def _ask(self, node: Node) -> None:
        outcome: StoreIdentity | Exception
        try:
            connection = await self._pool.acquire(node, Deadline(math.inf))  # the handshake has its own limit
            outcome = node.answer.store or ConnectionError("the node no longer answers")
            await self._pool.release(node, connection)
        except Exception as error:  # any server can answer at an address
            outcome = error
        except BaseException:
            self._end(ConnectionError("the connection attempt was canceled"))  # the votes so far are no result
            raise
        with self._lock:
            self._outcomes[node] = outcome
            if isinstance(outcome, StoreIdentity):
                self._closes_at = min(self._closes_at, monotonic() + _PATIENCE_SECONDS)
        self._count()

    def _count(self) -> None:
        with self._lock:
            if self.has_ended:
                return
            outcomes = [(node.endpoint.address, self._outcomes.get(node)) for node in self._nodes]
            votes = {address: each for address, each in outcomes if isinstance(each, StoreIdentity)}
            silent = [node for node in self._nodes if node not in self._outcomes]
            is_overdue = monotonic() >= self._closes_at
            try:
                store = elect(votes, 0 if is_overdue else len(silent))
            except TieError as tie:
                self._end(redis.ResponseError(str(tie)))
                return
            if store:
                for node in silent if is_overdue else ():
                    self._pool.affinity.on_failure(node, monotonic())
                self._pool.affinity.settle(store)
                self._end(None)
            elif not silent:
                self._end(min((each for _, each in outcomes if isinstance(each, Exception)), key=_precedence))

    def _end(self, failure: Exception | None) -> None:
        with self._lock:
            if not self.has_ended:
                self._failure = failure
                self.has_ended = True
                self._ended.set()


def _precedence(error: Exception) -> int:
    """A node that is about to join is worth a retry. Otherwise, an error such as a wrong password ends the call."""
    if isinstance(error, UnusableNodeError):
        return 0
    return 2 if is_retryable(translate(error), is_write=False) else 1
