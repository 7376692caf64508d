"""Empties a read model and rewinds its checkpoint."""

from collections.abc import Callable

from ._backoff import Backoff
from ._blocking import refuse_generator
from ._checkpoint import Checkpoint
from ._database import Database
from ._deadline import Deadline
from ._dialect import Dialect
from ._errors import ProjectionError, RetryTimeoutError
from ._handler_watch import HandlerWatch
from ._handlers import failure_of, require_function
from ._pool import Pool
from ._session import LOCK_WAIT_SECONDS, Db, TemporaryFailure
from ._token import rewound


class Reset:
    """Needs no coordination with running instances: their next page finds another token, and is not applied."""

    def __init__(self, pool: Pool, name: str, db: Db, clear: Callable[[Db], object], schema: str | None) -> None:
        self._checkpoint = Checkpoint(name, schema)
        require_function(clear, "clear must be a function of a connection", is_async=pool.is_async)
        self._pool = pool
        self._clear = clear
        self._database = Database.of(db, pool, lambda: False, runs_handlers=True)
        self._watch = HandlerWatch(pool, self._database, lambda: False)
        self._may_have_committed = False

    async def run(self, timeout: float) -> None:
        deadline = Deadline(timeout)
        backoff = Backoff(self._pool, self._checkpoint.name, deadline)
        try:
            while True:
                try:
                    return await self._attempt(deadline)
                except TemporaryFailure as failure:
                    await backoff.pause_after(failure)
                    if not deadline.remaining():
                        cause = f"the read model {self._checkpoint.name!r} cannot be reset: {failure}"
                        raise RetryTimeoutError(cause, outcome_unknown=self._may_have_committed) from failure
        finally:
            self._watch.close()
            await self._database.close()

    async def _attempt(self, deadline: Deadline) -> None:
        async with self._database.session(deadline.within(LOCK_WAIT_SECONDS)) as dialect:
            if not await self._checkpoint.find(dialect, deadline.within(LOCK_WAIT_SECONDS)):
                raise self._missing(f"the table {self._checkpoint.table} does not exist")
            is_clearing = False
            try:
                async with self._checkpoint.locked(dialect, deadline.within(LOCK_WAIT_SECONDS)) as token:
                    if token is None:
                        raise self._missing(f"the table {self._checkpoint.table} has no checkpoint of that name")
                    await self._checkpoint.replace(dialect, token, rewound(token))
                    is_clearing = True
                    await self._run_clear(dialect)
                    self._may_have_committed = True
            except Exception as error:
                if is_clearing:
                    raise failure_of(self._checkpoint.name, "be reset", error) from error
                raise

    async def _run_clear(self, dialect: Dialect) -> None:
        async with dialect.running_handlers():
            with self._watch.watching(dialect):
                refuse_generator(await self._pool.result_of(self._clear(dialect.session.handler_argument())))
                await dialect.session.finish_call()

    def _missing(self, reason: str) -> ProjectionError:
        return ProjectionError(
            f"PROJECTION the read model {self._checkpoint.name!r} cannot be reset, because {reason}. "
            "Nothing was cleared: check the name and the schema"
        )
