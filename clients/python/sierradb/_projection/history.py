"""Checks that the store still has every event that the rebuild of a read model needs."""

from typing import NamedTuple

from .._concurrency.deadline import Deadline
from .._consumers.follower import Follower
from .._errors import ExpiredError
from .._events import ERASED
from .._feed import Filter
from .._routing.pool import Pool
from .definition import Selection


class Needs(NamedTuple):
    """The events of a read model. Without a selection, any event may be needed."""

    selection: Selection | None
    has_on_deletion: bool

    def erased_event(self, stream: str, name: str) -> bool:
        return not self.has_on_deletion and (self.selection is None or self.selection.matches(stream, name))


async def require_history(pool: Pool, name: str, needs: Needs, timeout: float) -> None:
    """Reads only erased events, because a page reports expired events whatever its filter.

    The timeout applies to each page.
    """
    filter = Filter(prefixes=sorted(needs.selection.prefixes) if needs.selection else (), names=[ERASED])
    follower = Follower(
        pool, filter, lambda: False, allow_expired=False, read_model=name, needs_erased=needs.erased_event
    )
    token = ""
    try:
        while not (page := await follower.catch_up_from(token, Deadline(timeout))).caught_up:
            token = page.token
    except ExpiredError as error:
        advice = (
            "" if needs.selection else ". The checkpoint records no filter, so pass filter to check only its events"
        )
        raise ExpiredError(f"{error}. Nothing was cleared{advice}") from None
