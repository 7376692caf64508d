"""Consistent reads of streams."""

from collections.abc import Sequence
from typing import NamedTuple

from .._errors import ErasedEventError, TrimmedError
from .._events import ERASED, ROW_FIELDS, Event, decode
from .._protocol import EMPTY, Command, Reply, as_map, as_version
from .._routing.call import Call

_PAGE_EVENTS = 1000
_STREAMS_PER_REQUEST = 500
_FIELDS = (b"FIELDS", len(ROW_FIELDS), *ROW_FIELDS)


class Range(NamedTuple):
    """The events of a stream after a version, optionally only the last few."""

    stream: str
    after: int = EMPTY
    last: int | None = None

    @classmethod
    def of(cls, stream: str, after: int | None = None, last: int | None = None) -> Range:
        if after is not None and after < EMPTY:
            raise ValueError(f"after must be a version or -1, not {after}")
        if last is not None and last < 1:
            raise ValueError(f"last must be at least 1, not {last}")
        return cls(stream, EMPTY if after is None else after, last)

    def start(self, version: int) -> int:
        """Returns the first version of the range in a stream that is at `version`."""
        return self.after + 1 if self.last is None else max(self.after, version - self.last) + 1


class _Generation(NamedTuple):
    """Where the stream begins after its last deletion, and its oldest remaining version."""

    begins: int
    first: int | None


_NEVER_WRITTEN = _Generation(begins=0, first=None)


class History:
    """The events of a range, up to the version that the partition's leader reports.

    `load` alternates `request` and `receive` until `is_loaded`. The first request learns the version, and usually gets
    all events: from the start, backward for `last`, or from the end of an earlier read. Later requests read forward.
    """

    def __init__(self, wanted: Range, *, version: int | None = None, earlier: History | None = None) -> None:
        """`version` replaces the leader's version. The events of an `earlier` read are reused if they still exist."""
        self.range = wanted
        self.events: list[Event] = []
        self.version = EMPTY if version is None else version
        self.partition_key = b""
        self.is_loaded = False
        self.is_lagging = False
        self._has_version = version is not None
        self._generation = _NEVER_WRITTEN
        if earlier and wanted.last is None:
            self.events = list(earlier.events)
            self._generation = earlier._generation
        self._is_reusing = bool(self.events)

    @property
    def stream(self) -> str:
        return _as_text(self.range.stream)

    @property
    def length(self) -> int:
        """The number of versions since the stream's last deletion."""
        return self.version + 1 - self._generation.begins

    @property
    def is_untrimmed(self) -> bool:
        """Whether the stream still has its first event, in the range or not."""
        return self._generation.first == self._generation.begins

    @property
    def exists(self) -> bool:
        """Whether the stream has any event, in the range or not."""
        return self._generation.first is not None

    @property
    def is_complete(self) -> bool:
        after = self.range.after
        if after != EMPTY and not self._generation.begins <= after <= self.version:
            return False  # the caller's state comes from events that were deleted, or lost in a restore
        return len(self.events) > self.version - self._start()

    @property
    def omits_events(self) -> bool:
        """Whether events of the range have expired. Without `after`, the range begins after the last deletion."""
        start = self._start() if self.range.after == EMPTY else self.range.start(self.version)
        return len(self.events) <= self.version - start

    def require_no_erased_event(self) -> None:
        for event in self.events:
            if event.name == ERASED:
                raise ErasedEventError(
                    f"ERASEDEVENT version {event.version} of {self.stream} was erased: "
                    f"pass allow_erased=True to receive it as {ERASED}"
                )

    def request(self) -> Command:
        """Returns the command for the next page."""
        extent: Command
        if self.range.last and not self._has_version:
            extent = (b"+", b"-", b"COUNT", min(self.range.last, _PAGE_EVENTS))
        else:
            extent = (self._next_version(), b"+", b"COUNT", _PAGE_EVENTS)
        return b"ESCAN", self.range.stream, *extent, *_FIELDS, b"CONSISTENT"

    def receive(self, page: dict[bytes, Reply]) -> None:
        """Consumes the reply to `request`."""
        self.partition_key = page[b"partition_key"]
        is_backward = self.range.last is not None and not self._has_version
        if not self._has_version:
            # The first answer stays the target: a read may never reach the latest version of a busy stream.
            self.version = as_version(page[b"last_version"])
            self._has_version = True
        stream = _as_text(self.range.stream)
        events = [decode(stream, row) for row in page[b"events"]]

        if self.version == EMPTY:
            self.events = []
            self._generation = _NEVER_WRITTEN
            self.is_loaded = True
        elif not is_backward:
            self._receive_page(events, page, has_more=page[b"has_more"])
        elif not page[b"has_more"] or (events and events[-1].version <= self.range.start(self.version)):
            self._receive_page(events[::-1], page, has_more=False)
        # Otherwise, the backward page has missed the start of the range, and the next request reads forward.

    def _receive_page(self, events: list[Event], reply: dict[bytes, Reply], *, has_more: bool) -> None:
        generation = _Generation(reply[b"begins"], reply[b"first_version"])
        if self._is_reusing:
            self._is_reusing = False
            if not self._can_reuse(generation, events):
                self.events = []  # the next request starts over
                return
            events = events[1:]
        self._generation = generation
        self.events += events

        expects_events = generation.first is not None and max(generation.first, self._start()) <= self.version
        is_short = expects_events and (not self.events or self.events[-1].version < self.version)
        self.is_lagging = as_version(reply[b"last_version"]) < self.version or (is_short and not has_more)
        if not is_short and not self.is_lagging:
            first_remaining = self.version + 1 if generation.first is None else generation.first
            start = max(self._start(), first_remaining)  # a trim between two pages must leave no gap
            self.events = [event for event in self.events if start <= event.version <= self.version]
            self.is_loaded = True

    def _next_version(self) -> int:
        if not self.events:
            return self.range.start(self.version)
        last = self.events[-1].version
        return last if self._is_reusing else last + 1

    def _can_reuse(self, generation: _Generation, page: list[Event]) -> bool:
        """The page repeats the last known event, which differs after an erasure of the stream or a restore."""
        return generation == self._generation and page[:1] == self.events[-1:]

    def _start(self) -> int:
        return max(self.range.start(self.version), self._generation.begins)


class HistoryPage(History):
    """The events after a version that fit into one reply."""

    def __init__(self, stream: str, after: int, version: int | None) -> None:
        super().__init__(Range(stream, after), version=version)
        self.is_last = True

    @property
    def is_complete(self) -> bool:
        end = self.version if self.is_last else self.events[-1].version
        return len(self.events) > end - self._start()

    @property
    def is_overtaken(self) -> bool:
        """Whether a trim or a deletion has removed the start of the range."""
        begins, first = self._generation
        return begins > self.range.after or first is None or first > self.range.after + 1

    def _receive_page(self, events: list[Event], reply: dict[bytes, Reply], *, has_more: bool) -> None:
        super()._receive_page(events, reply, has_more=has_more)
        if self.is_loaded:
            return
        if self.is_lagging or (self.events and self.events[0].version < (self._generation.first or 0)):
            self.events = []  # the scan is stale, so the next request repeats it
        elif self.events:
            self.is_last = False
            self.is_loaded = True


def _as_text(stream: str | bytes | int) -> str:
    """Converts any id that redis-py can send."""
    if isinstance(stream, str):
        return stream
    return stream.decode() if isinstance(stream, bytes) else str(stream)


async def load(call: Call, histories: Sequence[History]) -> None:
    """Fills histories, with one round trip for the next page of all of them."""
    while histories:
        batch = histories[:_STREAMS_PER_REQUEST]
        streams = [history.range.stream for history in batch]
        replies = await call.send([history.request() for history in batch], streams=streams)
        for history, reply in zip(batch, replies, strict=True):
            history.receive(as_map(reply))
        histories = [history for history in histories if not history.is_loaded]
        if histories and all(history.is_lagging for history in batch):
            await call.wait_for_replica()


async def read(call: Call, ranges: Sequence[Range], allow_trimmed: bool) -> list[list[Event]]:
    histories = [History(wanted) for wanted in ranges]
    await load(call, histories)
    for history in histories:
        if not allow_trimmed and history.omits_events:
            raise TrimmedError(f"TRIMMED {history.stream} lacks events: pass allow_trimmed=True to read without them")
    return [history.events for history in histories]


async def current_versions(call: Call, streams: Sequence[str]) -> dict[str, int]:
    if not streams:
        return {}
    replies = await call.send([(b"ESVER", stream) for stream in streams], streams=streams)
    return {stream: as_version(reply) for stream, reply in zip(streams, replies, strict=True)}
