"""Checks that the store still has every event that the rebuild of a read model needs."""

from typing import NamedTuple

from .._concurrency.deadline import Deadline
from .._consumers.follower import Follower
from .._consumers.gaps import AllowExpired, GapPolicy, scope_of
from .._consumers.token import start_suffix_of
from .._errors import ExpiredError
from .._events import ERASED
from .._feed import ALL_EVENTS, Filter
from .._routing.pool import Pool
from .definition import Selection


class Needs(NamedTuple):
    """The events of a read model. Without a selection, any event may be needed."""

    selection: Selection | None
    has_on_deletion: bool

    def filter(self) -> Filter:
        if self.selection is None:
            return ALL_EVENTS
        return Filter(prefixes=sorted(self.selection.prefixes), names=sorted(self.selection.names | {ERASED}))


async def require_history(pool: Pool, name: str, needs: Needs, allow_expired: AllowExpired, timeout: float) -> str:
    """Returns the start of the check as a token's suffix, with which the rebuild receives the events of later trims.

    The timeout applies to each page.
    """
    gaps = GapPolicy(f"the read model {name!r}", allow_expired, scope_of(has_on_deletion=needs.has_on_deletion))
    if not gaps.complete:
        return ""
    follower = Follower(pool, needs.filter(), lambda: False, gaps, is_dry_run=True)
    token = ""
    try:
        while not (page := await follower.catch_up_from(token, Deadline(timeout))).caught_up:
            token = page.token
    except ExpiredError as error:
        advice = (
            "" if needs.selection else ". The checkpoint records no filter, so pass filter to check only its events"
        )
        raise ExpiredError(f"{error}. Nothing was cleared, and project needs the same allow_expired{advice}") from None
    return start_suffix_of(page.token)
