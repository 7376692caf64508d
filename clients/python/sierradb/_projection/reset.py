"""Empties a read model and rewinds its checkpoint, but only if the store can rebuild the read model."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial
from time import monotonic

from .._concurrency.blocking import refuse_generator
from .._concurrency.deadline import Deadline
from .._consumers.gaps import AllowExpired
from .._consumers.token import start_token, version_of
from .._errors import ProjectionError, RetryTimeoutError, SupersededError
from .._feed import Filter
from .._routing.pool import Pool
from .backoff import Backoff
from .checkpoint import Checkpoint, Stored, classified_errors, require_name
from .definition import Definition, Selection
from .handlers import failure_of, require_function
from .history import Needs, require_history
from .location import find_checkpoint
from .sql.database import Database
from .sql.dialect import Dialect
from .sql.session import LOCK_WAIT_SECONDS, Contention, Db, TemporaryFailure
from .tables import Tables, parse_table_names
from .watch import HandlerWatch


@dataclass(frozen=True)
class ResetOptions:
    """The options of `Store.reset`."""

    clear: Callable[[Db], object]
    tables: Sequence[str] | None
    filter: Filter | None
    allow_expired: AllowExpired


class Reset:
    """Needs no coordination with running instances: their next page finds another token, and is not applied."""

    def __init__(self, pool: Pool, name: str, db: Db, options: ResetOptions, timeout: float) -> None:
        self._name = require_name(name)
        self._table_names = None if options.tables is None else parse_table_names(options.tables)
        self._selection = None if options.filter is None else Selection.of(options.filter)
        require_function(options.clear, "clear must be a function of a connection", is_async=pool.is_async)
        self._pool = pool
        self._options = options
        self._timeout = timeout
        self._deadline = Deadline(timeout)
        self._database = Database.of(db, pool, lambda: False, runs_handlers=True)
        self._watch = HandlerWatch(pool, self._database, lambda: False)
        self._checkpoint: Checkpoint | None = None
        self._checked: Needs | None = None
        self._start_suffix = ""
        self._may_have_committed = False

    async def run(self) -> None:
        backoff = Backoff(self._pool, self._name, self._deadline)
        try:
            while True:
                try:
                    return await self._attempt()
                except TemporaryFailure as failure:
                    await backoff.pause_after(failure)
                    if not self._deadline.remaining():
                        cause = f"the read model {self._name!r} cannot be reset: {failure}"
                        raise RetryTimeoutError(cause, outcome_unknown=self._may_have_committed) from failure
        finally:
            self._watch.close()
            await self._database.close()

    async def _attempt(self) -> None:
        async with self._database.session(self._lock_wait()) as dialect:
            with classified_errors(dialect):
                async with dialect.reading(self._lock_wait()):
                    found = await find_checkpoint(dialect, self._name, self._table_names)
        if found is None or (found.stored is None and self._selection is None):
            raise ProjectionError(
                f"PROJECTION the read model {self._name!r} cannot be reset, because its schema has no checkpoint of "
                "that name. Nothing was cleared: check the name. For another schema, pass qualified tables. "
                "To create a lost checkpoint, pass tables and filter"
            )
        if self._checkpoint is None or self._checkpoint.schema != found.checkpoint.schema:
            self._checkpoint = found.checkpoint  # remembers a lost race for the next attempt
        await self._require_history(self._needs_of(found.stored))
        async with self._database.session(self._lock_wait()) as dialect:
            await self._rewind(dialect, self._checkpoint, found.tables, is_lost=found.stored is None)

    def _needs_of(self, stored: Stored | None) -> Needs:
        definition = stored.definition if stored else None
        if definition is None:
            return Needs(self._selection, has_on_deletion=False)
        return Needs(self._selection or definition.selection, definition.has_on_deletion)

    async def _require_history(self, needs: Needs) -> None:
        """The time of the check does not count against the timeout."""
        if needs != self._checked:
            began_at = monotonic()
            allowed = self._options.allow_expired
            self._start_suffix = await require_history(self._pool, self._name, needs, allowed, self._timeout)
            self._deadline.extend(monotonic() - began_at)
        self._checked = needs

    async def _rewind(self, dialect: Dialect, checkpoint: Checkpoint, tables: Tables | None, *, is_lost: bool) -> None:
        initial_version = self._selection.version if is_lost and self._selection else None
        is_clearing = False
        try:
            async with checkpoint.locked(dialect, self._lock_wait(), initial_version=initial_version) as stored:
                if stored is None or self._needs_of(stored) != self._checked:
                    raise Contention("the read model's definition keeps changing")
                rewound = start_token(self._version_after(stored)) + self._start_suffix
                await checkpoint.replace(dialect, stored.token, rewound)
                is_clearing = True
                async with dialect.running_handlers(then=partial(self._define, dialect, checkpoint, tables, stored)):
                    await self._run_clear(dialect)
                self._may_have_committed = True
        except Exception as error:
            if is_clearing:
                raise failure_of(self._name, "be reset", error) from error
            raise

    def _version_after(self, stored: Stored) -> int:
        version = version_of(stored.token)
        if self._selection is None:
            return version
        if self._selection.version < version:
            raise SupersededError(
                f"SUPERSEDED the read model {self._name!r} has the filter version {version}, which supersedes the "
                f"version {self._selection.version}. Nothing was cleared: pass the current filter, or a higher version"
            )
        return self._selection.version

    async def _run_clear(self, dialect: Dialect) -> None:
        with self._watch.watching(dialect):
            refuse_generator(await self._pool.result_of(self._options.clear(dialect.session.handler_argument())))
            await dialect.session.finish_call()

    async def _define(self, dialect: Dialect, checkpoint: Checkpoint, tables: Tables | None, stored: Stored) -> None:
        selection, has_on_deletion = self._needs_of(stored)
        if tables and selection:
            is_fixed = self._selection is not None or (stored.definition is not None and stored.definition.is_fixed)
            filled = await tables.filled(dialect)
            await checkpoint.define(dialect, Definition(tables.names, filled, selection, has_on_deletion, is_fixed))

    def _lock_wait(self) -> Deadline:
        return self._deadline.within(LOCK_WAIT_SECONDS)
