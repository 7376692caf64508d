"""Notices a connection that falls silent during a handler's statement, which has no time limit."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass

from .._concurrency.deadline import Deadline
from .._routing.pool import Pool
from .sql.database import Alternative, Database
from .sql.dialect import Dialect
from .sql.session import Silence

_CHECK_SECONDS = 1
_PATIENCE_SECONDS = 30  # for one call of a handler
_PROBE_INTERVAL_SECONDS = 10
_PROBE_SECONDS = 5
_SILENT_PROBES = 2  # in a row, after which the host counts as lost
_LOST_REPLY_SECONDS = 15


@dataclass(eq=False)
class Progress:
    """The handlers of one transaction. The caller counts their calls."""

    dialect: Dialect
    backend: int | None
    calls: int = 0
    silent_probes: int = 0
    is_abandoned: bool = False


class HandlerWatch:
    """Asks on another connection about the server process of a long handler.

    The handler's connection is lost if that process has ended, if the process is idle while the handler waits for a
    reply, or if the host answers no new connection.
    """

    def __init__(self, pool: Pool, database: Database, is_stopped: Callable[[], bool]) -> None:
        self._pool = pool
        self._database = database
        self._is_stopped = is_stopped
        self._progress: Progress | None = None
        self._closed = pool.new_signal()
        self._cancel: Callable[[], object] | None = None

    @contextmanager
    def watching(self, dialect: Dialect) -> Iterator[Progress]:
        progress = Progress(dialect, dialect.backend)
        if progress.backend is not None and self._cancel is None:
            self._cancel = self._pool.start_background(self._keep_watching())
        self._progress = progress
        try:
            with dialect.session.cut_when(lambda: progress.is_abandoned):
                yield progress
        finally:
            self._progress = None

    def close(self) -> None:
        self._closed.set()
        if self._cancel:
            self._cancel()

    async def _keep_watching(self) -> None:
        last_call = None
        next_probe = Deadline(_PATIENCE_SECONDS)
        while not await self._closed.wait(_CHECK_SECONDS):
            progress = self._progress
            if progress is None or progress.backend is None:
                continue
            if (progress, progress.calls) != last_call:
                last_call = (progress, progress.calls)
                next_probe = Deadline(_PATIENCE_SECONDS)
            elif not next_probe.remaining():
                next_probe = Deadline(_PROBE_INTERVAL_SECONDS)
                progress.is_abandoned = await self._is_lost(progress, progress.backend)

    async def _is_lost(self, progress: Progress, backend: int) -> bool:
        session = progress.dialect.session
        was_awaiting_reply = session.is_awaiting_reply()
        try:
            idle_seconds = await self._idle_seconds(progress.dialect, backend)
        except Exception as error:  # a server that refuses or queues the probe may still run the statement
            progress.silent_probes = progress.silent_probes + 1 if isinstance(error, Silence) else 0
            return progress.silent_probes >= _SILENT_PROBES or self._is_stopped()
        progress.silent_probes = 0
        if idle_seconds is None:
            return True
        return idle_seconds >= _LOST_REPLY_SECONDS and was_awaiting_reply and session.is_awaiting_reply()

    async def _idle_seconds(self, busy: Dialect, backend: int) -> float | None:
        """Raises the error of the last alternative if none gives an answer."""
        *first, last = self._database.alternatives(busy)
        for open_database in first:
            with suppress(Exception):
                return await _probe(open_database, backend)
        return await _probe(last, backend)


async def _probe(open_database: Alternative, backend: int) -> float | None:
    deadline = Deadline(_PROBE_SECONDS)

    def is_overdue() -> bool:
        return not deadline.remaining()

    database = open_database(is_overdue)
    try:
        async with database.session(deadline) as dialect:
            with dialect.session.cut_when(is_overdue):
                async with dialect.reading(deadline):
                    return await dialect.idle_seconds(backend)
    finally:
        await database.close()
