"""The time limits of a call and of each request."""

from collections.abc import Callable
from numbers import Real
from time import monotonic

# A request notices a stop only after this time. A healthy poll ends sooner, so a stopping worker can release its page.
_STOP_CHECK_SECONDS = 2

STOP_POLL_SECONDS = 0.05  # how soon any other wait notices a stop


def require_seconds(name: str, value: object) -> float:
    if not isinstance(value, Real):
        raise TypeError(f"{name} must be a number of seconds, not {value!r}")
    if not float(value) >= 0:
        raise ValueError(f"{name} must be at least 0 seconds, not {value}")
    return float(value)


class Deadline:
    """Passes after a time, or as soon as `is_stopped` returns true."""

    __slots__ = ("_end", "_is_stopped")

    def __init__(self, seconds: float, is_stopped: Callable[[], bool] | None = None) -> None:
        self._end = monotonic() + seconds
        self._is_stopped = is_stopped

    def is_stopped(self) -> bool:
        return self._is_stopped is not None and self._is_stopped()

    def remaining(self) -> float:
        """Returns the seconds that are left, or 0."""
        if self._is_stopped and self._is_stopped():
            return 0
        seconds = self._end - monotonic()
        return seconds if seconds > 0 else 0

    def extend(self, seconds: float) -> None:
        self._end += seconds

    def within(self, seconds: float) -> Deadline:
        """Returns a deadline that passes after `seconds` at the latest."""
        return Deadline(min(seconds, self._end - monotonic()), self._is_stopped)

    def timeout(self) -> float:
        """Returns the seconds that are left, or raises TimeoutError."""
        seconds = self.remaining()
        if not seconds:
            raise TimeoutError("no reply in time")
        return seconds

    def next_check(self) -> float:
        """Returns how long to wait before calling this method again, or raises TimeoutError."""
        return min(self.timeout(), _STOP_CHECK_SECONDS)
