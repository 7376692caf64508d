"""Tells the server which missing events stop a consumer, and explains the server's verdict."""

import re
from datetime import UTC, datetime
from typing import Literal

from .._errors import ExpiredError, SierraError
from .._protocol import Command

type AllowExpired = bool | datetime
type Scope = Literal["STREAMS", "HISTORY"] | None  # what a consumer needs from before its start

_NEEDS_UPGRADE = "checking this needs SierraDB 0.12.0 on every node"
_ACCEPTANCE = "; to accept this gap, pass ALLOWEXPIRED "
_UNKNOWN_OPTION = re.compile(r"INVALIDARG .*but got '(SINCE|ALLOWEXPIRED)'")


def scope_of(*, has_on_deletion: bool) -> Scope:
    return "STREAMS" if has_on_deletion else "HISTORY"


class GapPolicy:
    def __init__(self, consumer: str, allow_expired: AllowExpired, scope: Scope = None) -> None:
        """`consumer` is the subject of the messages."""
        self._consumer = consumer
        self._scope = scope
        self.accepted = _time_arguments(allow_expired)
        self.complete: Command = ("COMPLETE",) if self.accepted or not allow_expired else ()
        self.arguments: Command = (*self.complete, *([scope] if scope and self.complete else []), *self.accepted)
        self.needs_erased = scope == "HISTORY" and bool(self.complete)

    def explain(self, error: SierraError) -> ExpiredError | None:
        """Returns the error with the client's advice instead of the server's, or None if it concerns no gap."""
        if error.code != "EXPIRED" and not is_unknown_option(error):
            return None
        cause, _, time = str(error).removeprefix("EXPIRED ").rpartition(_ACCEPTANCE)
        if not cause:
            return ExpiredError(f"EXPIRED {self._consumer} may miss expired or erased events: {_NEEDS_UPGRADE}")
        advice = f'To accept this gap, pass allow_expired=datetime.fromisoformat("{time}")'
        if self._scope == "HISTORY":
            advice += (
                ". To rebuild after erasures and deleted streams, pass on_deletion to project and raise the filter's "
                "version"
            )
        return ExpiredError(f"EXPIRED {self._consumer} has a gap: {cause}. {advice}")


def is_unknown_option(error: SierraError) -> bool:
    """Returns whether a node of 0.11.0 has rejected a poll."""
    return _UNKNOWN_OPTION.match(str(error)) is not None


def _time_arguments(allow_expired: AllowExpired) -> Command:
    if isinstance(allow_expired, datetime) and allow_expired.utcoffset() is not None:
        return "ALLOWEXPIRED", allow_expired.astimezone(UTC).isoformat(timespec="milliseconds")
    if allow_expired not in (True, False, None):
        raise ValueError(f"allow_expired must be True, False or a datetime with a time zone, not {allow_expired!r}")
    return ()
