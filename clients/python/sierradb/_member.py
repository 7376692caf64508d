"""The protocol of a consumer group's member."""

import inspect
import math
import os
import secrets
import socket
from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime
from typing import Literal, TypeAlias

from ._batch import Batch
from ._call import Call, log
from ._deadline import Deadline
from ._errors import RetryTimeoutError, SierraError, is_unsupported
from ._events import EPOCH, Event
from ._feed import POLL_OPTIONS, Filter, decode_page, filter_arguments
from ._pool import Pool
from ._protocol import Argument, Command, Reply, to_millis

Handler: TypeAlias = Callable[[Event], object]
Start: TypeAlias = Literal["start", "latest"] | datetime

EXTENSION_INTERVAL_SECONDS = 1
_EXTENSION_MILLIS = 30_000
_REQUEST_SECONDS = 5  # for extending and leaving
_PAGE_EVENTS = 100


@dataclass(frozen=True)
class WorkOptions:
    """The options of `Store.work`."""

    filter: Filter
    start: Start
    max_deliveries: int | None
    timeout: float | None
    concurrency: int

    def __post_init__(self) -> None:
        has_zone = isinstance(self.start, datetime) and self.start.utcoffset() is not None
        if not has_zone and self.start not in ("start", "latest"):
            raise ValueError(f'start must be "start", "latest" or a datetime with a time zone, not {self.start!r}')
        if self.max_deliveries and self.max_deliveries not in range(2, 1001):
            raise ValueError(f"max_deliveries must be from 2 to 1000, not {self.max_deliveries!r}")
        if self.timeout is not None and not self.timeout > 0:
            raise ValueError(f"timeout must be a positive number of seconds, not {self.timeout}")
        if self.concurrency < 1:
            raise ValueError(f"concurrency must be at least 1, not {self.concurrency}")


def require_handler(handler: Handler | None) -> Handler:
    if not callable(handler):
        raise TypeError("work needs a handler: call work(group, name, handler) or work(group, handler=handler)")
    return handler


def refuse_generator(result: object) -> None:
    if inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise TypeError("the function has returned a generator, whose code would never run: remove its yield")


class Member:
    """A member of a consumer group. Each poll settles the previous batch."""

    def __init__(
        self, pool: Pool, group: str, name: str | None, options: WorkOptions, is_stopped: Callable[[], bool]
    ) -> None:
        self.options = options
        self._pool = pool
        self._group = group
        self._name = _unique_name() if name is None else name
        self._is_stop_requested = is_stopped
        self._has_stopped = False
        self._delivery_limit: Command = ("MAXDELIVERIES", options.max_deliveries) if options.max_deliveries else ()
        self._batch = Batch([], "", options.timeout)

    def stop(self) -> None:
        self._has_stopped = True

    def is_stopped(self) -> bool:
        return self._has_stopped or self._is_stop_requested()

    async def poll(self) -> Batch | None:
        """Returns the next batch, or None after a stop."""
        count = max(_PAGE_EVENTS, self.options.concurrency)
        try:
            reply = await self._settle(Deadline(math.inf, self.is_stopped), "COUNT", count, *POLL_OPTIONS)
        except RetryTimeoutError:
            return None
        self._delivery_limit = ()  # the group now exists
        page = decode_page(reply)
        self._batch = Batch(page.events, page.token, self.options.timeout)
        return self._batch

    async def extend(self) -> None:
        """Keeps the current batch from timing out, or abandons the batch if the group has removed this member."""
        batch = self._batch
        if not batch.needs_extension():
            return
        call = Call(self._pool, Deadline(_REQUEST_SECONDS, lambda: not batch.needs_extension()), is_consumer=True)
        try:
            (is_member,) = await call.send([("EGROUP", self._group, "EXTEND", self._name, _EXTENSION_MILLIS)])
        except SierraError as error:
            if batch.needs_extension():
                log.warning("cannot extend the page, so another member may also receive its events: %s", error)
            return
        if not is_member:
            batch.abandon()

    async def leave(self) -> None:
        try:
            try:
                await self._settle(Deadline(_REQUEST_SECONDS), "LEAVE")
            except RetryTimeoutError:
                if len(self._pool.endpoints) == 1:
                    raise
                await self._settle(Deadline(_REQUEST_SECONDS), "LEAVE")  # the pool has moved on from a silent node
        except SierraError as error:
            log.warning("cannot leave the group %r, so its last page may be delivered again: %s", self._group, error)

    async def _settle(self, deadline: Deadline, *arguments: Argument) -> Reply:
        """Polls, and replaces the options that servers before 0.8.0 refuse."""
        call = Call(self._pool, deadline, is_consumer=True)
        can_release = True
        while True:
            try:
                (reply,) = await call.send([(*self._command(can_release), *arguments)])
                return reply
            except SierraError as error:
                if can_release and is_unsupported(error, "RELEASE"):
                    can_release = False
                elif self._delivery_limit and is_unsupported(error, "MAXDELIVERIES"):
                    await self._create_missing_group(call)
                    self._delivery_limit = ()
                else:
                    raise

    async def _create_missing_group(self, call: Call) -> None:
        try:
            await call.send([("EGROUP", self._group, "EXTEND", self._name, 1)])  # only tests whether the group exists
        except SierraError as error:
            if error.code != "NOTFOUND":
                raise
            await call.send([("EGROUP", self._group, *self._delivery_limit)])

    def _command(self, can_release: bool) -> Command:
        return (
            "EFEED",
            "GROUP",
            self._group,
            self._name,
            *self._batch.settlement(can_release=can_release),
            *self._delivery_limit,
            *_start_arguments(self.options.start),
            *filter_arguments(self.options.filter),
        )


def _start_arguments(start: Start) -> Command:
    if isinstance(start, datetime):
        return "FROM", "TIME", to_millis(start - EPOCH)
    return ("FROM", "LATEST") if start == "latest" else ()


def _unique_name() -> str:
    """The random part distinguishes the workers of one process, and containers with the same host name."""
    return f"{socket.gethostname()}-{os.getpid()}-{secrets.token_hex(4)}"
