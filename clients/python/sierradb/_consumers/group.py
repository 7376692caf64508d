"""What a worker can learn about its group without joining."""

import re
from collections.abc import Callable
from time import monotonic
from typing import NamedTuple

from .._concurrency.deadline import Deadline
from .._errors import SierraError
from .._protocol import as_map
from .._routing.call import Call, log
from .._routing.pool import Pool

_LOOKUP_SECONDS = 5
_CHECK_INTERVAL_SECONDS = 2
_VACANCY_SECONDS = 600  # outlasts a restart of the newer release


class _Info(NamedTuple):
    filter_version: int
    members: int
    max_deliveries: int
    backoff: int


def is_superseded(error: SierraError, filter_version: int) -> bool:
    """Returns whether a poll has failed because the group has a newer filter."""
    current = re.search(r"poll with a FILTERVERSION above (\d+)$", str(error))
    return current is not None and int(current[1]) > filter_version


class Group:
    def __init__(self, pool: Pool, name: str, is_stopped: Callable[[], bool]) -> None:
        self._pool = pool
        self._name = name
        self._is_stopped = is_stopped

    async def compare_delivery_limit(self, wanted: int) -> None:
        try:
            info = await self._look_up()
        except SierraError as error:
            log.info("cannot check the delivery limit of the group %r: %s", self._name, error)
            return
        if info and info.max_deliveries != wanted:
            log.warning(
                "max_deliveries is %d, but the group %r keeps its delivery limit (%s). To change the limit, run: %s",
                wanted,
                self._name,
                info.max_deliveries or "none",
                f"EGROUP {self._name} MAXDELIVERIES {wanted} BACKOFF {info.backoff}",
            )

    async def wait_for_rollback(self, filter_version: int) -> None:
        """Waits until a superseded worker may poll again, or stops. An earlier poll could roll the filter back."""
        log.warning(
            "a newer filter has superseded version %d in the group %r: "
            "this worker waits for a rollback, or until the group has had no members for ten minutes",
            filter_version,
            self._name,
        )
        occupied_at = monotonic()
        has_warned = False
        while await self._pool.sleep_until(Deadline(_CHECK_INTERVAL_SECONDS, self._is_stopped)):
            try:
                info = await self._look_up()
            except SierraError as error:
                if not has_warned and not self._is_stopped():
                    log.warning("cannot check the group %r, so this worker keeps waiting: %s", self._name, error)
                    has_warned = True
                occupied_at = monotonic()
                continue
            if info and info.members:
                occupied_at = monotonic()
            if not info or info.filter_version <= filter_version or monotonic() - occupied_at >= _VACANCY_SECONDS:
                log.warning("resuming work in the group %r with filter version %d", self._name, filter_version)
                return

    async def _look_up(self) -> _Info | None:
        """Returns None if the group does not exist."""
        call = Call(self._pool, Deadline(_LOOKUP_SECONDS, self._is_stopped), is_consumer=True)
        try:
            (reply,) = await call.send([("EGROUP", self._name, "INFO")])
        except SierraError as error:
            if error.code == "NOTFOUND":
                return None
            if error.code == "NOPERM":  # a worker need not have the permission for EGROUP
                return await self._find_in_list(call)
            raise
        info = as_map(reply)
        return _Info(info[b"filter_version"], info[b"members"], info[b"max_deliveries"], info[b"backoff"])

    async def _find_in_list(self, call: Call) -> _Info | None:
        (groups,) = await call.send([("ESUBS", "GROUPS")])
        for group in map(as_map, groups):
            if group[b"group"].decode() == self._name:
                version = as_map(group[b"filter"])[b"version"]
                return _Info(version, len(group[b"members"]), group.get(b"max_deliveries") or 0, group[b"backoff"])
        return None
