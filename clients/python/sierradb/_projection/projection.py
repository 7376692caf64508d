"""Applies the feed to a SQL read model."""

import math
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import ExitStack, asynccontextmanager
from dataclasses import dataclass, replace

from .._concurrency.deadline import Deadline
from .._consumers.follower import Follower
from .._consumers.gaps import AllowExpired, GapPolicy, scope_of
from .._consumers.token import position_of, start_suffix_of, version_of
from .._errors import DivergedError, ProjectionError, RetryTimeoutError, SierraError, SupersededError
from .._event_kinds import DELETIONS, TOMBSTONES
from .._events import ERASED
from .._feed import Filter, Page
from .._routing.call import Call, log
from .._routing.pool import Pool
from .backoff import Backoff
from .checkpoint import Stored, diverged, require_complete, require_name
from .checkpoint_opener import CheckpointOpener
from .definition import Definition, Selection
from .guard import another_filter
from .handlers import failure_of
from .missed_events import MissedEventSearch
from .page_handlers import PageHandlers, ProjectionHandler, Stopped
from .sql.database import Database
from .sql.dialect import Dialect
from .sql.session import LOCK_WAIT_SECONDS, Db, TemporaryFailure
from .tables import TableMissingError, parse_table_names
from .watch import HandlerWatch

_LOCKED_POLL_SECONDS = 3
_SUPERSEDED_WARNING_SECONDS = 60
_SUPERSEDED_CHECK_SECONDS = 0.5


@dataclass(frozen=True)
class ProjectOptions:
    """The options of `Store.project`."""

    handler: ProjectionHandler
    filter: Filter
    tables: Sequence[str]
    on_deletion: ProjectionHandler | None
    allow_expired: AllowExpired
    until_caught_up: bool

    def feed_filter(self, selection: Selection) -> Filter:
        """Adds erased events, and the tombstones for `on_deletion`. The server accepts ERASURES only with prefixes."""
        names = selection.names | {ERASED}
        erasures = self.filter.erasures
        if self.on_deletion and selection.prefixes:
            erasures = True
        elif self.on_deletion:
            names = names.union(DELETIONS)
        return replace(self.filter, names=sorted(names), erasures=erasures)


class Projection:
    """One instance of a read model.

    Instances need no lease. Each polls outside a transaction, and applies a page only in a transaction that has first
    replaced the token from which the page starts.
    """

    def __init__(self, pool: Pool, name: str, db: Db, options: ProjectOptions, is_stopped: Callable[[], bool]) -> None:
        self._name = require_name(name)
        self._selection = Selection.of(options.filter)
        self._opener = CheckpointOpener(name, parse_table_names(options.tables), self._selection, self._lock_wait)
        self._handlers = PageHandlers(pool, name, self._selection.names, options.handler, options.on_deletion)
        self._pool = pool
        self._options = options
        self._version = self._selection.version
        self._is_stopped = is_stopped
        self._until_stopped = Deadline(math.inf, is_stopped)
        self._is_complete = False
        self._is_committing = False
        self._has_tried_to_take_over = False
        self._search: MissedEventSearch | None = None
        self._last_token: str | None = None  # the last token that this instance has read or committed
        self._database = Database.of(db, pool, is_stopped, runs_handlers=True)
        self._watch = HandlerWatch(pool, self._database, is_stopped)
        scope = scope_of(has_on_deletion=options.on_deletion is not None)
        self._gaps = GapPolicy(f"the read model {name!r}", options.allow_expired, scope)
        self._follower = Follower(pool, options.feed_filter(self._selection), is_stopped, self._gaps, name=name)

    async def run(self) -> None:
        async with self._pool.running_handlers(grace=0):
            await self._require_deletions()
            self._database.reserve()
            try:
                stored_version = await self._advance_until_superseded()
            finally:
                self._watch.close()
                await self._database.close()
            if stored_version is not None:
                await self._stand_by(stored_version)

    async def _require_deletions(self) -> None:
        """Without prefixes, the feed silently omits the tombstones for a user who may not read them."""
        if self._options.on_deletion is None or self._selection.prefixes:
            return
        try:
            await Call(self._pool, self._until_stopped, is_consumer=True).send([("ESCAN", TOMBSTONES, 0, 0)])
        except RetryTimeoutError:  # the instance has stopped
            return
        except SierraError as error:
            if error.code != "NOPERM":
                raise
            if TOMBSTONES in str(error):  # the user may lack only the command
                raise ProjectionError(
                    f"PROJECTION the read model {self._name!r} cannot receive deletions: "
                    "let the user read the stream $erased, or select streams by prefix"
                ) from None

    async def _advance_until_superseded(self) -> int | None:
        """Returns the higher version that has superseded this instance, if any."""
        stored = None
        backoff = Backoff(self._pool, self._name, self._until_stopped)
        while not self._is_complete and not self._is_stopped():
            try:
                stored = stored or await self._read_checkpoint()
                version = version_of(stored.token)
                if version > self._version:
                    return version
                stored = await (self._take_over(stored) if version < self._version else self._advance(stored))
                backoff.on_success()
            except TemporaryFailure as failure:
                stored = None
                await backoff.pause_after(failure)
            except TableMissingError:
                if not self._opener.is_open:
                    raise
                stored, self._opener.is_open = None, False
            except Stopped:
                break
        return None

    async def _stand_by(self, stored_version: int) -> None:
        """Never resumes, whatever the checkpoint says later, because this release would skip the newer one's events."""
        message = (
            f"the read model {self._name!r} has the filter version {stored_version}, which supersedes the version "
            f"{self._version} of this instance. To roll back, deploy the old code with a version above {stored_version}"
        )
        if self._options.until_caught_up:
            raise SupersededError(f"SUPERSEDED {message}")
        while not self._is_stopped():
            log.warning("%s", message)
            next_warning = self._until_stopped.within(_SUPERSEDED_WARNING_SECONDS)
            while next_warning.remaining():
                await self._database.require_open()
                await self._pool.sleep_until(next_warning.within(_SUPERSEDED_CHECK_SECONDS))

    async def _read_checkpoint(self) -> Stored:
        async with self._database.session(self._lock_wait()) as dialect:
            return await self._opener.read(dialect)

    async def _advance(self, stored: Stored, limit: Deadline | None = None) -> Stored | None:
        """Returns what this instance has committed, or None if the checkpoint must be read again."""
        try:
            page = await self._poll(stored, limit)
        except SierraError:
            if self._is_stopped() or (await self._read_checkpoint()).token != stored.token:
                return None
            raise
        if page is None or self._is_stopped():
            return None
        committed = None
        if page.token != stored.token:
            async with self._page_session() as (dialect, spans), dialect.transaction(self._lock_wait()):
                committed = await self._apply(dialect, spans, stored.token, page)
            if committed is None:
                return None
        self._record(page)
        return committed

    async def _take_over(self, stored: Stored) -> Stored | None:
        """Stores this instance's higher version. That needs a poll, because the filter may have changed too."""
        try:
            await self._require_no_missed_events(stored, self._until_stopped)
        except RetryTimeoutError:  # the instance has stopped
            return None
        if self._has_tried_to_take_over:
            committed = await self._take_over_under_lock()
        else:
            self._has_tried_to_take_over = True
            committed = await self._advance(stored, self._until_stopped)
        if committed:
            log.info("the read model %r has stored the filter version %d", self._name, self._version)
        return committed

    async def _take_over_under_lock(self) -> Stored | None:
        """Polls inside the transaction, because a busy instance of an older version could win every race."""
        async with self._page_session() as (dialect, spans):
            async with self._opener.guard.checkpoint.locked(dialect, self._lock_wait()) as stored:
                if stored is None or version_of(stored.token) >= self._version:
                    return None
                limit = self._until_stopped.within(_LOCKED_POLL_SECONDS)
                try:
                    await self._require_no_missed_events(stored, limit)
                    page = await self._poll(stored, limit)
                except RetryTimeoutError:  # the poll has logged the reason
                    return None
                if page is None:
                    return None
                committed = await self._apply(dialect, spans, stored.token, page)
        self._record(page)
        return committed

    async def _require_no_missed_events(self, stored: Stored, deadline: Deadline) -> None:
        require_complete(self._name, stored.token)
        if stored.definition is None:
            return
        if self._search is None or self._search.old != stored.definition.selection:
            self._search = MissedEventSearch(
                self._pool, self._name, stored.definition.selection, self._selection, self._is_stopped, self._gaps
            )
        await self._search.require_none_before(stored.token, deadline)

    def _record(self, page: Page) -> None:
        self._is_complete = self._options.until_caught_up and page.caught_up
        self._last_token = page.token

    async def _poll(self, stored: Stored, limit: Deadline | None = None) -> Page | None:
        """Waits for events only without a limit."""
        require_complete(self._name, stored.token)
        self._log_rewind(stored.token)
        token = stored.token if position_of(stored.token) else start_suffix_of(stored.token)
        try:
            return await (self._follower.poll_without_blocking(token, limit) if limit else self._follower.poll(token))
        except DivergedError as error:
            raise diverged(self._name) from error
        except SierraError as error:
            if "for another filter" not in str(error):
                raise
            if stored.definition:
                raise another_filter(self._name, self._version) from error
            raise SierraError(
                f"INVALIDARG the checkpoint of the read model {self._name!r} records no tables and names: "
                f"raise the filter's version to {self._version + 1}"
            ) from error

    def _log_rewind(self, token: str) -> None:
        last, self._last_token = self._last_token, token
        if position_of(token):
            return
        if last is None:
            log.info("the read model %r starts from the first event", self._name)
        elif position_of(last):
            log.warning(
                "the read model %r starts from the first event, after a reset or the loss of its checkpoint", self._name
            )

    @asynccontextmanager
    async def _page_session(self) -> AsyncIterator[tuple[Dialect, ExitStack]]:
        """Lends a session, and reports any error after the last handler as a failed commit.

        The stack keeps the page's span open until the transaction has ended.
        """
        self._is_committing = False
        async with self._database.session(self._lock_wait()) as dialect:
            try:
                with ExitStack() as spans:
                    yield dialect, spans
            except Exception as error:
                if self._is_committing:
                    raise failure_of(self._name, "commit a page", error) from error
                raise

    async def _apply(self, dialect: Dialect, spans: ExitStack, token: str, page: Page) -> Stored | None:
        """Returns what the transaction will commit, or None if the stored token is not `token`."""
        guard = self._opener.guard
        if not await guard.checkpoint.replace(dialect, token, page.token):
            return None
        recorded, filled = await guard.check(dialect, token)
        definition = Definition(guard.tables.names, filled, self._selection, self._options.on_deletion is not None)
        events = self._handlers.select(page.events)

        async def define() -> None:
            nonlocal definition
            if events:
                definition = replace(definition, filled=await guard.tables.filled(dialect))
            if definition != recorded:
                await guard.checkpoint.define(dialect, definition)

        if events:
            spans.enter_context(self._pool.tracing.page_span(self._name, events))
            async with dialect.running_handlers(then=define):
                with self._watch.watching(dialect) as progress:
                    await self._handlers.call(progress, events, self._is_stopped)
                self._is_committing = True
        else:
            self._is_committing = True
            await define()
        return Stored(page.token, definition)

    def _lock_wait(self) -> Deadline:
        return self._until_stopped.within(LOCK_WAIT_SECONDS)
