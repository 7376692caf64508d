"""Waits until a read model shows a decision."""

from collections.abc import Sequence
from typing import Any

from .._concurrency.deadline import Deadline, require_seconds
from .._consumers.token import next_sequences
from .._decision import Outcome
from .._errors import ReadModelTimeoutError
from .._routing.pool import Pool
from .checkpoint import diverged, require_complete, require_name
from .checkpoint_polls import Polls, Reading, polls_of
from .sql.session import Db
from .tables import parse_table_names

_FIRST_PAUSE_SECONDS = 0.002
_MAX_PAUSE_SECONDS = 0.05
_SILENT = "the database does not answer"
_LAGGING = "the read model lags or is not running"


class ReadModelWait:
    def __init__(
        self, pool: Pool, name: str, db: Db, outcome: Outcome[Any], timeout: float, tables: Sequence[str] | None
    ) -> None:
        self._name = require_name(name)
        self._positions = _positions_of(outcome)
        self._timeout = require_seconds("timeout", timeout)
        self._deadline = Deadline(timeout)
        self._pool = pool
        self._db = db
        self._tables = None if tables is None else parse_table_names(tables)

    async def run(self) -> None:
        async with polls_of(self._pool, self._name, self._db, self._tables) as polls:
            if self._positions:
                await self._wait(polls)

    async def _wait(self, polls: Polls) -> None:
        pause = 0.0
        while reading := await polls.next(min(pause, self._deadline.remaining()), self._deadline):
            obstacle = self._obstacle_in(reading)
            is_last = not self._deadline.remaining()
            if (obstacle is None or is_last) and await reading.is_diverged(self._pool):
                await self._fail_unless_replaced(reading, polls)
                obstacle = _LAGGING
            if obstacle is None:
                return
            if is_last:
                raise self._timed_out(obstacle)
            pause = min(max(2 * pause, _FIRST_PAUSE_SECONDS), _MAX_PAUSE_SECONDS)
        raise self._timed_out(_SILENT)

    def _obstacle_in(self, reading: Reading) -> str | None:
        """Returns why the decision is not visible yet, or None."""
        if reading.token is None:
            return reading.obstacle
        require_complete(self._name, reading.token)
        passed = next_sequences(reading.token)
        is_visible = all(passed.get(partition, 0) > sequence for partition, sequence in self._positions.items())
        return None if is_visible else _LAGGING

    async def _fail_unless_replaced(self, checked: Reading, polls: Polls) -> None:
        """A reset may have replaced the token during the check."""
        reading = await polls.next(0, self._deadline)
        if reading is None or reading.token == checked.token:
            raise diverged(self._name)

    def _timed_out(self, obstacle: str) -> ReadModelTimeoutError:
        return ReadModelTimeoutError(
            f"TIMEOUT the decision is stored, but not visible in {self._name!r} after {self._timeout:g} s: {obstacle}"
        )


def _positions_of(outcome: Outcome[Any]) -> dict[int, int]:
    """Returns the sequence that the read model must pass in each partition."""
    if not isinstance(outcome, Outcome):
        raise TypeError(f"wait_for needs the Outcome that execute returns, not {type(outcome).__name__}")
    read = {} if outcome.versions else getattr(outcome, "read_positions", {})  # absent in a pickle from 0.9.0
    positions = {int(partition): sequence for partition, sequence in read.items()}  # JSON has only strings as keys
    if outcome.partition is not None and outcome.sequence is not None:
        positions[outcome.partition] = max(outcome.sequence, positions.get(outcome.partition, 0))
    elif outcome.versions:
        raise ValueError("the outcome has events, but lacks their partition and sequence")
    return positions
