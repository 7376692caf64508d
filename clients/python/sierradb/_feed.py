"""The filters and pages of the feed."""

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from numbers import Real
from typing import Literal

from ._events import EPOCH, ROW_FIELDS, Event, decode
from ._protocol import Argument, Command, Reply, as_map, to_millis

type Start = Literal["start", "latest"] | datetime

MAX_DELAY = timedelta(days=1)
PAGE_FIELDS = ("FIELDS", 1 + len(ROW_FIELDS), "stream_id", *ROW_FIELDS)
PAGE_FIELDS_WITH_ERASED = ("FIELDS", 2 + len(ROW_FIELDS), "stream_id", *ROW_FIELDS, "erased")

_ROW_END = 1 + len(ROW_FIELDS)


@dataclass(frozen=True, kw_only=True)
class Filter:
    """Selects events by stream prefix and name. Raise `version` when you change the filter of a token or group."""

    prefixes: Sequence[str] = ()
    names: Sequence[str] = ()
    erasures: bool = False
    version: int = 0

    def __post_init__(self) -> None:
        for field in ("prefixes", "names"):
            if isinstance(values := getattr(self, field), Iterator):  # only the first poll would see the values
                object.__setattr__(self, field, tuple(values))


ALL_EVENTS = Filter()


@dataclass(frozen=True)
class Page:
    """Events of the feed. `expired` is true if the page skips trimmed or lost events."""

    events: list[Event]
    token: str
    caught_up: bool
    expired: bool


class Delay(Exception):
    """Raised by a handler to receive its event again after a timedelta or a number of seconds, at most a day."""

    def __init__(self, after: timedelta | float, reason: str) -> None:
        super().__init__(reason)
        self.after = after if isinstance(after, timedelta) else _delay_of(after)


def _delay_of(seconds: object) -> timedelta:
    if isinstance(seconds, bool) or not isinstance(seconds, Real):
        raise TypeError(f"Delay needs a timedelta or a number of seconds, not {seconds!r}")
    if math.isnan(seconds):
        raise ValueError("Delay needs a number of seconds, not NaN")
    return timedelta(seconds=max(0, min(float(seconds), MAX_DELAY.total_seconds())))


class Park(Exception):
    """Raised by a handler to hold back the event's stream until an operator retries or skips the event."""


def filter_arguments(filter: Filter) -> list[Argument]:
    arguments: list[Argument] = []
    for prefix in as_sequence(filter.prefixes):
        arguments += ["STREAMPREFIX", prefix]
    if names := as_sequence(filter.names):
        arguments += ["NAMES", len(names), *names]
    if filter.erasures:
        arguments.append("ERASURES")
    if filter.version:
        arguments += ["FILTERVERSION", filter.version]
    return arguments


def as_sequence(values: Sequence[str]) -> Sequence[str]:
    return [values] if isinstance(values, str) else values


def start_arguments(start: Start) -> Command:
    if isinstance(start, datetime) and start.utcoffset() is not None:
        rounded = EPOCH + timedelta(milliseconds=to_millis(start - EPOCH))
        return "FROM", "TIME", rounded.isoformat()
    if start not in ("start", "latest"):
        raise ValueError(f'start must be "start", "latest" or a datetime with a time zone, not {start!r}')
    return ("FROM", "LATEST") if start == "latest" else ()


def decode_page(reply: Reply) -> Page:
    page = as_map(reply)
    events = [decode(row[0].decode(), row[1:_ROW_END]) for row in page[b"events"]]
    return Page(events, page[b"token"].decode(), bool(page[b"caught_up"]), bool(page[b"expired"]))
