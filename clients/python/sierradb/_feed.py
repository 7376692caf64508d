"""Polls of the feed."""

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import timedelta

from ._call import BLOCK_MILLIS, Call
from ._deadline import Deadline
from ._errors import RetryTimeoutError
from ._events import ROW_FIELDS, Event, decode
from ._pool import Pool
from ._protocol import Argument, Reply, as_map

POLL_OPTIONS = ("BLOCK", BLOCK_MILLIS, "FIELDS", 1 + len(ROW_FIELDS), "stream_id", *ROW_FIELDS)


@dataclass(frozen=True, kw_only=True)
class Filter:
    """Selects events by stream prefix and name. Raise `version` when you change the filter of a token or group."""

    prefixes: Sequence[str] = ()
    names: Sequence[str] = ()
    erasures: bool = False
    version: int = 0


ALL_EVENTS = Filter()


@dataclass(frozen=True)
class Page:
    """Events of the feed. `expired` is true if the page skips trimmed or lost events."""

    events: list[Event]
    token: str
    caught_up: bool
    expired: bool


class Delay(Exception):
    """Raised by a handler to receive its event again after a time, at most a day."""

    def __init__(self, after: timedelta, reason: str) -> None:
        super().__init__(reason)
        self.after = after


class Park(Exception):
    """Raised by a handler to hold back the event's stream until an operator retries or skips the event."""


def filter_arguments(filter: Filter) -> list[Argument]:
    arguments: list[Argument] = []
    for prefix in _as_sequence(filter.prefixes):
        arguments += ["STREAMPREFIX", prefix]
    if names := _as_sequence(filter.names):
        arguments += ["NAMES", len(names), *names]
    if filter.erasures:
        arguments.append("ERASURES")
    if filter.version:
        arguments += ["FILTERVERSION", filter.version]
    return arguments


def _as_sequence(values: Sequence[str]) -> Sequence[str]:
    return [values] if isinstance(values, str) else values


def decode_page(reply: Reply) -> Page:
    page = as_map(reply)
    events = [decode(row[0].decode(), row[1:]) for row in page[b"events"]]
    return Page(events, page[b"token"].decode(), bool(page[b"caught_up"]), bool(page[b"expired"]))


class Follower:
    """A consumer that keeps its own position."""

    def __init__(
        self, pool: Pool, token: str, filter: Filter, name: str | None, is_stopped: Callable[[], bool]
    ) -> None:
        self._pool = pool
        self._token = token or ""
        self._until_stopped = Deadline(math.inf, is_stopped)
        self._options = filter_arguments(filter)
        if name is not None:
            self._options += ["NAME", name]

    async def poll(self) -> Page | None:
        """Returns the next page, or None after a stop."""
        call = Call(self._pool, self._until_stopped, is_consumer=True)
        try:
            (reply,) = await call.send([("EFEED", "AFTER", self._token, *self._options, *POLL_OPTIONS)])
        except RetryTimeoutError:
            return None
        page = decode_page(reply)
        self._token = page.token
        return page
