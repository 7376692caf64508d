"""The pauses and warnings between the attempts to use a read model's database."""

import random

from .._concurrency.deadline import Deadline
from .._routing.call import log
from .._routing.pool import Pool
from .sql.session import Contention, TemporaryFailure

_FIRST_SECONDS = 0.02
_MAX_SECONDS = 1
_WARNING_INTERVAL_SECONDS = 10


class Backoff:
    def __init__(self, pool: Pool, name: str, deadline: Deadline) -> None:
        self._pool = pool
        self._name = name
        self._deadline = deadline
        self._seconds = _FIRST_SECONDS
        self._next_warning = Deadline(0)

    def on_success(self) -> None:
        self._seconds = _FIRST_SECONDS

    async def pause_after(self, failure: TemporaryFailure) -> None:
        if isinstance(failure, Contention):  # the database works, and has already made the caller wait
            self.on_success()
        elif not self._next_warning.remaining() and self._deadline.remaining():
            log.warning("the read model %r is retrying after a database error: %s", self._name, failure)
            self._next_warning = Deadline(_WARNING_INTERVAL_SECONDS)
        await self._pool.sleep_until(self._deadline.within(random.uniform(self._seconds / 2, self._seconds)))
        self._seconds = min(2 * self._seconds, _MAX_SECONDS)
