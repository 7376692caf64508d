"""The types of commands and replies."""

from datetime import timedelta
from typing import Any

type Argument = bytes | str | int
type Command = tuple[Argument, ...]
type Reply = Any  # the shape depends on the command

MULTI: Command = (b"MULTI",)
EXEC: Command = (b"EXEC",)
EMPTY = -1  # the version of a stream that never had an event


def as_map(reply: Reply) -> dict[bytes, Reply]:
    """Reads a map, which RESP2 sends as a flat array."""
    return reply if isinstance(reply, dict) else dict(zip(reply[::2], reply[1::2], strict=True))


def as_version(reply: int | None) -> int:
    return EMPTY if reply is None else reply


def to_millis(duration: timedelta) -> int:
    """Rounds up, so that nothing happens early."""
    millis, remainder = divmod(duration, timedelta(milliseconds=1))
    return max(0, millis + 1 if remainder else millis)
