"""Remembers that the server has rejected a shortcut."""

import math
from time import monotonic

_SUSPENSION_SECONDS = 60


class Shortcut:
    """A command that replaces several others. A suspension expires, because permissions change."""

    def __init__(self) -> None:
        self._resumes_at = -math.inf

    def is_available(self) -> bool:
        return monotonic() >= self._resumes_at

    def suspend(self) -> None:
        self._resumes_at = monotonic() + _SUSPENSION_SECONDS
