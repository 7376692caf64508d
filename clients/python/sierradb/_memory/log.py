"""The events, deadlines and clock of an in-memory store."""

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import NamedTuple
from uuid import UUID, uuid4

from redis import ResponseError

from .._decision import RECEIPT
from .._events import EPOCH, ERASED

_PARTITIONS = 32
_MILLISECOND = timedelta(milliseconds=1)


class Stream(NamedTuple):
    key: UUID
    id: str

    @property
    def partition(self) -> int:
        return (self.key.int >> 46) % _PARTITIONS


@dataclass(frozen=True)
class Check:
    """A condition on a stream: a version, "empty", "exists" or "any"."""

    stream: Stream
    expected: int | str


@dataclass(frozen=True)
class Append(Check):
    id: UUID
    name: str
    payload: bytes
    metadata: bytes


@dataclass(frozen=True)
class Later(Append):
    """Sets a deadline at a time or after a duration, both in milliseconds. With neither, cancels the deadline."""

    time: int | None = None
    duration: int | None = None


@dataclass
class Record:
    """A stored event, or the record of a deadline."""

    write: Append
    transaction: Sequence[UUID]  # the ids of all its writes
    version: int
    sequence: int
    timestamp: int
    is_erased: bool = False

    @property
    def name(self) -> str:
        return ERASED if self.is_erased else self.write.name

    def erase(self) -> None:
        self.write = replace(self.write, payload=b"", metadata=b"")
        self.is_erased = True


class MemoryLog:
    """Behaves like a server with default settings. Not thread-safe."""

    def __init__(self, now: datetime) -> None:
        self._clock = now - EPOCH
        self._streams: dict[Stream, list[Record]] = {}
        self._records: dict[tuple[int, type, UUID], Record] = {}
        self._deadlines: dict[Stream, tuple[int, Later]] = {}
        self._sequences: Counter[int] = Counter()

    @property
    def now(self) -> int:
        """The clock, in milliseconds since 1970."""
        return self._clock // _MILLISECOND

    def events(self, stream: Stream) -> Sequence[Record]:
        return self._streams.get(stream, ())

    def commit(self, steps: Sequence[Check]) -> list[Record]:
        """Stores all writes or none, and returns their records. A repeated transaction stores nothing."""
        _require_one_key(steps)
        writes = [step for step in steps if isinstance(step, Append)]
        if records := self._original_records(writes):
            return records
        self._check_versions(steps)
        transaction = [write.id for write in writes]
        records = [self._store(write, transaction) for write in writes]
        for write in writes:  # a deadline survives the appends of its own transaction
            if isinstance(write, Later):
                self._schedule(write)
        self._fire(dict.fromkeys(write.stream for write in writes), self.now)
        return records

    def erase(self, stream: Stream) -> int:
        """Erases a stream's events, snapshots, receipts and deadline, and returns the number of events."""
        self._deadlines.pop(stream, None)
        for record in (*self.events(stream), *self.events(Stream(stream.key, stream.id + "~"))):
            record.erase()
        for event_id in {each for record in self.events(stream) for each in record.transaction}:
            sibling = self._records.get((stream.partition, Append, event_id))
            if sibling and sibling.name == RECEIPT and b'"fingerprint"' in sibling.write.payload:
                sibling.erase()
        return len(self.events(stream))

    def move_clock_to(self, time: datetime) -> None:
        """Fires the deadlines that fall due. The clock never moves backward."""
        end = max(self._clock, time - EPOCH)
        self._fire(self._deadlines, end // _MILLISECOND)
        self._clock = end

    def _fire(self, streams: Iterable[Stream], until: int) -> None:
        pending = [self._deadlines[stream] for stream in streams if stream in self._deadlines]
        due = [(due_time, later) for due_time, later in pending if due_time <= until]
        for due_time, later in sorted(due, key=lambda deadline: deadline[0]):
            self._clock = max(self._clock, due_time * _MILLISECOND)
            del self._deadlines[later.stream]
            event = Append(later.stream, "any", later.id, later.name, later.payload, later.metadata)
            try:
                self.commit([event])
            except ResponseError:  # another event has taken the id
                self.commit([replace(event, id=uuid4())])

    def _original_records(self, writes: Sequence[Append]) -> list[Record]:
        """Returns the records of the transaction that the writes repeat, if any."""
        for (_, _, event_id), count in Counter(map(_identity, writes)).items():
            if count > 1:
                raise ResponseError(f"INVALIDARG event id {event_id} occurs twice in one transaction")
        records = [self._records[_identity(write)] for write in writes if _identity(write) in self._records]
        if not records:
            return []
        first = records[0]
        conflict = f"IDCONFLICT event {first.write.id} already exists in stream {first.write.stream.id}"
        if len(records) < len(writes) or (len(writes) > 1 and [write.id for write in writes] != first.transaction):
            raise ResponseError(f"{conflict}, but its transaction does not have the same events")
        has_events = not all(isinstance(write, Later) for write in writes)
        for record, write in zip(records, writes, strict=True):
            if has_events:
                write = replace(write, expected=record.write.expected)
            if record.is_erased:
                write = replace(write, payload=b"", metadata=b"")
            if write != record.write:
                raise ResponseError(f"{conflict} with other content")
        return records

    def _check_versions(self, steps: Sequence[Check]) -> None:
        appended: Counter[Stream] = Counter()
        for step in steps:
            version = len(self.events(step.stream)) + appended[step.stream] - 1
            if step.expected not in ("any", version, "empty" if version < 0 else "exists"):
                raise ResponseError(
                    f"WRONGVER current stream version is {'empty' if version < 0 else version} but expected "
                    f"{step.expected} for partition key {step.stream.key} and stream id {step.stream.id}"
                )
            if type(step) is Append:
                appended[step.stream] += 1

    def _store(self, write: Append, transaction: Sequence[UUID]) -> Record:
        stream = write.stream
        record = Record(write, transaction, len(self.events(stream)), self._sequences[stream.partition], self.now)
        self._sequences[stream.partition] += 1
        self._records[_identity(write)] = record
        self._deadlines.pop(stream, None)
        if not isinstance(write, Later):
            self._streams.setdefault(stream, []).append(record)
        return record

    def _schedule(self, later: Later) -> None:
        self._deadlines.pop(later.stream, None)
        due_time = later.time if later.duration is None else self.now + later.duration
        if due_time is not None:
            self._deadlines[later.stream] = (due_time, later)


def _identity(write: Append) -> tuple[int, type, UUID]:
    """An id is unique among the events of a partition, and among its deadlines."""
    return write.stream.partition, type(write), write.id


def _require_one_key(steps: Sequence[Check]) -> None:
    first = steps[0].stream
    for step in steps:
        if step.stream.key != first.key:
            raise ResponseError(
                f"INVALIDARG all events of a transaction need the same partition key, but stream {first.id} has "
                f"{first.key} and stream {step.stream.id} has {step.stream.key}; nothing was written. "
                "Put the same {tag} in every stream id"
            )
