"""Computes a state from a stream, one page at a time."""

import inspect
from collections.abc import Callable
from types import CoroutineType

from .._errors import TrimmedError
from .._events import ERASED, Event
from .._protocol import EMPTY
from .._routing.call import Call
from .initial_state import Initial, new_state
from .reads import History, HistoryPage, Range, load
from .snapshots import SnapshotCache, Snapshots, warn_of_unsupported_state
from .state_json import StateFormat, UnsupportedState

type Evolve[T] = Callable[[T, Event], T]

_ASYNC_EVOLVE = "evolve must not be async: it only computes the next state from a state and an event"


class Overtaken(TrimmedError):
    """A trim or a deletion has removed events between two pages."""


class Fold[T]:
    """One call of `fold`. With or without snapshots, the result is that of a full replay."""

    def __init__(
        self,
        stream: str,
        initial: Initial[T],
        evolve: Evolve[T],
        snapshots: Snapshots | None,
        allow_trimmed: bool,
        allow_erased: bool,
    ) -> None:
        if not callable(evolve):
            raise TypeError(f"evolve must be a function of a state and an event, not {type(evolve).__name__}")
        if inspect.iscoroutinefunction(evolve):
            raise TypeError(_ASYNC_EVOLVE)
        if snapshots is not None and not isinstance(snapshots, Snapshots):
            raise TypeError(f"snapshots must be like Snapshots(name='wallet', version=1), not {snapshots!r}")
        self.stream = stream
        self.newest: Event | None = None  # the last event that the state reflects
        self._state = new_state(initial)
        self._allows_none = self._state is None
        self._evolve = evolve
        self._snapshots = snapshots
        self._format = StateFormat(self._state, evolve) if snapshots else None
        self._allow_trimmed = allow_trimmed
        self._allow_erased = bool(allow_erased)
        self._applied = 0
        self._is_complete = True

    async def run(self, call: Call, version: int | None = None, pin: Callable[[History], None] = lambda _: None) -> T:
        """Folds up to `version`, or else the current version. `pin` gets the first page before `evolve` runs."""
        cache = page = None
        requested = version
        if self._snapshots and self._format:
            # Learning the version before any other event is read ensures that a later erasure includes the last event.
            head = History(Range(self.stream, last=1), version=version)
            await load(call, [head])
            version = head.version
            if head.is_untrimmed and head.length >= self._snapshots.every:
                cache = SnapshotCache(call, head, self._snapshots, self._format)
                page = await self._resume(call, cache, version)
        page = page or await self._load(call, EMPTY, version)
        if not page.is_complete and version != requested:  # a trim may have removed all events up to that version
            cache = None
            page = await self._load(call, EMPTY, requested)
        pin(page)

        self._apply(page)
        while not page.is_last:
            page = await self._page_after(call, page)
            self._apply(page)

        is_from_snapshot = self.newest is not None and not self._applied
        if self._format is None or is_from_snapshot:
            return self._state
        return await self._read_back(call, self._format, cache)

    async def _read_back(self, call: Call, state_format: StateFormat, cache: SnapshotCache | None) -> T:
        """Returns the state as a snapshot would restore it, and stores that snapshot if one is due."""
        is_due = cache is not None and self._is_complete and self._applied >= cache.options.every
        if not is_due and not state_format.has_distinguishable_copies:
            return self._state  # the conversion would yield an identical copy, or be rejected
        state: T
        try:
            content, state = state_format.round_trip(self._state)
        except UnsupportedState as error:
            warn_of_unsupported_state(call, self.stream, error)
            return self._state
        if is_due and cache and self.newest:
            await cache.store(content, self.newest)
        return state

    async def _resume(self, call: Call, cache: SnapshotCache, version: int) -> HistoryPage | None:
        """Adopts the state of a valid snapshot, and returns the page that begins with the snapshot's last event."""
        snapshot = await cache.find(self._state, allow_erased=self._allow_erased)
        if snapshot is None:
            return None
        page = await self._load(call, snapshot.last_version - 1, version)
        if not page.is_untrimmed or not page.events or str(page.events[0].id) != snapshot.last_event_id:
            return None
        if page.events[0].name == ERASED:
            await cache.erase(snapshot.version)
            return None
        self._state = snapshot.state
        self.newest = page.events[0]
        return page

    async def _page_after(self, call: Call, previous: HistoryPage) -> HistoryPage:
        after = previous.events[-1].version
        page = await self._load(call, after, previous.version)
        if not page.is_complete:  # a trim during the scan can look like lost events, until the next request
            page = await self._load(call, after, previous.version)
        if page.is_overtaken:
            raise Overtaken(f"TRIMMED {self.stream} was trimmed or deleted during the fold: fold again")
        return page

    async def _load(self, call: Call, after: int, version: int | None) -> HistoryPage:
        page = HistoryPage(self.stream, after, version)
        await load(call, [page])
        return page

    def _apply(self, page: HistoryPage) -> None:
        if not page.is_complete:
            if not self._allow_trimmed:
                raise TrimmedError(f"TRIMMED {self.stream} lacks events: pass allow_trimmed=True to fold without them")
            self._is_complete = False
        if not self._allow_erased:
            page.require_no_erased_event()
        events = page.events
        if events and events[0] is self.newest:
            events = events[1:]  # the snapshot includes this event
        if events:
            self.newest = events[-1]
            self._applied += len(events)
        state, evolve = self._state, self._evolve
        for event in events:
            state = evolve(state, event)
            if state is None or type(state) is CoroutineType:
                self._check(state, event)
        self._state = state

    def _check(self, state: object, event: Event) -> None:
        if isinstance(state, CoroutineType):
            state.close()
            raise TypeError(_ASYNC_EVOLVE)
        if not self._allows_none:
            raise TypeError(
                f"evolve has returned None for {event.name}, version {event.version} of {event.stream!r}: "
                "return the state for every event, or start with None if None is a state"
            )
