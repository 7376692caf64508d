"""Waits until a read model shows a decision."""

import asyncio
import threading
from typing import Any

from ._blocking import call_in_thread, run
from ._connection import ignore_outcome
from ._database import Database, TemporaryFailure, is_sqlite
from ._deadline import Deadline, require_seconds
from ._decision import Outcome
from ._errors import ReadModelTimeoutError
from ._pool import Pool
from ._projection import require_name
from ._session import Db
from ._token import next_sequences

_FIRST_PAUSE_SECONDS = 0.002
_MAX_PAUSE_SECONDS = 0.05
_LAST_QUERY_SECONDS = 0.5  # lets a responsive database finish, so that the connection is idle afterwards
_SILENT = "the database does not answer"


class ReadModelWait:
    """Polls the checkpoint in another thread or task, because psycopg waits indefinitely for a silent database."""

    def __init__(self, pool: Pool, name: str, db: Db, outcome: Outcome[Any], timeout: float) -> None:
        require_name(name)
        if not isinstance(outcome, Outcome):
            raise TypeError(f"wait_for needs the Outcome that execute returns, not {type(outcome).__name__}")
        if outcome.versions and (outcome.partition is None or outcome.sequence is None):
            raise ValueError("the outcome has events, but lacks their partition and sequence")
        self._pool = pool
        self._name = name
        self._outcome = outcome
        self._timeout = require_seconds("timeout", timeout)
        self._deadline = Deadline(timeout)
        self._database = Database.of(db, pool)
        self._needs_calling_thread = is_sqlite(db)

    def block(self) -> None:
        if self._needs_calling_thread:
            run(self._wait())
            return
        limit = min(self._timeout + _LAST_QUERY_SECONDS, threading.TIMEOUT_MAX)
        try:
            polling = call_in_thread(lambda: run(self._wait()), limit)
        finally:
            self._deadline = Deadline(0)
        if not polling.done():
            raise self._timed_out(_SILENT)
        polling.result()

    async def suspend(self) -> None:
        polling = asyncio.create_task(self._wait())
        polling.add_done_callback(ignore_outcome)
        try:
            await asyncio.wait([polling], timeout=self._timeout)
        finally:
            # psycopg would cancel whichever query runs on the connection, so the task may first end by itself.
            self._deadline = Deadline(0)
            if not polling.done():
                polling.get_loop().call_later(_LAST_QUERY_SECONDS, polling.cancel)
                await asyncio.wait([polling], timeout=_LAST_QUERY_SECONDS)
        if not polling.done() or polling.cancelled():
            raise self._timed_out(_SILENT)
        polling.result()

    async def _wait(self) -> None:
        pause = _FIRST_PAUSE_SECONDS
        try:
            while obstacle := await self._find_obstacle():
                if not self._deadline.remaining():
                    raise self._timed_out(obstacle)
                await self._pool.sleep(min(pause, self._deadline.remaining()))
                pause = min(2 * pause, _MAX_PAUSE_SECONDS)
        finally:
            await self._database.close()

    async def _find_obstacle(self) -> str | None:
        """Returns why the decision is not visible yet, or None."""
        partition, sequence = self._outcome.partition, self._outcome.sequence
        if partition is None or sequence is None:
            return None
        deadline = Deadline(max(self._deadline.remaining(), _MAX_PAUSE_SECONDS))
        try:
            async with self._database.session(deadline) as session:
                token = await session.read_token(self._name, deadline)
        except TemporaryFailure as failure:
            return f"the database is unavailable ({failure})"
        if token is None:
            return "the database has no read model of that name"
        return None if next_sequences(token).get(partition, 0) > sequence else "the read model lags or is not running"

    def _timed_out(self, obstacle: str) -> ReadModelTimeoutError:
        return ReadModelTimeoutError(
            f"TIMEOUT the decision is stored, but not visible in {self._name!r} after {self._timeout:g} s: {obstacle}"
        )
