"""Appends, deadlines and erasures. Each write has an event id, which makes its retries idempotent."""

import os
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta

from ._call import Call
from ._errors import RetryTimeoutError, SierraError, WrongVersionError
from ._events import NewEvent
from ._json import serialize
from ._protocol import EMPTY, EXEC, MULTI, Argument, Command, as_map, to_millis
from ._reads import current_versions

# The server disconnects after an oversized command, whereas it rejects an oversized transaction with an error.
_MAX_EVENTS_PER_COMMAND = 100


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
    """Returns a UUIDv7. The server skips its older indexes when it checks that such an id is new."""
    millis = f"{time.time_ns() // 1_000_000 % 2**48:012x}"
    digits = os.urandom(9).hex()
    return f"{millis[:8]}-{millis[8:]}-7{digits[:3]}-8{digits[3:6]}-{digits[6:]}"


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


async def try_append_many(call: Call, key: bytes, writes: Sequence[Write], version: int, exists: bool) -> int | None:
    """Appends to an unchanged stream with EMAPPEND, and returns the last version.

    After None, the caller commits the same writes with the same call, which remembers an unknown outcome.
    """
    if len(writes) > _MAX_EVENTS_PER_COMMAND or not call.append_many.is_available():
        return None
    words: list[Argument] = [b"EMAPPEND", key]
    for expected, write in enumerate(writes, version):
        words += write.expecting(expected)[1:]
    if exists:
        words.append(b"IF_EXISTS")
    try:
        (reply,) = await call.send([tuple(words)], is_write=True)
    except SierraError as error:
        rejection = str(error.__cause__ if isinstance(error, RetryTimeoutError) else error)
        if rejection.startswith("NOPERM") and "'emappend'" in rejection:
            call.append_many.suspend()
        elif not rejection.startswith("INVALIDARG"):  # EMAPPEND takes a stream id such as "metadata" for an option
            raise
        return None
    return int(as_map(as_map(reply)[b"events"][-1])[b"stream_version"])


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
