"""The protocol of a consumer group's member."""

import math
import os
import secrets
import socket
from collections.abc import Callable
from dataclasses import dataclass, replace

from .._concurrency.deadline import Deadline, require_seconds
from .._errors import RetryTimeoutError, SierraError
from .._events import Event
from .._feed import PAGE_FIELDS_WITH_ERASED, Filter, Page, Start, decode_page, filter_arguments, start_arguments
from .._protocol import Argument, Command, Reply, as_map
from .._routing.call import BLOCK_MILLIS, Call, log
from .._routing.pool import Pool
from .._streams.snapshots import unmask_snapshot
from .gaps import AllowExpired, GapPolicy
from .group import Group, is_superseded
from .schedule import Schedule

type Handler = Callable[[Event], object]

EXTENSION_INTERVAL_SECONDS = 1
_EXTENSION_MILLIS = 30_000
_REQUEST_SECONDS = 5  # for extending and leaving
_PAGE_EVENTS = 100
_HOLDING_BLOCK_MILLIS = 50  # a held stream continues only with the next poll


@dataclass(frozen=True)
class WorkOptions:
    """The options of `Store.work`."""

    filter: Filter
    start: Start
    max_deliveries: int | None
    timeout: float | None
    concurrency: int
    grace: float
    allow_expired: AllowExpired

    def __post_init__(self) -> None:
        require_seconds("grace", self.grace)
        if self.max_deliveries and self.max_deliveries not in range(2, 1001):
            raise ValueError(f"max_deliveries must be from 2 to 1000, not {self.max_deliveries!r}")
        if self.timeout is not None and not require_seconds("timeout", self.timeout):
            raise ValueError(f"timeout must be a positive number of seconds, not {self.timeout}")
        if self.concurrency < 1:
            raise ValueError(f"concurrency must be at least 1, not {self.concurrency}")


def require_handler(handler: Handler | None) -> Handler:
    if not callable(handler):
        raise TypeError("work needs a handler: call work(group, name, handler) or work(group, handler=handler)")
    return handler


class Member:
    """A member of a consumer group. Each poll settles the previous page."""

    def __init__(
        self, pool: Pool, group: str, name: str | None, options: WorkOptions, is_stopped: Callable[[], bool]
    ) -> None:
        self.options = options
        self.group = group
        self._pool = pool
        self._name = _unique_name() if name is None else name
        self._is_stop_requested = is_stopped
        self._grace_period: Deadline | None = None
        self._is_polling = False
        self._is_superseded = False
        self._selection = (*start_arguments(options.start), *filter_arguments(options.filter))
        self._gaps = GapPolicy(f"the group {group!r}", options.allow_expired)
        self._unchecked_limit = options.max_deliveries
        self._delivery_limit: Command = ("MAXDELIVERIES", options.max_deliveries) if options.max_deliveries else ()
        self.schedule = Schedule(options.concurrency, options.timeout)

    def stop(self) -> None:
        if self._grace_period is None:
            self._grace_period = Deadline(self.options.grace)

    def stop_without_grace(self) -> None:
        self._grace_period = Deadline(0)

    def is_stopped(self) -> bool:
        if self._is_stop_requested():
            self.stop()
        return self._grace_period is not None

    def grace_left(self) -> float:
        """Returns the seconds until running handlers are interrupted, which is infinity before a stop."""
        return self._grace_period.remaining() if self.is_stopped() and self._grace_period else math.inf

    async def poll_if_ready(self) -> bool:
        """Settles the page and loads the next. Returns False if the page must wait for its handlers."""
        group = Group(self._pool, self.group, self.is_stopped)
        if self.is_stopped() or not self.schedule.try_seal():
            return False
        try:
            await self._poll(Deadline(math.inf, self.is_stopped))
        except RetryTimeoutError:
            return True  # the worker has stopped
        if self._is_superseded:
            await group.wait_for_rollback(self.options.filter.version)
            self._is_superseded = self.is_stopped()
        elif self._unchecked_limit is not None:
            await group.compare_delivery_limit(self._unchecked_limit)
            self._unchecked_limit = None
        return True

    async def extend(self) -> None:
        """Keeps the member from timing out, or abandons the page if the group has removed this member."""
        if not self._needs_extension():
            return
        call = Call(self._pool, Deadline(_REQUEST_SECONDS, lambda: not self._needs_extension()), is_consumer=True)
        try:
            (is_member,) = await call.send([("EGROUP", self.group, "EXTEND", self._name, _EXTENSION_MILLIS)])
        except SierraError as error:
            if self._needs_extension():
                log.warning("cannot extend the page, so another member may also receive its events: %s", error)
            return
        if not is_member:
            self.schedule.abandon()

    async def leave(self) -> None:
        await self._settle_outcomes()
        if self._is_superseded:
            return  # the group has removed this member, and a poll could roll the filter back
        try:
            try:
                await self._settle(Deadline(_REQUEST_SECONDS), "LEAVE")
            except RetryTimeoutError:
                if len(self._pool.router.nodes) == 1:
                    raise
                await self._settle(Deadline(_REQUEST_SECONDS), "LEAVE")  # the pool has moved on from a silent node
        except SierraError as error:
            log.warning("cannot leave the group %r, so its last page may be delivered again: %s", self.group, error)

    def _needs_extension(self) -> bool:
        return self.schedule.is_running() and not self._is_polling and not self._is_superseded

    async def _settle_outcomes(self) -> None:
        deadline = Deadline(_REQUEST_SECONDS)
        try:
            while self.schedule.has_outcomes() and not self._is_superseded:
                self.schedule.decline_rest()
                await self._poll(deadline)
        except SierraError as error:
            log.warning("the group %r may deliver some handled events again: %s", self.group, error)

    async def _poll(self, deadline: Deadline) -> None:
        holds = self.schedule.holds()
        count = max(_PAGE_EVENTS, self.options.concurrency)
        block = _HOLDING_BLOCK_MILLIS if holds else BLOCK_MILLIS
        self._is_polling = True
        try:
            page = await self._next_page(deadline, *holds, "COUNT", count, "BLOCK", block, *PAGE_FIELDS_WITH_ERASED)
        except SierraError as error:
            if not is_superseded(error, self.options.filter.version):
                raise
            self._is_superseded = True
        else:
            self._delivery_limit = ()  # the group now exists
            self.schedule.load(page.events, page.token)
        finally:
            self._is_polling = False

    async def _next_page(self, deadline: Deadline, *arguments: Argument) -> Page:
        try:
            return _decode_page(await self._settle(deadline, *arguments, *self._gaps.arguments))
        except SierraError as error:
            if explained := self._gaps.explain(error):
                raise explained from None
            raise

    async def _settle(self, deadline: Deadline, *arguments: Argument) -> Reply:
        call = Call(self._pool, deadline, is_consumer=True)
        (reply,) = await call.send([(*self._command(), *arguments)])
        return reply

    def _command(self) -> Command:
        return (
            "EFEED",
            "GROUP",
            self.group,
            self._name,
            *self.schedule.settlement(),
            *self._delivery_limit,
            *self._selection,
        )


def _decode_page(reply: Reply) -> Page:
    page = decode_page(reply)
    former_names = (row[-1] for row in as_map(reply)[b"events"])
    return replace(page, events=list(map(unmask_snapshot, page.events, former_names, strict=True)))


def _unique_name() -> str:
    """The random part distinguishes the workers of one process, and containers with the same host name."""
    return f"{socket.gethostname()}-{os.getpid()}-{secrets.token_hex(4)}"
