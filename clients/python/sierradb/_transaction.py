from datetime import timedelta
from typing import Any, NamedTuple

from ._connection import Retries, fields, millis
from ._errors import TrimmedError, WrongVersionError
from ._events import FIELDS, Event, NewEvent, decode, encode


class History(NamedTuple):
    events: list[Event]
    version: int
    is_complete: bool


def load(retries: Retries, stream: str) -> History:
    """Reads a stream up to the version that the partition's leader reports."""
    events: list[Event] = []
    version = None
    while True:
        scan = ["ESCAN", stream, events[-1].version + 1 if events else 0, "+", "COUNT", 1000, *FIELDS]
        latest, life, page = retries.send(["ESVER", stream], ["ESLIFE", stream], scan)
        version = latest if version is None else version  # a node may never reach the latest version of a busy stream
        if version is None:
            return History([], -1, True)
        life, page = fields(life), fields(page)
        events += map(decode, page[b"events"])
        first, last = life[b"first_version"], life[b"last_version"]
        is_short = first is not None and first <= version and (not events or events[-1].version < version)
        if last is None or last < version or (is_short and not page[b"has_more"]):
            retries.pause("the node lags, or the stream's last event is lost")
        elif not page[b"has_more"]:
            events = [event for event in events if life[b"begins"] <= event.version <= version]
            return History(events, version, len(events) > version - life[b"begins"])


def commit(retries: Retries, checks: list[Any], writes: list[Any], versions: dict[str, int]) -> Any:
    """Runs a transaction whose writes follow the given versions, and returns the reply to the last write."""
    retries.send(["MULTI"], ["EXEC"])  # writes behind a rejected MULTI could run one by one
    commands = [["MULTI"], *checks]
    for stream, command in writes:
        if stream in versions:
            command = [*command, "EXPECTED_VERSION", _expected(versions[stream])]
            versions[stream] += command[0] == "EAPPEND"
        commands.append(command)
    return retries.send(*commands, ["EXEC"])[-1][-1]


def _expected(version: int) -> int | str:
    return "empty" if version < 0 else version


class Transaction:
    """One attempt of a decision. All its streams need a common tag, such as `{show-1}`."""

    def __init__(self, retries: Retries) -> None:
        self._retries = retries
        self._reads: dict[str, History] = {}
        self._writes: list[tuple[str, list[Any]]] = []

    def read(self, stream: str, *, allow_trimmed: bool = False) -> list[Event]:
        """Returns the stored events, without this attempt's appends. The decision runs again if the stream changes."""
        if stream not in self._reads:
            self._reads[stream] = load(self._retries, stream)
        if not self._reads[stream].is_complete and not allow_trimmed:
            raise TrimmedError(f"TRIMMED {stream} lacks events: pass allow_trimmed=True to decide without them")
        return list(self._reads[stream].events)

    def append(self, stream: str, *events: NewEvent) -> None:
        """Appends events when the decision returns."""
        self._writes += [(stream, ["EAPPEND", stream, *encode(event)]) for event in events]

    def set_deadline(self, stream: str, after: timedelta, event: NewEvent) -> None:
        """Makes the server append an event later, unless the stream gets another event first."""
        self._writes.append((stream, ["ELATER", f"+{millis(after)}ms", stream, *encode(event)]))

    def _is_current(self) -> bool:
        """Returns whether all reads show the same instant, which a decision without writes must check itself."""
        if len(self._reads) < 2:
            return True
        latest = self._retries.send(*(["ESVER", stream] for stream in self._reads))
        return latest == [None if read.version < 0 else read.version for read in self._reads.values()]

    def _commit(self) -> bool:
        """Returns False after a conflict."""
        if not self._writes:
            return self._is_current()
        versions = {stream: read.version for stream, read in self._reads.items()}
        checks = [["ECHECK", stream, _expected(version)] for stream, version in versions.items()]
        # Deleting a stream does not change its version.
        checks += [["ECHECK", stream, "exists"] for stream, read in self._reads.items() if read.events]
        try:
            commit(self._retries, checks, self._writes, versions)
        except WrongVersionError:
            return False
        return True
