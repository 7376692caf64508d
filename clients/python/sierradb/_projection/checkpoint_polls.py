"""Reads a checkpoint for the calls that wait for a read model."""

import inspect
from collections.abc import AsyncIterator, Callable, Hashable, Sequence
from contextlib import asynccontextmanager
from contextvars import copy_context
from dataclasses import dataclass
from typing import Protocol

from .._concurrency.deadline import Deadline
from .._concurrency.permits import Permits
from .._concurrency.signal import Signal
from .._consumers.token import position_of, version_of
from .._errors import DivergedError, SierraError
from .._routing.call import Call
from .._routing.pool import Pool
from .checkpoint import Checkpoint, classified_errors
from .location import find_checkpoint
from .sql.database import Database, depends_on_context, is_sqlite
from .sql.dialect import Dialect, TableName
from .sql.session import Db, TemporaryFailure
from .tables import TableMissingError

_LAST_QUERY_SECONDS = 0.5  # lets a responsive database finish, so that the connection is idle afterwards
_MIN_PATIENCE_SECONDS = 0.05  # of one poll, for a connection or a lock
_MAX_PATIENCE_SECONDS = 0.2
_STALLED_SECONDS = 2  # after which new waiters do not queue behind a poll
_IDLE_SECONDS = 1
_DIVERGENCE_CHECK_SECONDS = 1
_NOT_FOUND = "the database has no read model of that name. If it is in another schema, pass qualified tables"


class Reading:
    """The result of one poll: the stored token, or why there is none."""

    def __init__(self, token: str | None, obstacle: str = "") -> None:
        self.token = token
        self.obstacle = obstacle
        self._checking = Permits(1)
        self._is_diverged: bool | None = None

    async def is_diverged(self, pool: Pool) -> bool:
        """Asks the store once for all waiters. Returns False if the store gives no answer."""
        if not await self._checking.take(pool.new_signal, _DIVERGENCE_CHECK_SECONDS):
            return False
        try:
            if self._is_diverged is None:
                self._is_diverged = await _is_diverged(pool, self.token or "")
            return self._is_diverged
        finally:
            self._checking.give_back()


async def _is_diverged(pool: Pool, token: str) -> bool:
    """The server accepts the token without its filter from a higher filter version."""
    if not position_of(token) or not pool.divergence_check.is_available():
        return False
    limit = Deadline(_DIVERGENCE_CHECK_SECONDS)
    deadline = Deadline(_DIVERGENCE_CHECK_SECONDS, lambda: not limit.remaining())  # a stop blames no node
    poll = ("EFEED", "AFTER", token, "FILTERVERSION", version_of(token) + 1, "COUNT", 1, "FIELDS", 1, "stream_version")
    try:
        pool.require_open()
        await Call(pool, deadline).send([poll])
    except DivergedError:
        return True
    except SierraError as error:
        if error.code == "NOPERM":
            pool.divergence_check.suspend()
    return False


class Polls(Protocol):
    async def next(self, pause: float, deadline: Deadline) -> Reading | None:
        """Returns a poll that begins after this call and within `pause` seconds, or None if the database is silent."""


@asynccontextmanager
async def polls_of(pool: Pool, name: str, db: Db, tables: Sequence[TableName] | None) -> AsyncIterator[Polls]:
    """Waiters share their polls if they pass the same `db`, because another `db` may lead to a lagging replica."""
    if is_sqlite(db) and not pool.is_async:  # the connection can be tied to the caller's thread
        yield _Reader(pool, name, db, tables, lambda: False)
        return
    key = (name, tables, _identity_of(db, pool))
    pool.adopt()
    with pool.checkpoint_polls_lock:
        polls = pool.checkpoint_polls.get(key)
        if polls is None or polls.is_stalled():
            polls = pool.checkpoint_polls[key] = _SharedPolls(pool, key, name, db, tables)
        polls.waiters += 1
    try:
        yield polls
    finally:
        await polls.leave()


def _identity_of(db: Db, pool: Pool) -> Hashable:
    if not depends_on_context(db, pool):
        return id(db)
    variables = frozenset((variable, id(value)) for variable, value in copy_context().items())
    return db if inspect.ismethod(db) else id(db), variables


class _Reader:
    """Polls in the caller's thread or task."""

    def __init__(
        self, pool: Pool, name: str, db: Db, tables: Sequence[TableName] | None, is_stopped: Callable[[], bool]
    ) -> None:
        self._pool = pool
        self._name = name
        self._tables = tables
        self._checkpoint: Checkpoint | None = None
        self.database = Database.of(db, pool, is_stopped, runs_handlers=False)

    async def next(self, pause: float, deadline: Deadline) -> Reading:
        await self._pool.sleep(pause)
        return await self.read(deadline.remaining())

    async def read(self, seconds_left: float) -> Reading:
        patience = max(_MIN_PATIENCE_SECONDS, min(seconds_left, _MAX_PATIENCE_SECONDS))
        try:
            async with self.database.session(Deadline(patience)) as dialect:
                return await self._read_on(dialect, Deadline(patience))
        except TemporaryFailure as failure:
            return Reading(None, f"the database is unavailable ({failure})")
        except TableMissingError as error:
            self._checkpoint = None
            return Reading(None, str(error).partition(" ")[2])

    async def _read_on(self, dialect: Dialect, deadline: Deadline) -> Reading:
        with classified_errors(dialect):
            async with dialect.reading(deadline):
                if self._checkpoint and (stored := await self._checkpoint.read(dialect)):
                    return Reading(stored.token)
                found = await find_checkpoint(dialect, self._name, self._tables)
        if found is None or found.stored is None:
            return Reading(None, _NOT_FOUND)
        self._checkpoint = found.checkpoint
        return Reading(found.stored.token)


@dataclass(eq=False)
class _Request:
    due: Deadline
    deadline: Deadline
    answered: Signal
    reading: Reading | None = None
    error: BaseException | None = None


class _SharedPolls:
    """Polls in another thread or task, so that neither a silent database nor a canceled waiter delays any waiter."""

    def __init__(self, pool: Pool, key: Hashable, name: str, db: Db, tables: Sequence[TableName] | None) -> None:
        self.waiters = 0
        self._pool = pool
        self._key = key
        self._lock = pool.checkpoint_polls_lock
        self._reader = _Reader(pool, name, db, tables, lambda: not self.waiters)
        self._requests: list[_Request] = []
        self._changed = pool.new_signal()
        self._ended = pool.new_signal()
        self._stalls: Deadline | None = None  # set during a poll
        self._is_silent = False
        self._cancel: Callable[[], object] | None = None

    def is_stalled(self) -> bool:
        stalls = self._stalls
        return stalls is not None and not stalls.remaining()

    async def next(self, pause: float, deadline: Deadline) -> Reading | None:
        request = _Request(Deadline(pause), deadline, self._pool.new_signal())
        with self._lock:
            self._requests.append(request)
            self._cancel = self._cancel or self._pool.start_background(self._serve())
        self._changed.set()
        try:
            self._is_silent = not await request.answered.wait(deadline.remaining() + _LAST_QUERY_SECONDS)
        finally:
            with self._lock:
                if request in self._requests:
                    self._requests.remove(request)
        if request.error:
            raise request.error
        return request.reading

    async def leave(self) -> None:
        """The last waiter waits for the connection to become idle."""
        with self._lock:
            self.waiters -= 1
            if self.waiters:
                return
            if self._pool.checkpoint_polls.get(self._key) is self:
                del self._pool.checkpoint_polls[self._key]
        self._changed.set()
        if self._cancel is None:
            return
        has_ended = False
        try:
            # psycopg would cancel whichever query runs on the connection, so the task may first end by itself.
            has_ended = not self._is_silent and await self._ended.wait(_LAST_QUERY_SECONDS)
        finally:
            if not has_ended:
                self._cancel()

    async def _serve(self) -> None:
        try:
            while requests := await self._take_due_requests():
                await self._answer(requests)
        finally:
            try:
                await self._reader.database.close()
            finally:
                self._ended.set()

    async def _take_due_requests(self) -> list[_Request]:
        """Returns all requests as soon as one is due, or none after the last waiter has left."""
        while True:
            self._changed.clear()
            with self._lock:
                pause = min((request.due.remaining() for request in self._requests), default=_IDLE_SECONDS)
                if not pause or not self.waiters:
                    requests, self._requests = self._requests, []
                    return requests
            await self._changed.wait(pause)

    async def _answer(self, requests: list[_Request]) -> None:
        reading = error = None
        self._stalls = Deadline(_STALLED_SECONDS)
        try:
            reading = await self._reader.read(max(request.deadline.remaining() for request in requests))
        except Exception as failure:
            error = failure
        self._stalls = None
        for request in requests:
            request.reading, request.error = reading, error
            request.answered.set()
