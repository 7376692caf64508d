"""Keeps one connection of the application's pool for the read models, so that requests cannot starve them."""

import threading
from collections import deque
from dataclasses import dataclass
from typing import Protocol
from weakref import WeakValueDictionary

from ..._concurrency.blocking import resolve
from ..._concurrency.deadline import STOP_POLL_SECONDS, Deadline
from ..._concurrency.signal import Signal
from ..._routing.pool import Pool
from .session import LOCK_WAIT_SECONDS, Db, TemporaryFailure

_LOST_REQUEST_SECONDS = 15  # a pool that checks a silent connection ignores the timeout

_reservations: WeakValueDictionary[int, Reservation] = WeakValueDictionary()
_reservations_lock = threading.Lock()


class PoolTimeout(Exception):
    """The pool has had no free connection. psycopg_pool has an error of the same name."""


class Upkeep(Protocol):
    """What a pool does to a connection between two borrowers."""

    def is_due(self, connection: Db) -> bool: ...

    async def renew(self, connection: Db) -> Db:
        """Returns the connection or its replacement, which is closed after a failure."""


@dataclass(eq=False)
class _Borrower:
    served: Signal
    connection: Db = None
    error: Exception | None = None


class Reservation:
    """Lends the reserved connection or another one of the pool, whichever is free first, in the order of arrival."""

    def __init__(self, db: Db, upkeep: Upkeep) -> None:
        self._db = db
        self._upkeep = upkeep
        self._lock = threading.Lock()
        self._holders = 0
        self._reserved: Db = None
        self._is_idle = False  # whether the reserved connection exists and is free
        self._renewed: Signal | None = None  # set when the latest upkeep has ended
        self._borrowers: deque[_Borrower] = deque()
        self._requests: set[Deadline] = set()  # the calls of `getconn` that are in flight

    @staticmethod
    def of(db: Db, upkeep: Upkeep) -> Reservation:
        with _reservations_lock:
            return _reservations.setdefault(id(db), Reservation(db, upkeep))

    def hold(self) -> None:
        """Reserves the next connection that is borrowed, until each holder has called `release`."""
        with self._lock:
            self._holders += 1

    async def release(self) -> None:
        with self._lock:
            self._holders -= 1
            renewed = None if self._holders else self._renewed
        if renewed:
            await renewed.wait(LOCK_WAIT_SECONDS)
        await self._return_unneeded()

    async def borrow(self, pool: Pool, deadline: Deadline) -> Db:
        await self._return_unneeded()
        with self._lock:
            if self._is_idle:
                self._is_idle = False
                return self._reserved
            borrower = _Borrower(pool.new_signal())
            self._borrowers.append(borrower)
        try:
            self._request_if_needed(pool)
            while not await borrower.served.wait(min(deadline.remaining(), STOP_POLL_SECONDS)) and deadline.remaining():
                self._request_if_needed(pool)
        except BaseException:
            self._withdraw(borrower)
            if borrower.connection is not None:
                await self._keep_or_return(borrower.connection)
            raise
        self._withdraw(borrower)
        if borrower.connection is None:
            raise borrower.error or TemporaryFailure("the pool has no free connection")
        return borrower.connection

    async def give_back(self, pool: Pool, connection: Db) -> None:
        """Ends a use. The upkeep runs in the background, so that borrowers can take any other free connection."""
        with self._lock:
            if self._reserved is connection:
                self._reserved = None
            if self._try_to_reserve(connection) and self._upkeep.is_due(connection):
                self._renewed = pool.new_signal()
                pool.start_background(self._renew(connection, self._renewed))
                return
        await self._keep_or_return(connection)

    async def _renew(self, connection: Db, renewed: Signal) -> None:
        try:
            connection = await self._upkeep.renew(connection)
        finally:
            with self._lock:
                self._reserved = connection
            try:
                await self._keep_or_return(connection)
            finally:
                renewed.set()

    async def _keep_or_return(self, connection: Db) -> None:
        with self._lock:
            if self._reserved is connection:
                self._reserved = None
            is_kept = self._try_to_reserve(connection)
            if is_kept and not self._hand_over(connection):
                self._is_idle = True
        if not is_kept:
            await resolve(self._db.putconn(connection))

    def _is_needed(self) -> bool:
        return self._holders > 0 and getattr(self._db, "max_size", 1) > 1 and not getattr(self._db, "closed", False)

    def _try_to_reserve(self, connection: Db) -> bool:
        if self._reserved is None and self._is_needed() and not getattr(connection, "closed", False):
            self._reserved = connection
        return self._reserved is connection

    def _hand_over(self, connection: Db, error: Exception | None = None) -> bool:
        """Returns False if nobody waits."""
        if not self._borrowers:
            return False
        borrower = self._borrowers.popleft()
        borrower.connection, borrower.error = connection, error
        borrower.served.set()
        return True

    def _withdraw(self, borrower: _Borrower) -> None:
        with self._lock:
            if borrower in self._borrowers:
                self._borrowers.remove(borrower)

    async def _return_unneeded(self) -> None:
        with self._lock:
            if not self._is_idle or self._is_needed():
                return
            connection, self._reserved, self._is_idle = self._reserved, None, False
        await resolve(self._db.putconn(connection))

    def _request_if_needed(self, pool: Pool) -> None:
        """A request outlives a borrower who gets the reserved connection first, and then serves the next borrower."""
        with self._lock:
            self._requests = {request for request in self._requests if request.remaining()}
            if len(self._requests) >= len(self._borrowers):
                return
            request = Deadline(_LOST_REQUEST_SECONDS)
            self._requests.add(request)
        pool.start_background(self._request(pool, request))

    async def _request(self, pool: Pool, request: Deadline) -> None:
        connection = error = None
        try:
            connection = await pool.result_of(self._db.getconn(timeout=LOCK_WAIT_SECONDS))
        except Exception as failure:
            error = failure
        except BaseException:
            with self._lock:
                self._requests.discard(request)
            raise
        with self._lock:
            self._requests.discard(request)
            has_timed_out = type(error).__name__ == "PoolTimeout"  # each borrower has its own deadline
            if not has_timed_out and self._hand_over(connection, error):
                if connection is not None:
                    self._try_to_reserve(connection)
                return
        if connection is not None:
            await self._keep_or_return(connection)
