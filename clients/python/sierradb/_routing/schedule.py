"""Decides when a store asks for the topology of its cluster."""

import math
from collections.abc import Callable
from time import monotonic

_MIN_INTERVAL_SECONDS = 1
_MAX_INTERVAL_SECONDS = 30


class RefreshSchedule:
    """Doubles the interval while nothing changes. No refresh is due before the first `hasten`."""

    def __init__(self, clock: Callable[[], float] = monotonic) -> None:
        self._clock = clock
        self._began_at = -math.inf
        self._due_at = math.inf
        self._interval: float = _MIN_INTERVAL_SECONDS

    def is_due(self) -> bool:
        return self._clock() >= self._due_at

    def on_refresh(self) -> None:
        self._began_at = self._clock()
        self._due_at = self._began_at + self._interval
        self._interval = min(2 * self._interval, _MAX_INTERVAL_SECONDS)

    def hasten(self) -> None:
        self._interval = _MIN_INTERVAL_SECONDS
        self._due_at = self._began_at + _MIN_INTERVAL_SECONDS

    def stop(self) -> None:
        self._due_at = math.inf
