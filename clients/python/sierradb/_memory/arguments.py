"""Parses the commands of this client, and validates them like a server with default settings."""

import re
from collections.abc import Sequence
from uuid import UUID

from redis import ResponseError

from .._routing.partition_key import key_of
from .log import Append, Check, Later, Stream

type Words = Sequence[bytes]

_MAX_ID_BYTES = 255
_MAX_NAME_BYTES = 255
_MAX_ARGUMENT_BYTES = 32 * 2**20
_MAX_REQUEST_BYTES = 128 * 2**20
_MAX_ARGUMENTS = 2**20
_MAX_DEADLINE_ID_BYTES = 245
_MAX_DEADLINE_BYTES = 2**20
_MAX_AHEAD_MILLIS = 3653 * 24 * 3600 * 1000
_MIN_TIME_MILLIS = 100_000_000_000
_JSON_NAME = re.compile(r"""\s*(\{\s*(["']|\}\Z)|\[\s*([{\["']|\]\Z|\d.*\]\Z)|".*"\Z)|\{.*:.*\}\Z""", re.S | re.A)
_OPTION_NAME = re.compile(r"(EXPECTED_VERSION|EVENT_ID|PARTITION_KEY|IF_EXISTS)(\Z|[= ])|(PAYLOAD|METADATA|TIMESTAMP)=")
_RESERVED_NAMES = {"$group-": ("GroupChanged", "GroupDeleted"), "$pending-": ("Requests", "Snapshot")}


def require_size(commands: Sequence[Words]) -> None:
    """Checks a command, or all commands of a transaction."""
    sizes = [len(word) for command in commands for word in command]
    if max(sizes) > _MAX_ARGUMENT_BYTES:
        raise ResponseError(f"argument of {max(sizes)} bytes is larger than the limit of {_MAX_ARGUMENT_BYTES}")
    if sum(sizes) > _MAX_REQUEST_BYTES:
        raise ResponseError(f"transaction is larger than the limit of {_MAX_REQUEST_BYTES} bytes")
    if len(sizes) > _MAX_ARGUMENTS:
        raise ResponseError(f"transaction has more than the limit of {_MAX_ARGUMENTS} arguments")


def options_of(words: Words) -> dict[bytes, bytes]:
    return dict(zip(words[::2], words[1::2], strict=True))


def stream_of(word: bytes, key: bytes | None = None) -> Stream:
    name = _text(word, "stream id")
    if not 1 <= len(word) <= _MAX_ID_BYTES:
        raise _invalid(f"stream id must be between 1 and 255 bytes in length, but got {len(word)} for '{name}'")
    if "\0" in name:
        raise _invalid("stream id cannot contain null bytes")
    if key:
        return Stream(UUID(key.decode()), name)
    return Stream(key_of(name), name)


def erasable_stream_of(word: bytes, key: bytes | None) -> Stream:
    stream = stream_of(word, key)
    if stream.id in ("$erased", "$users") or stream.id.startswith("$pending-"):
        raise _invalid(f"stream {stream.id} is a system stream and cannot be erased or trimmed")
    return stream


def number_of(word: bytes) -> int:
    if not word.isdigit():
        raise _invalid(f"expected a number, but got '{word.decode(errors='replace')}'")
    return int(word)


def step_of(command: Words, now: int) -> Check:
    """Parses a command of a transaction."""
    match command:
        case [b"ECHECK", stream, expected]:
            return Check(stream_of(stream), _condition(expected))
        case [b"ELATER", b"NEVER", stream, *options]:
            return Later(**vars(_deadline_event(stream, b"", options)))
        case [b"ELATER", due, stream, name, *options]:
            return _later(_deadline_event(stream, name, options), due, now)
        case [b"EAPPEND", stream, name, *options]:
            return _append(stream, name, options)
    raise _invalid(f"the in-memory store does not support {command[0].decode()}")


def _append(stream_id: bytes, name: bytes, words: Words) -> Append:
    options = options_of(words)
    stream = stream_of(stream_id, options.get(b"PARTITION_KEY"))
    event_name = _text(name, "event name")
    if len(name) > _MAX_NAME_BYTES:
        raise _invalid(f"event name must be at most 255 bytes in length, but got {len(name)}")
    if _JSON_NAME.match(event_name) or _OPTION_NAME.match(event_name):
        raise _invalid(f"the event name is missing, because '{event_name}' looks like a JSON payload or an option")
    if stream.id == "$erased":
        raise _invalid("stream $erased is a system stream: use EERASE")
    if any(stream.id.startswith(prefix) and event_name in names for prefix, names in _RESERVED_NAMES.items()):
        raise _invalid(f"stream {stream.id} is a system stream, and only the server can append {event_name} to it")
    expected = _condition(options.get(b"EXPECTED_VERSION", b"any"))
    event_id = _event_id(options[b"EVENT_ID"])
    return Append(stream, expected, event_id, event_name, options.get(b"PAYLOAD", b""), options.get(b"METADATA", b""))


def _deadline_event(stream_id: bytes, name: bytes, words: Words) -> Append:
    event = _append(stream_id, name, words)
    if stream_id.startswith(b"$") or len(stream_id) > _MAX_DEADLINE_ID_BYTES:
        raise _invalid(
            f"the id of a stream with a deadline must not start with $ or exceed 245 bytes, but got '{event.stream.id}'"
        )
    if (size := len(event.payload) + len(event.metadata)) > _MAX_DEADLINE_BYTES:
        raise _invalid(
            f"payload and metadata of a deadline must not exceed {_MAX_DEADLINE_BYTES} bytes, but got {size}"
        )
    return event


def _later(event: Append, due: bytes, now: int) -> Later:
    if due.startswith(b"+"):
        duration = int(due.removesuffix(b"ms"))
        if duration > _MAX_AHEAD_MILLIS:
            raise _invalid(f"duration must be at most ten years, but got '{due.decode()}'")
        return Later(**vars(event), duration=duration)
    if not _MIN_TIME_MILLIS <= int(due) <= now + _MAX_AHEAD_MILLIS:
        raise _invalid(f"time must be after 1973 and at most ten years ahead, but got {int(due)} ms since 1970")
    return Later(**vars(event), time=int(due))


def _condition(word: bytes) -> int | str:
    return word.lower().decode() if word.lower() in (b"any", b"empty", b"exists") else number_of(word)


def _event_id(word: bytes) -> UUID:
    if not re.fullmatch(rb"(?i)[0-9a-f]{32}|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", word):
        raise _invalid(f"unexpected string: expected UUID after EVENT_ID, but got '{word.decode()}'")
    return UUID(word.decode())


def _text(word: bytes, meaning: str) -> str:
    try:
        return word.decode()
    except UnicodeDecodeError:
        raise _invalid(f"unexpected string: expected {meaning}, but got bytes that are not valid UTF-8") from None


def _invalid(reason: str) -> ResponseError:
    return ResponseError(f"INVALIDARG {reason}")
