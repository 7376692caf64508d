"""Events, and their decoding from the rows of a reply."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from uuid import UUID

from ._json import Json, parse

EPOCH = datetime.fromtimestamp(0, UTC)
ERASED = "$erased"  # the name of an erased event
EVENT_VERSION = "event_version"  # a key of the metadata
ROW_FIELDS = (
    b"event_id",
    b"timestamp",
    b"stream_version",
    b"event_name",
    b"payload",
    b"metadata",
    b"partition_id",
    b"partition_sequence",
)
type Row = tuple[bytes, int, int, bytes, bytes | None, bytes | None, int, int]


@dataclass(frozen=True)
class NewEvent:
    """An event to store. `data` and `metadata` are stored as JSON, unless they are bytes or None.

    Dataclasses and pydantic models become objects. A `datetime`, `Decimal` or `UUID` becomes a string.
    `event_version` is the version of the payload's schema, which is added to the metadata if it is above 1.
    """

    name: str
    data: Json = None
    metadata: Json = None
    id: UUID | None = None
    event_version: int = 1


class _lazy[T]:
    """Like `functools.cached_property`, which would convert all lazy fields by reading `__dict__`."""

    def __init__(self, compute: Callable[[Event], T], name: str = "") -> None:
        self._compute = compute
        self._name = name or compute.__name__
        self.__doc__ = compute.__doc__

    def __get__(self, event: Event | None, owner: type | None = None) -> T:
        if event is None:
            return self  # type: ignore[return-value]
        value = _attributes(event)[self._name] = self._compute(event)
        return value


class _RowBacked:
    """Keeps the row of a decoded event, from which the costly fields `id` and `time` are converted on demand."""

    __slots__ = ("__dict__", "_row")
    _row: Row


# These accessors bypass the frozen dataclass, whose constructor would dominate the cost of a read.
_attributes: Callable[[_RowBacked], dict[str, object]] = vars(_RowBacked)["__dict__"].__get__
_set_attributes: Callable[[_RowBacked, dict[str, object]], None] = vars(_RowBacked)["__dict__"].__set__
_set_row: Callable[[_RowBacked, Row], None] = vars(_RowBacked)["_row"].__set__


@dataclass(frozen=True)
class Event(_RowBacked):
    """A stored event. An erased event has the name `$erased` and no contents."""

    id: UUID
    stream: str
    version: int
    name: str
    payload: bytes
    metadata: bytes
    time: datetime
    partition: int
    sequence: int

    @_lazy
    def data(self) -> Json:
        """The payload, parsed as JSON, or None if the payload is empty."""
        return parse(self.payload)

    @_lazy
    def meta(self) -> Json:
        """The metadata, parsed as JSON, or None if the metadata is empty."""
        return parse(self.metadata)

    @property
    def event_version(self) -> int:
        """The version of the payload's schema, which is 1 unless the metadata states another."""
        stated = fields_of(self).get(EVENT_VERSION, 1)
        if not str(stated).isdecimal():
            raise ValueError(f"version {self.version} of {self.stream!r} has the invalid event_version {stated!r}")
        return int(stated)

    @property
    def __dict__(self) -> dict[str, object]:  # type: ignore[override]
        """Includes the lazy fields, for `vars` and for serializers."""
        attributes = _attributes(self)
        if hasattr(self, "_row"):
            attributes.update(id=self.id, time=self.time)
        return attributes

    def __getstate__(self) -> dict[str, object]:
        return vars(self)


# In the class body, the dataclass would take these descriptors for default values.
Event.id = _lazy(lambda event: UUID(event._row[0].decode()), "id")  # type: ignore[assignment]
Event.time = _lazy(lambda event: EPOCH + timedelta(milliseconds=event._row[1]), "time")  # type: ignore[assignment]


def decode(stream: str, row: Row) -> Event:
    _, _, version, name, payload, metadata, partition, sequence = row
    event = object.__new__(Event)
    _set_row(event, row)
    _set_attributes(
        event,
        {
            "stream": stream,
            "version": version,
            "name": name.decode(),
            "payload": payload or b"",
            "metadata": metadata or b"",
            "partition": partition,
            "sequence": sequence,
        },
    )
    return event


def fields_of(event: Event) -> dict[str, Json]:
    """Returns a stored event's metadata if that is a JSON object, and otherwise no fields."""
    try:
        metadata = parse(event.metadata)
    except ValueError, RecursionError:
        return {}
    return metadata if isinstance(metadata, dict) else {}


def reparse(events: Iterable[Event]) -> None:
    """Replaces the parsed contents, which the application may have modified."""
    for event in events:
        attributes = _attributes(event)
        if "data" in attributes:
            attributes["data"] = parse(event.payload)
        if "meta" in attributes:
            attributes["meta"] = parse(event.metadata)
