"""The snapshots of `fold`, which are events in `<stream>~` under the stream's partition key."""

import asyncio
import hashlib
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from typing import Any, NamedTuple

from .._errors import RetryTimeoutError, SierraError, WrongVersionError
from .._events import ERASED, ROW_FIELDS, Event, NewEvent, decode, fields_of
from .._protocol import EMPTY, Argument, Command, as_map, as_version
from .._routing.call import Call, log
from .reads import History, Range, load
from .state_json import StateFormat, UnsupportedState, to_json
from .writes import Write, new_id

_NAME = "Snapshot"
_REQUEST_SECONDS = 2
_LOOKUP_PAGES = (1, 3, 12)  # the newest snapshot usually fits
_MAX_BYTES = 32 * 2**20  # by default, the server closes the connection after a larger payload
_MAX_WARNINGS = 100

_CANNOT_USE = "cannot use the snapshots in %r, so fold replays the events: %s"
_CANNOT_STORE = "cannot store a snapshot in %r, so fold replays the events: %s"
_CANNOT_ERASE = "a snapshot in %r may hold erased data, so if you have erased the folded stream, erase it again: %s"


@dataclass(frozen=True, kw_only=True)
class Snapshots:
    """Lets `fold` cache its state in the store.

    Attributes:
        name: Identifies the fold among those of a stream. Include any parameter that `evolve` has captured.
        every: A fold stores a snapshot once it has applied this many events.
        version: Raise this number whenever `evolve` changes, so that `fold` ignores the earlier snapshots.
    """

    name: str
    every: int = 1000
    version: int = 1

    def __post_init__(self) -> None:
        if not isinstance(self.name, str) or not self.name:
            raise TypeError(f"Snapshots needs a name, such as name='wallet', not {self.name!r}")
        for name, value in (("every", self.every), ("version", self.version)):
            if isinstance(value, bool) or not isinstance(value, int):
                raise TypeError(f"{name} must be an integer, not {value!r}")
        if self.every < 1:
            raise ValueError(f"every must be at least 1, not {self.every}")


class Snapshot(NamedTuple):
    """A state after the event `last_version`. `version` is the snapshot's own version in `<stream>~`."""

    version: int
    state: Any
    last_version: int
    last_event_id: str


def is_snapshot(event: Event) -> bool:
    """Returns whether the event is a snapshot of any client."""
    return event.name == _NAME and event.stream.endswith("~")


def unmask_snapshot(event: Event, former_name: bytes | None) -> Event:
    """Gives an erased snapshot its name back, so that `is_snapshot` recognizes it. Other events stay unchanged."""
    if former_name is None:
        return event
    former = replace(event, name=former_name.decode())
    return former if is_snapshot(former) else event


def warn_of_unsupported_state(call: Call, stream: str, error: UnsupportedState) -> None:
    _warn_once(call, _CANNOT_STORE, f"{stream}~", str(error), error)


def _warn_once(call: Call, warning: str, stream: str, cause: str, detail: object) -> None:
    warned = call.snapshot_warnings
    if len(warned) < _MAX_WARNINGS and warned.setdefault(warning + cause, marker := object()) is marker:
        log.warning(warning, stream, detail)


class SnapshotCache:
    """The snapshots that one fold can use. Every failure is only a warning, and costs the fold's call no time."""

    def __init__(self, call: Call, head: History, options: Snapshots, state_format: StateFormat) -> None:
        """`head` has the stream's last event."""
        self.options = options
        self._call = call
        self._head = head
        self._stream = f"{head.stream}~"
        self._key: Command = (b"PARTITION_KEY", head.partition_key)
        self._route = [head.stream]  # the snapshots have the partition key of their stream
        self._label: dict[str, object] = {}  # the metadata that marks this fold's snapshots
        self._format = state_format
        self._has_searched = False
        self._last_version = EMPTY

    async def find(self, initial: object, *, allow_erased: bool) -> Snapshot | None:
        """Returns the newest readable snapshot of this fold. The caller must check the snapshot's last event."""
        snapshot = None
        with self._attempting(_CANNOT_USE) as call:
            self._label = {
                "fold": f"python/{self.options.name}",
                "fold_version": self.options.version,
                "fold_initial": hashlib.sha256(to_json(initial)).hexdigest(),
                "allow_erased": allow_erased,
            }
            snapshot = await self._search(call)
            self._has_searched = True
        return snapshot

    async def store(self, state: bytes, last: Event) -> None:
        """Stores the state after the event `last`, unless another fold has stored a snapshot since `find`."""
        if not self._has_searched or last.name == ERASED:
            return
        if [last] != self._head.events:  # after a restore during the fold, the state can mix two histories
            return
        try:
            if await self._append(state, last):
                await self._erase_unless_intact(last)
        except asyncio.CancelledError:
            self._call.start_background(self._erase_unless_intact(last))
            raise

    async def erase(self, version: int) -> None:
        with self._attempting(_CANNOT_ERASE) as call:
            # With an id, the server accepts a version that a failed append has not stored.
            options = (*self._key, b"EVENT_ID", new_id())
            await call.send([(b"EERASE", self._stream, version, version, *options)], streams=self._route, is_write=True)

    async def _append(self, state: bytes, last: Event) -> bool:
        """Returns whether the snapshot may be stored."""
        may_be_stored = False
        with self._attempting(_CANNOT_STORE) as call:
            metadata = {**self._label, "last_version": last.version, "last_event_id": str(last.id)}
            if len(state) > _MAX_BYTES:
                raise UnsupportedState("the state is larger than 32 MB")
            write = Write.append(self._stream, NewEvent(_NAME, state, metadata))
            if not await self._is_intact(call, last):  # matters for a user who cannot erase
                return False
            try:
                await call.send(
                    [(*write.expecting(self._last_version), *self._key)], streams=self._route, is_write=True
                )
            except WrongVersionError:
                return False
            except RetryTimeoutError as error:
                may_be_stored = error.outcome_unknown
                raise
            may_be_stored = True
        return may_be_stored

    async def _erase_unless_intact(self, last: Event) -> None:
        """Erases the new snapshot if an erasure or a deletion has overtaken the fold."""
        with self._attempting(_CANNOT_ERASE) as call:
            if not await self._is_intact(call, last):
                await self.erase(self._last_version + 1)

    async def _search(self, call: Call) -> Snapshot | None:
        start: Argument = b"+"
        for count in _LOOKUP_PAGES:
            scan = (b"ESCAN", self._stream, start, b"-", b"COUNT", count, b"FIELDS", len(ROW_FIELDS), *ROW_FIELDS)
            (reply,) = await call.send([(*scan, *self._key, b"CONSISTENT")], streams=self._route)
            page = as_map(reply)
            if start == b"+":
                self._last_version = as_version(page[b"last_version"])
            events = [decode(self._stream, row) for row in page[b"events"]]
            for event in events:
                if snapshot := self._read(event):
                    return snapshot
            if not events or not page[b"has_more"]:
                break
            start = events[-1].version - 1
        return None

    def _read(self, event: Event) -> Snapshot | None:
        metadata = fields_of(event)
        if event.name != _NAME or any(metadata.get(key) != value for key, value in self._label.items()):
            return None
        match metadata:
            case {"last_version": int(last), "last_event_id": str(last_id)} if 0 <= last <= self._head.version:
                with suppress(UnsupportedState):
                    return Snapshot(event.version, self._format.load(event.payload), int(last), last_id)
        return None

    async def _is_intact(self, call: Call, event: Event) -> bool:
        """Returns whether the event still exists, and is not erased."""
        current = History(Range(event.stream, last=1), version=event.version)
        await load(call, [current])
        return current.events == [event]

    @contextmanager
    def _attempting(self, warning: str) -> Iterator[Call]:
        with self._call.aside(_REQUEST_SECONDS) as call:
            try:
                yield call
            except SierraError as error:
                _warn_once(call, warning, self._stream, error.code, error)
            except UnsupportedState as error:
                _warn_once(call, warning, self._stream, str(error), error)
            except Exception as error:  # from an object of the application, so the message may quote its data
                _warn_once(call, warning, self._stream, type(error).__name__, type(error).__name__)
