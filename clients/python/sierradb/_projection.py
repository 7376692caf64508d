"""Applies the feed to a SQL read model."""

import inspect
import math
import random
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import TypeAlias

from ._blocking import NEEDS_ASYNC_STORE, refuse_generator
from ._call import Call, log
from ._database import Database, TemporaryFailure
from ._deadline import Deadline
from ._errors import DivergedError, ProjectionError, SierraError
from ._event_kinds import DELETIONS, is_application_event, is_deletion
from ._events import Event
from ._expiry import ExpiryDetector
from ._feed import Filter, Follower, Page, as_sequence
from ._pool import Pool
from ._session import TRANSACTION_RULE, Db, Session

ProjectionHandler: TypeAlias = Callable[[Db, Event], object]

_DATABASE_WAIT_SECONDS = 5  # for a connection or a lock, before the wait is logged
_FIRST_BACKOFF_SECONDS = 0.02
_MAX_BACKOFF_SECONDS = 1
_WARNING_INTERVAL_SECONDS = 10
_REBUILD = "Rebuild the read model under a new name, into new tables beside the old ones"
_PREVENTED_BY_SQLITE = ("not authorized", "cannot commit transaction")


@dataclass(frozen=True)
class ProjectOptions:
    """The options of `Store.project`."""

    handler: ProjectionHandler
    filter: Filter
    on_deletion: ProjectionHandler | None
    allow_expired: bool
    until_caught_up: bool

    def feed_filter(self) -> Filter:
        """Adds the tombstones for `on_deletion`. The server accepts ERASURES only with prefixes."""
        if self.on_deletion and as_sequence(self.filter.prefixes):
            return replace(self.filter, erasures=True)
        if self.on_deletion and (names := as_sequence(self.filter.names)):
            return replace(self.filter, names=[*names, *DELETIONS])
        return self.filter

    def validate(self, *, is_async: bool) -> None:
        for handler in (self.handler, self.on_deletion or self.handler):
            if not callable(handler):
                raise TypeError(f"a handler must be a function of a connection and an event, not {handler!r}")
            if not is_async and inspect.iscoroutinefunction(handler):
                raise TypeError(NEEDS_ASYNC_STORE)


def require_name(name: str) -> None:
    if not isinstance(name, str) or not name:
        raise ValueError(f"the name of a read model must be a non-empty string, not {name!r}")


class Projection:
    """One instance of a read model.

    Instances need no lease. Each polls outside a transaction, and applies a page only in a transaction that has first
    replaced the token from which the page starts.
    """

    def __init__(self, pool: Pool, name: str, db: Db, options: ProjectOptions, is_stopped: Callable[[], bool]) -> None:
        require_name(name)
        options.validate(is_async=pool.is_async)
        filter = options.feed_filter()
        self._pool = pool
        self._name = name
        self._options = options
        self._is_complete = False
        self._until_stopped = Deadline(math.inf, is_stopped)
        self._database = Database.of(db, pool)
        self._follower = Follower(pool, "", filter, name, is_stopped)
        self._expiry = ExpiryDetector(name, as_sequence(filter.prefixes))

    async def run(self) -> None:
        async with self._pool.running_handlers(grace=0):
            try:
                await self._keep_advancing()
            finally:
                await self._database.close()

    async def _keep_advancing(self) -> None:
        token = None
        backoff = _FIRST_BACKOFF_SECONDS
        next_warning = Deadline(0)
        while not self._is_complete and not self._until_stopped.is_stopped():
            try:
                token = await self._advance(token or await self._stored_token())
                backoff = _FIRST_BACKOFF_SECONDS
            except TemporaryFailure as failure:
                token = None
                if not next_warning.remaining():
                    log.warning("the read model %r is retrying after a database error: %s", self._name, failure)
                    next_warning = Deadline(_WARNING_INTERVAL_SECONDS)
                await self._pool.sleep_until(self._until_stopped.within(random.uniform(backoff / 2, backoff)))
                backoff = min(2 * backoff, _MAX_BACKOFF_SECONDS)

    async def _stored_token(self) -> str:
        deadline = self._until_stopped.within(_DATABASE_WAIT_SECONDS)
        async with self._database.session(deadline) as session:
            token = await session.read_token(self._name, deadline)
            if token is None:
                await session.create_checkpoint(self._name, deadline)
        return token or ""

    async def _advance(self, token: str) -> str | None:
        """Returns the token that this instance has committed, or None if the stored token must be read again."""
        try:
            page = await self._poll(token)
        except SierraError:
            if self._until_stopped.is_stopped() or await self._stored_token() != token:
                return None
            raise
        if page is None or self._until_stopped.is_stopped():
            return None
        has_moved = page.token != token
        if has_moved and not await self._commit(token, page):
            return None
        self._is_complete = self._options.until_caught_up and page.caught_up
        return page.token if has_moved else None

    async def _poll(self, token: str) -> Page | None:
        self._follower.token = token
        try:
            page = await self._follower.poll()
        except DivergedError as error:
            raise DivergedError(
                f"DIVERGED the store no longer has events that the read model {self._name!r} has passed. {_REBUILD}"
            ) from error
        except SierraError as error:
            if "for another filter" not in str(error):
                raise
            raise SierraError(
                f"INVALIDARG the read model {self._name!r} was built with another filter or on_deletion. {_REBUILD}. "
                "To apply the change only to later events, raise the filter's version"
            ) from error
        if page and page.expired and not self._options.allow_expired:
            await self._expiry.check(Call(self._pool, self._until_stopped, is_consumer=True), token, page)
        return page

    async def _commit(self, token: str, page: Page) -> bool:
        deadline = self._until_stopped.within(_DATABASE_WAIT_SECONDS)
        is_applied = False
        async with self._database.session(deadline) as session:
            try:
                async with session.advance(self._name, token, page.token, deadline) as is_current:
                    if is_current:
                        await self._apply(session, page.events)
                        is_applied = True
            except Exception as error:
                if is_applied:
                    raise self._failure(error, None) from error
                raise
        return is_applied

    async def _apply(self, session: Session, events: list[Event]) -> None:
        connection, handler, on_deletion = session.connection, self._options.handler, self._options.on_deletion
        names = as_sequence(self._options.filter.names) if on_deletion else ()  # `feed_filter` may have added names
        plain_type: type = type(None)  # inspecting every result would cost as much as an insert into SQLite
        for event in events:
            try:
                if is_application_event(event) and (not names or event.name in names):
                    result = handler(connection, event)
                elif on_deletion and is_deletion(event):
                    result = on_deletion(connection, event)
                else:
                    continue
                if type(result) is not plain_type:
                    result = await self._pool.result_of(result)
                    refuse_generator(result)
                    plain_type = type(result)
                session.check_transaction()
            except Exception as error:
                raise self._failure(error, event) from error

    def _failure(self, error: Exception, event: Event | None) -> ProjectionError:
        step = f"apply {event.name}, version {event.version} of {event.stream!r}" if event else "commit a page"
        hint = f" ({TRANSACTION_RULE})" if str(error).startswith(_PREVENTED_BY_SQLITE) else ""
        return ProjectionError(f"PROJECTION the read model {self._name!r} cannot {step}: {error!r}{hint}", event)
