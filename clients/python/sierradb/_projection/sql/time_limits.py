"""Limits the time for which a connection to a database server can be silent."""

from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext

from ..._concurrency.deadline import Deadline
from ..._concurrency.watchdog import Watchdog
from .session import LOCK_WAIT_SECONDS

_REPLY_SECONDS = 15
_COMMIT_SECONDS = 45  # deferred triggers and synchronous replication take time
_STOPPING_REPLY_SECONDS = LOCK_WAIT_SECONDS + 1


class TimeLimits:
    """Lets a watchdog cut the connection. `descriptor` returns None if the connection has no open socket."""

    def __init__(
        self, descriptor: Callable[[], int | None], watchdog: Watchdog, is_stopped: Callable[[], bool]
    ) -> None:
        self.has_cut = False
        self._descriptor = descriptor
        self._watchdog = watchdog
        self._is_stopped = is_stopped

    def for_reply(self) -> AbstractContextManager[None]:
        return self._cut_after(_REPLY_SECONDS)

    def for_commit(self) -> AbstractContextManager[None]:
        return self._cut_after(_COMMIT_SECONDS)

    def cut_when(self, is_overdue: Callable[[], bool]) -> AbstractContextManager[None]:
        descriptor = self._descriptor()
        if descriptor is None:
            return nullcontext()
        return self._watchdog.watching(descriptor, is_overdue, self._on_cut)

    def _cut_after(self, seconds: float) -> AbstractContextManager[None]:
        limit, limit_after_stop = Deadline(seconds), Deadline(_STOPPING_REPLY_SECONDS)
        return self.cut_when(lambda: not limit.remaining() or (not limit_after_stop.remaining() and self._is_stopped()))

    def _on_cut(self) -> None:
        self.has_cut = True
