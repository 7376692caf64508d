"""Appends, deadlines and erasures. Each write has an event id, which makes its retries idempotent."""

import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta

from ._call import Call
from ._errors import WrongVersionError
from ._events import NewEvent
from ._json import serialize
from ._protocol import EMPTY, EXEC, MULTI, Argument, Command, as_map, to_millis
from ._reads import current_versions


@dataclass(slots=True)
class Write:
    """A command that appends an event or sets a deadline, without its expected version."""

    stream: str
    command: Command
    is_append: bool
    has_callers_id: bool

    @classmethod
    def append(cls, stream: str, event: NewEvent, default_metadata: bytes = b"") -> "Write":
        command = (b"EAPPEND", stream, *_encode(event, default_metadata))
        return cls(stream, command, is_append=True, has_callers_id=event.id is not None)

    @classmethod
    def deadline(cls, stream: str, after: timedelta, event: NewEvent, default_metadata: bytes) -> "Write":
        command = (b"ELATER", f"+{to_millis(after)}ms", stream, *_encode(event, default_metadata))
        return cls(stream, command, is_append=False, has_callers_id=event.id is not None)

    def expecting(self, version: int | None) -> Command:
        return self.command if version is None else (*self.command, b"EXPECTED_VERSION", condition(version))


def _encode(event: NewEvent, default_metadata: bytes) -> Command:
    metadata = default_metadata if event.metadata is None else serialize(event.metadata)
    event_id = str(event.id) if event.id else _new_id()
    return event.name, b"PAYLOAD", serialize(event.data), b"METADATA", metadata, b"EVENT_ID", event_id


def _new_id() -> str:
    """Returns a random UUID, several times faster than `str(uuid4())`."""
    digits = os.urandom(15).hex()
    return f"{digits[:8]}-{digits[8:12]}-4{digits[12:15]}-8{digits[15:18]}-{digits[18:]}"


def condition(version: int) -> Argument:
    return b"empty" if version < 0 else version


async def commit(
    call: Call, checks: Sequence[Command], writes: Sequence[Write], expected: Mapping[str, int]
) -> dict[str, int]:
    """Runs a transaction, and returns the last version that it has appended to each stream."""
    versions = dict(expected)
    commands = [MULTI, *checks]
    for write in writes:
        commands.append(write.expecting(versions.get(write.stream)))
        if write.is_append and write.stream in versions:
            versions[write.stream] += 1
    commands.append(EXEC)

    replies = await call.send(commands, is_write=True)
    results = zip(writes, replies[-1][len(checks) :], strict=True)
    return {write.stream: as_map(reply)[b"stream_version"] for write, reply in results if write.is_append}


async def append(call: Call, stream: str, events: Sequence[NewEvent], expected: int | None) -> int:
    writes = [Write.append(stream, event) for event in events]
    if len(writes) == 1:
        (reply,) = await call.send([writes[0].expecting(expected)], is_write=True)
        return int(as_map(reply)[b"stream_version"])
    try:
        versions = await commit(call, [], writes, {} if expected is None else {stream: expected})
    except WrongVersionError as error:
        if expected != EMPTY or " but expected empty " in str(error):
            raise
        # Only the second event has failed: a deleted stream is empty, but continues its versions.
        is_empty = (b"ECHECK", stream, b"empty")
        versions = await commit(call, [is_empty], writes, await current_versions(call, [stream]))
    return versions[stream]


async def erase(call: Call, stream: str) -> int:
    (reply,) = await call.send([(b"EERASE", stream, b"-", b"+", b"EVENT_ID", _new_id())], is_write=True)
    return int(as_map(reply)[b"events"])
