"""Appends, deadlines and erasures. Each write has an event id, which makes its retries idempotent."""

import logging
import os
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import NamedTuple

from .._errors import RetryTimeoutError, SierraError, WrongVersionError
from .._events import EPOCH, NewEvent
from .._json import serialize
from .._metadata import NO_METADATA, Metadata
from .._protocol import EMPTY, EXEC, MULTI, Argument, Command, as_map, to_millis
from .._routing.call import Call
from .reads import current_versions

log = logging.getLogger("sierradb")

# The server disconnects after an oversized command, whereas it rejects an oversized transaction with an error.
_MAX_EVENTS_PER_COMMAND = 100


class Appended(NamedTuple):
    """The last version that a transaction has appended to each stream, and the position of its last event."""

    versions: dict[str, int]
    partition: int | None = None
    sequence: int | None = None


@dataclass(slots=True)
class Write:
    """A command that appends an event or changes a deadline, without its expected version."""

    stream: str
    command: Command
    is_append: bool
    has_callers_id: bool

    @classmethod
    def append(cls, stream: str, event: NewEvent, metadata: Metadata = NO_METADATA) -> Write:
        command = (b"EAPPEND", stream, *_encode(event, metadata))
        return cls(stream, command, is_append=True, has_callers_id=event.id is not None)

    @classmethod
    def deadline(cls, stream: str, after: timedelta | datetime, event: NewEvent, metadata: Metadata) -> Write:
        command = (b"ELATER", _due_time(after), stream, *_encode(event, metadata))
        return cls(stream, command, is_append=False, has_callers_id=event.id is not None)

    @classmethod
    def deadline_cancellation(cls, stream: str) -> Write:
        return cls(stream, (b"ELATER", b"NEVER", stream, b"EVENT_ID", new_id()), is_append=False, has_callers_id=False)

    def expecting(self, version: int | None) -> Command:
        return self.command if version is None else (*self.command, b"EXPECTED_VERSION", condition(version))


def _due_time(after: timedelta | datetime) -> Argument:
    if isinstance(after, timedelta):
        return f"+{to_millis(after)}ms"
    if not isinstance(after, datetime):
        raise TypeError(f"a deadline needs a timedelta or a datetime, not {after!r}")
    if after.utcoffset() is None:
        raise ValueError(f"the deadline {after} needs a time zone")
    return to_millis(after - EPOCH)


def _encode(event: NewEvent, metadata: Metadata) -> Command:
    event_id = str(event.id) if event.id else new_id()
    return event.name, b"PAYLOAD", serialize(event.data), b"METADATA", metadata.of(event), b"EVENT_ID", event_id


def new_id() -> str:
    """Returns a UUIDv7. The server skips its older indexes when it checks that such an id is new."""
    millis = f"{time.time_ns() // 1_000_000 % 2**48:012x}"
    digits = os.urandom(9).hex()
    return f"{millis[:8]}-{millis[8:]}-7{digits[:3]}-8{digits[3:6]}-{digits[6:]}"


def condition(version: int) -> Argument:
    return b"empty" if version < 0 else version


async def commit(
    call: Call, checks: Sequence[Command], writes: Sequence[Write], expected: Mapping[str, int]
) -> Appended:
    """Runs a transaction."""
    versions = dict(expected)
    commands = [MULTI, *checks]
    for write in writes:
        commands.append(write.expecting(versions.get(write.stream)))
        if write.is_append and write.stream in versions:
            versions[write.stream] += 1
    commands.append(EXEC)

    replies = await call.send(commands, streams=[writes[0].stream], is_write=True)
    results = zip(writes, replies[-1][len(checks) :], strict=True)
    appends = [(write.stream, as_map(reply)) for write, reply in results if write.is_append]
    if not appends:
        return Appended({})
    _, last = appends[-1]
    written = {stream: reply[b"stream_version"] for stream, reply in appends}
    return Appended(written, last[b"partition_id"], last[b"partition_sequence"])


async def try_append_many(
    call: Call, key: bytes, writes: Sequence[Write], version: int, exists: bool
) -> Appended | None:
    """Appends to an unchanged stream with EMAPPEND.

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
        (reply,) = await call.send([tuple(words)], streams=[writes[0].stream], is_write=True)
    except SierraError as error:
        rejection = str(error.__cause__ if isinstance(error, RetryTimeoutError) else error)
        if rejection.startswith("NOPERM") and "'emappend'" in rejection:
            call.append_many.suspend()
        elif not rejection.startswith("INVALIDARG"):  # EMAPPEND takes a stream id such as "metadata" for an option
            raise
        return None
    result = as_map(reply)
    call.note_leader(result)
    written = {writes[0].stream: as_map(result[b"events"][-1])[b"stream_version"]}
    return Appended(written, result[b"partition_id"], result[b"last_partition_sequence"])


async def append(call: Call, stream: str, events: Sequence[NewEvent], expected: int | None) -> int:
    metadata = Metadata(trace=call.tracing.capture())
    writes = [Write.append(stream, event, metadata) for event in events]
    if len(writes) == 1:
        (reply,) = await call.send([writes[0].expecting(expected)], streams=[stream], is_write=True)
        result = as_map(reply)
        call.note_leader(result)
        return int(result[b"stream_version"])
    try:
        appended = await commit(call, [], writes, {} if expected is None else {stream: expected})
    except WrongVersionError as error:
        if expected != EMPTY or " but expected empty " in str(error):
            raise
        # Only the second event has failed: a deleted stream is empty, but continues its versions.
        is_empty = (b"ECHECK", stream, b"empty")
        appended = await commit(call, [is_empty], writes, await current_versions(call, [stream]))
    return appended.versions[stream]


async def erase(call: Call, stream: str) -> int:
    (reply,) = await call.send(
        [(b"EERASE", stream, b"-", b"+", b"EVENT_ID", new_id())], streams=[stream], is_write=True
    )
    fields = as_map(reply)
    if unchecked := fields.get(b"unchecked_events"):
        log.warning(
            "the receipts of %d events of %r may remain after the erasure: search for the stream id, and erase them",
            unchecked,
            stream,
        )
    return int(fields[b"events"])
