"""Polls the feed without a group."""

import math
from collections.abc import Callable

from .._concurrency.deadline import Deadline
from .._errors import RetryTimeoutError, SierraError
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
from .._protocol import Argument, Command, Reply, as_map
from .._routing.call import BLOCK_MILLIS, Call
from .._routing.pool import Pool
from .gaps import GapPolicy, is_unknown_option

_PAUSE_SECONDS = 0.05


class Follower:
    """A consumer that keeps its own token."""

    def __init__(
        self,
        pool: Pool,
        filter: Filter,
        is_stopped: Callable[[], bool],
        gaps: GapPolicy,
        *,
        name: str | None = None,
        start: Start = "start",
        is_dry_run: bool = False,
    ) -> None:
        """`name` is for the server's metrics. A dry run only checks for gaps, and receives no events."""
        self._pool = pool
        self._until_stopped = Deadline(math.inf, is_stopped)
        self._gaps = gaps
        self._dry_run: Command = ("DRYRUN",) if is_dry_run else ()
        self._names = as_sequence(filter.names)
        self._options = [*start_arguments(start), *filter_arguments(filter)]
        if name is not None:
            self._options += ["NAME", name]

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
        poll = ("EFEED", "AFTER", token, *self._options, *options)
        try:
            return decode_page(await self._send(call, poll))
        except SierraError as error:
            if explained := self._gaps.explain(error):
                raise explained from None
            raise

    async def _send(self, call: Call, poll: Command) -> Reply:
        """Repeats the poll with plain COMPLETE if a node of 0.11.0 rejects the newer options."""
        try:
            (reply,) = await call.send([(*poll, "SINCE", "FIRST", *self._gaps.arguments, *self._dry_run, *PAGE_FIELDS)])
        except SierraError as error:
            if not is_unknown_option(error) or self._dry_run or self._gaps.accepted:
                raise
            (reply,) = await call.send([(*poll, *self._gaps.complete, *PAGE_FIELDS_WITH_ERASED)])
            if self._gaps.needs_erased and self._has_erased_event(reply):
                raise SierraError("EXPIRED an event was erased") from None
        return reply

    def _has_erased_event(self, reply: Reply) -> bool:
        return any(
            former_name and former_name.decode() in self._names and is_application_stream(stream.decode())
            for stream, *_, former_name in as_map(reply)[b"events"]
        )
