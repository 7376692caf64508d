"""Answers the requests of a store without a server."""

import threading
from collections.abc import Callable, Sequence
from datetime import datetime, timedelta

from redis.asyncio import Connection as RedisConnection

from .._protocol import MULTI, Argument, Command, Reply
from .arguments import Words, erasable_stream_of, number_of, options_of, require_size, step_of, stream_of
from .log import Append, MemoryLog, Record


class MemoryServer:
    """Implements the commands that this client sends, in the forms in which it sends them. Thread-safe.

    EMAPPEND is rejected, and the client then sends the same events in a transaction.
    """

    def __init__(self, clock: Callable[[], datetime]) -> None:
        self._clock = clock
        self._advanced = timedelta(0)
        self._log = MemoryLog(clock())
        self._lock = threading.Lock()
        self._encode: Callable[[Argument], bytes] = RedisConnection().encoder.encode  # also refuses wrong types

    def advance(self, duration: timedelta) -> None:
        with self._lock:
            self._advanced += duration
            self._keep_time()

    def exchange(self, commands: Sequence[Command]) -> list[Reply]:
        """Returns a reply to each command, or raises the first error. A transaction is a request of its own."""
        encoded = [[bytes(self._encode(argument)) for argument in command] for command in commands]
        with self._lock:
            self._keep_time()
            if commands[0] == MULTI:
                return [b"OK"] + [b"QUEUED"] * (len(commands) - 2) + [self._commit(encoded[1:-1])]
            return [self._answer(command) for command in encoded]

    def _keep_time(self) -> None:
        self._log.move_clock_to(self._clock() + self._advanced)

    def _answer(self, command: Words) -> Reply:
        match command:
            case [b"INFO", *_]:
                return b""
            case [b"ESVER", stream]:
                return _last_version(self._log.events(stream_of(stream)))
            case [b"ESCAN", stream, start, _, b"COUNT", count, b"FIELDS", fields, *rest, b"CONSISTENT"]:
                key = options_of(rest[int(fields) :]).get(b"PARTITION_KEY")
                return self._scan(stream, key, start, number_of(count), is_backward=command[3] == b"-")
            case [b"EERASE", stream, start, _, *options]:
                return self._erase(stream, options_of(options).get(b"PARTITION_KEY"), start)
        return self._commit([command])[0]

    def _commit(self, commands: Sequence[Words]) -> list[Reply]:
        require_size(commands)
        steps = [step_of(command, self._log.now) for command in commands]
        records = iter(self._log.commit(steps))
        return [_position(next(records)) if isinstance(step, Append) else b"OK" for step in steps]

    def _scan(self, stream_id: bytes, key: bytes | None, start: bytes, count: int, *, is_backward: bool) -> Reply:
        stream = stream_of(stream_id, key)
        events = self._log.events(stream)
        first = len(events) - 1 if start == b"+" else number_of(start)
        versions = range(min(first, len(events) - 1), -1, -1) if is_backward else range(first, len(events))
        return {
            b"events": [_row(events[version]) for version in versions[:count]],
            b"has_more": len(versions) > count,
            b"begins": 0,
            b"first_version": 0 if events else None,
            b"last_version": _last_version(events),
            b"partition_key": str(stream.key).encode(),
        }

    def _erase(self, stream_id: bytes, key: bytes | None, start: bytes) -> Reply:
        """Erases the whole stream, or the one version `start`."""
        stream = erasable_stream_of(stream_id, key)
        if start == b"-":
            return {b"events": self._log.erase(stream)}
        events = self._log.events(stream)[int(start) : int(start) + 1]
        for event in events:
            event.erase()
        return {b"events": len(events)}


def _last_version(events: Sequence[Record]) -> int | None:
    return len(events) - 1 if events else None


def _position(record: Record) -> Reply:
    return {
        b"stream_version": record.version,
        b"partition_id": record.write.stream.partition,
        b"partition_sequence": record.sequence,
    }


def _row(record: Record) -> Reply:
    """Returns the values of `ROW_FIELDS`."""
    event = record.write
    return (
        str(event.id).encode(),
        record.timestamp,
        record.version,
        record.name.encode(),
        event.payload,
        event.metadata,
        event.stream.partition,
        record.sequence,
    )
