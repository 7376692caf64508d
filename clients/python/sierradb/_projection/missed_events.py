"""Searches the events that a read model has passed for those that a wider filter adds."""

from collections.abc import Callable, Iterable, Iterator

from .._concurrency.deadline import Deadline
from .._consumers.follower import Follower
from .._consumers.gaps import GapPolicy
from .._consumers.token import is_before, next_sequences
from .._errors import MissedEventsError
from .._event_kinds import is_application_event
from .._events import ERASED, Event
from .._feed import Filter
from .._routing.pool import Pool
from .definition import Selection


class MissedEventSearch:
    """Continues where it has stopped, so that little remains to be searched under the checkpoint's lock."""

    def __init__(
        self, pool: Pool, name: str, old: Selection, new: Selection, is_stopped: Callable[[], bool], gaps: GapPolicy
    ) -> None:
        self.old = old
        self._new = new
        self._name = name
        self._first_added: dict[int, Event] = {}  # by partition, also beyond the checkpoint, which advances
        self._tokens = {Follower(pool, filter, is_stopped, gaps): "" for filter in _filters_of_additions(old, new)}

    async def require_none_before(self, checkpoint: str, deadline: Deadline) -> None:
        """Raises MissedEventsError, or RetryTimeoutError if the search is unfinished."""
        passed = next_sequences(checkpoint)
        self._require_none_in(passed)
        for follower, token in self._tokens.items():
            while is_before(token, checkpoint):
                page = await follower.catch_up_from(token, deadline)
                token = self._tokens[follower] = page.token
                self._remember(page.events)
                self._require_none_in(passed)
                if page.caught_up:  # after a restore, the checkpoint can be beyond the end
                    break

    def _is_added(self, stream: str, name: str) -> bool:
        return self._new.matches(stream, name) and not self.old.matches(stream, name)

    def _remember(self, events: Iterable[Event]) -> None:
        for event in events:
            first = self._first_added.get(event.partition)
            is_first = first is None or event.sequence < first.sequence
            if is_first and self._is_added(event.stream, event.name) and is_application_event(event):
                self._first_added[event.partition] = event

    def _require_none_in(self, passed: dict[int, int]) -> None:
        for event in self._first_added.values():
            if event.sequence < passed.get(event.partition, 0):
                raise MissedEventsError(
                    f"MISSED the read model {self._name!r} has already passed {event.name}, version {event.version} of "
                    f"{event.stream!r}, which the new filter adds. Call reset with the new filter, or rebuild the "
                    "read model under a new name, into new tables"
                )


def _filters_of_additions(old: Selection, new: Selection) -> Iterator[Filter]:
    """Avoids the events of the old filter where a filter can express that."""
    if added_names := new.names - old.names:
        yield Filter(prefixes=sorted(new.prefixes), names=sorted(added_names | {ERASED}))
    added_prefixes = [prefix for prefix in sorted(new.prefixes) or [""] if not old.has_prefix_of(prefix)]
    if added_prefixes and (kept_names := new.names & old.names):
        yield Filter(prefixes=added_prefixes if new.prefixes else (), names=sorted(kept_names | {ERASED}))
