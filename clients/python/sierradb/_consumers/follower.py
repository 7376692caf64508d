"""Polls the feed, and fails at the gaps that the consumer does not accept."""

import math
from collections.abc import Callable
from datetime import datetime

from .._concurrency.deadline import Deadline
from .._errors import ExpiredError, RetryTimeoutError
from .._event_kinds import is_application_stream
from .._feed import (
    PAGE_FIELDS,
    PAGE_FIELDS_WITH_ERASED,
    Filter,
    Page,
    Start,
    as_sequence,
    decode_page,
    filter_arguments,
    start_arguments,
)
from .._protocol import Argument, Reply, as_map
from .._routing.call import BLOCK_MILLIS, Call
from .._routing.pool import Pool
from .expiry import ExpiryDetector

type NeedsEvent = Callable[[str, str], bool]  # takes a stream and the name of an event

_PAUSE_SECONDS = 0.05


class Follower:
    """A consumer that keeps its own token."""

    def __init__(
        self,
        pool: Pool,
        filter: Filter,
        is_stopped: Callable[[], bool],
        *,
        allow_expired: bool,
        name: str | None = None,
        start: Start = "start",
        read_model: str | None = None,
        needs_erased: NeedsEvent | None = None,
    ) -> None:
        """`name` is for the server's metrics, and `read_model` for messages. `needs_erased` selects further gaps."""
        self._pool = pool
        self._until_stopped = Deadline(math.inf, is_stopped)
        self._allow_expired = allow_expired
        self._needs_erased = None if allow_expired else needs_erased
        self._consumer = "the consumer" if read_model is None else f"the read model {read_model!r}"
        self._start_time = start if isinstance(start, datetime) else None
        self._expiry = ExpiryDetector(self._consumer, as_sequence(filter.prefixes))
        self._options = [*start_arguments(start), *filter_arguments(filter)]
        if name is not None:
            self._options += ["NAME", name]

    def on_rewind(self) -> None:
        self._expiry.forget()

    async def poll(self, token: str) -> Page | None:
        """Returns the next page, or None after a stop."""
        try:
            return await self._fetch(token or "", self._until_stopped, "BLOCK", BLOCK_MILLIS)
        except RetryTimeoutError:
            return None

    async def poll_without_blocking(self, token: str, deadline: Deadline) -> Page:
        """Returns the next page even if that page is empty, or raises RetryTimeoutError."""
        return await self._fetch(token, deadline)

    async def catch_up_from(self, token: str, deadline: Deadline) -> Page:
        """Returns a page that advances or reaches the end, and waits while there is none, as during an election."""
        while True:
            page = await self._fetch(token, deadline)
            if page.caught_up or page.token != token:
                return page
            await self._pool.sleep(_PAUSE_SECONDS)

    async def _fetch(self, token: str, deadline: Deadline, *options: Argument) -> Page:
        call = Call(self._pool, deadline, is_consumer=True)
        fields = PAGE_FIELDS_WITH_ERASED if self._needs_erased else PAGE_FIELDS
        (reply,) = await call.send([("EFEED", "AFTER", token, *self._options, *options, *fields)])
        page = decode_page(reply)
        if page.expired and not self._allow_expired:
            await self._expiry.check(call, token, page, since=None if token else self._start_time)
        if self._needs_erased:
            self._require_not_erased(reply, page, self._needs_erased)
        return page

    def _require_not_erased(self, reply: Reply, page: Page, needs: NeedsEvent) -> None:
        for event, row in zip(page.events, as_map(reply)[b"events"], strict=True):
            if row[-1] is not None and is_application_stream(event.stream) and needs(event.stream, row[-1].decode()):
                raise ExpiredError(
                    f"EXPIRED {self._consumer} needs the erased event {row[-1].decode()}, version {event.version} of "
                    f"{event.stream!r}: pass on_deletion to project and raise the filter's version, "
                    "or pass allow_expired=True"
                )
