"""Applies the feed to a SQL read model."""

import math
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace
from typing import TypeAlias

from ._backoff import Backoff
from ._blocking import refuse_generator
from ._call import Call, log
from ._checkpoint import REBUILD, Checkpoint
from ._database import Database
from ._deadline import Deadline
from ._dialect import Dialect
from ._errors import DivergedError, RetryTimeoutError, SierraError, SupersededError
from ._event_kinds import DELETIONS, is_application_event, is_deletion
from ._events import Event
from ._expiry import ExpiryDetector
from ._feed import Filter, Follower, Page, as_sequence
from ._handler_watch import HandlerWatch, Progress
from ._handlers import failure_of, require_function
from ._pool import Pool
from ._session import LOCK_WAIT_SECONDS, Db, TemporaryFailure
from ._token import is_before, position_of, version_of

ProjectionHandler: TypeAlias = Callable[[Db, Event], object]

_LOCKED_POLL_SECONDS = 3
_SUPERSEDED_WARNING_SECONDS = 60
_SUPERSEDED_CHECK_SECONDS = 0.5


class _Stopped(Exception):
    """Rolls a page back."""


@dataclass(frozen=True)
class ProjectOptions:
    """The options of `Store.project`."""

    handler: ProjectionHandler
    filter: Filter
    on_deletion: ProjectionHandler | None
    allow_expired: bool
    until_caught_up: bool
    schema: str | None
    create_table: bool

    def feed_filter(self) -> Filter:
        """Adds the tombstones for `on_deletion`. The server accepts ERASURES only with prefixes."""
        if self.on_deletion and as_sequence(self.filter.prefixes):
            return replace(self.filter, erasures=True)
        if self.on_deletion and (names := as_sequence(self.filter.names)):
            return replace(self.filter, names=[*names, *DELETIONS])
        return self.filter

    def validate(self, *, is_async: bool) -> None:
        for handler in (self.handler, self.on_deletion or self.handler):
            require_function(handler, "a handler must be a function of a connection and an event", is_async=is_async)


class Projection:
    """One instance of a read model.

    Instances need no lease. Each polls outside a transaction, and applies a page only in a transaction that has first
    replaced the token from which the page starts.
    """

    def __init__(self, pool: Pool, name: str, db: Db, options: ProjectOptions, is_stopped: Callable[[], bool]) -> None:
        self._checkpoint = Checkpoint(name, options.schema)
        options.validate(is_async=pool.is_async)
        filter = options.feed_filter()
        self._pool = pool
        self._name = name
        self._options = options
        self._version = max(int(filter.version or 0), 0)  # the server rejects a negative version
        self._is_stopped = is_stopped
        self._until_stopped = Deadline(math.inf, is_stopped)
        self._is_complete = False
        self._is_committing = False
        self._has_tried_to_take_over = False
        self._last_token: str | None = None  # the last token that this instance has read or committed
        self._database = Database.of(db, pool, is_stopped, runs_handlers=True)
        self._watch = HandlerWatch(pool, self._database, is_stopped)
        self._follower = Follower(pool, "", filter, name, is_stopped)
        self._expiry = ExpiryDetector(name, as_sequence(filter.prefixes))

    async def run(self) -> None:
        async with self._pool.running_handlers(grace=0):
            self._database.reserve()
            try:
                stored_version = await self._advance_until_superseded()
            finally:
                self._watch.close()
                await self._database.close()
            if stored_version is not None:
                await self._stand_by(stored_version)

    async def _advance_until_superseded(self) -> int | None:
        """Returns the higher version that has superseded this instance, if any."""
        token = None
        backoff = Backoff(self._pool, self._name, self._until_stopped)
        while not self._is_complete and not self._is_stopped():
            try:
                token = token or await self._stored_token()
                if version_of(token) > self._version:
                    return version_of(token)
                token = await (self._take_over(token) if version_of(token) < self._version else self._advance(token))
                backoff.on_success()
            except TemporaryFailure as failure:
                token = None
                await backoff.pause_after(failure)
            except _Stopped:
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

    async def _stored_token(self) -> str:
        async with self._database.session(self._lock_wait()) as dialect:
            await self._checkpoint.find_or_create(dialect, self._lock_wait(), may_create=self._options.create_table)
            while (token := await self._checkpoint.read(dialect, self._lock_wait())) is None:
                await self._checkpoint.insert(dialect, self._lock_wait())
        return token

    async def _advance(self, token: str, limit: Deadline | None = None) -> str | None:
        """Returns the token that this instance has committed, or None if the stored token must be read again."""
        try:
            page = await self._poll(token, limit)
        except SierraError:
            if self._is_stopped() or await self._stored_token() != token:
                return None
            raise
        if page is None or self._is_stopped():
            return None
        has_moved = page.token != token
        if has_moved and not await self._commit(token, page):
            return None
        self._record(page)
        return page.token if has_moved else None

    async def _commit(self, token: str, page: Page) -> bool:
        async with self._page_session() as dialect, dialect.transaction(self._lock_wait()):
            if not await self._checkpoint.replace(dialect, token, page.token):
                return False
            await self._apply(dialect, page.events)
        return True

    async def _take_over(self, token: str) -> str | None:
        """Stores this instance's higher version. That needs a poll, because the filter may have changed too."""
        if self._has_tried_to_take_over:
            committed = await self._take_over_under_lock()
        else:
            self._has_tried_to_take_over = True
            committed = await self._advance(token, self._until_stopped)
        if committed:
            log.info("the read model %r has stored the filter version %d", self._name, self._version)
        return committed

    async def _take_over_under_lock(self) -> str | None:
        """Polls inside the transaction, because a busy instance of an older version could win every race."""
        async with self._page_session() as dialect:
            async with self._checkpoint.locked(dialect, self._lock_wait()) as token:
                if token is None or version_of(token) >= self._version:
                    return None
                try:
                    page = await self._poll(token, self._until_stopped.within(_LOCKED_POLL_SECONDS))
                except RetryTimeoutError:  # the poll has logged the reason
                    return None
                if page is None or not await self._checkpoint.replace(dialect, token, page.token):
                    return None
                await self._apply(dialect, page.events)
        self._record(page)
        return page.token

    def _record(self, page: Page) -> None:
        self._is_complete = self._options.until_caught_up and page.caught_up
        self._last_token = page.token

    async def _poll(self, token: str, limit: Deadline | None = None) -> Page | None:
        """Waits for events only without a limit."""
        self._checkpoint.require_complete(token)
        self._notice_rewind(token)
        self._follower.token = token if position_of(token) else ""
        try:
            page = await (self._follower.poll_without_blocking(limit) if limit else self._follower.poll())
        except DivergedError as error:
            raise self._checkpoint.diverged() from error
        except SierraError as error:
            if "for another filter" not in str(error):
                raise
            raise SierraError(
                f"INVALIDARG the read model {self._name!r} was built with another filter or on_deletion. {REBUILD}. "
                "To apply the change only to later events, raise the filter's version"
            ) from error
        if page and page.expired and not self._options.allow_expired:
            await self._expiry.check(Call(self._pool, limit or self._until_stopped, is_consumer=True), token, page)
        return page

    def _notice_rewind(self, token: str) -> None:
        last, self._last_token = self._last_token, token
        if token == last:
            return
        if not position_of(token):
            if last is None:
                log.info("the read model %r starts from the first event", self._name)
            elif position_of(last):
                log.warning(
                    "the read model %r starts from the first event, after a reset or the loss of its checkpoint",
                    self._name,
                )
        if last and is_before(token, last):
            self._expiry.forget()

    @asynccontextmanager
    async def _page_session(self) -> AsyncIterator[Dialect]:
        """Lends a session, and reports any error after the last handler as a failed commit."""
        self._is_committing = False
        async with self._database.session(self._lock_wait()) as dialect:
            try:
                yield dialect
            except Exception as error:
                if self._is_committing:
                    raise failure_of(self._name, "commit a page", error) from error
                raise

    async def _apply(self, dialect: Dialect, events: list[Event]) -> None:
        async with dialect.running_handlers():
            with self._watch.watching(dialect) as progress:
                await self._call_handlers(progress, events)
            self._is_committing = True

    async def _call_handlers(self, progress: Progress, events: list[Event]) -> None:
        session, is_stopped = progress.dialect.session, self._is_stopped
        connection, handler, on_deletion = session.handler_argument(), self._options.handler, self._options.on_deletion
        names = as_sequence(self._options.filter.names) if on_deletion else ()  # `feed_filter` may have added names
        plain_type: type = type(None)  # inspecting every result would cost as much as an insert into SQLite
        for event in events:
            if is_application_event(event) and (not names or event.name in names):
                function = handler
            elif on_deletion and is_deletion(event):
                function = on_deletion
            else:
                continue
            if is_stopped():
                raise _Stopped
            progress.calls += 1
            try:
                with self._pool.tracing.handling(self._name, event):
                    result = function(connection, event)
                    if type(result) is not plain_type:
                        result = await self._pool.result_of(result)
                        refuse_generator(result)
                        plain_type = type(result)
                    await session.finish_call()
            except Exception as error:
                step = f"apply {event.name}, version {event.version} of {event.stream!r}"
                raise failure_of(self._name, step, error, event) from error

    def _lock_wait(self) -> Deadline:
        return self._until_stopped.within(LOCK_WAIT_SECONDS)
