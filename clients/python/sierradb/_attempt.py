"""The reads and writes of one run of a decision."""

from collections import Counter
from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta

from ._errors import SierraError, TrimmedError, WrongVersionError
from ._events import Event, NewEvent, reparse
from ._metadata import Metadata
from ._protocol import EMPTY, Command
from ._routing.call import Call, log
from ._streams.fold import Fold, Overtaken
from ._streams.reads import History, Range, current_versions, load
from ._streams.writes import Appended, Write, commit, condition, try_append_many


class Attempt:
    """Collects writes, and stores them only if no stream that was read has changed."""

    def __init__(self, call: Call, metadata: Metadata, earlier: Mapping[Range, History]) -> None:
        self.is_finished = False
        self.contended_stream: str | None = None  # the cause of a conflict, if known
        self._call = call
        self._metadata = metadata
        self._earlier = earlier
        self._histories: dict[Range, History] = {}
        self._folded: list[Event] = []  # the newest event of each fold
        self._versions: dict[str, int] = {}
        self._existing: set[str] = set()
        self._partition_key: bytes | None = None  # of the stream that was read last
        self._is_consistent = True
        self._writes: list[Write] = []

    def __enter__(self) -> Attempt:
        return self

    def __exit__(self, *exception: object) -> None:
        self.is_finished = True

    def successor(self) -> Attempt:
        """Returns the attempt after a conflict, which reads only new events."""
        for history in self._histories.values():
            reparse(history.events)  # now, because any time between the read and the commit invites another conflict
        return Attempt(self._call, self._metadata, self._histories)

    async def read(self, ranges: Sequence[Range], allow_trimmed: bool, allow_erased: bool) -> list[list[Event]]:
        missing = [
            History(wanted, version=self._versions.get(wanted.stream), earlier=self._earlier.get(wanted))
            for wanted in ranges
            if wanted not in self._histories
        ]
        await load(self._call, missing)
        for history in missing:
            self._histories[history.range] = history
            self._pin(history)
        return [self._events(wanted, allow_trimmed, allow_erased) for wanted in ranges]

    async def fold[T](self, fold: Fold[T]) -> T:
        try:
            return await fold.run(self._call, self._versions.get(fold.stream), self._pin)
        except Overtaken:
            self._is_consistent = False
            raise
        finally:
            if fold.newest:
                self._folded.append(fold.newest)

    def append(self, stream: str, events: Sequence[NewEvent]) -> None:
        self._writes += [Write.append(stream, event, self._metadata) for event in events]

    def set_deadline(self, stream: str, after: timedelta | datetime, event: NewEvent) -> None:
        self._writes.append(Write.deadline(stream, after, event, self._metadata))

    def cancel_deadline(self, stream: str) -> None:
        self._writes.append(Write.deadline_cancellation(stream))

    def is_unused(self) -> bool:
        return not self._writes and not self._versions

    def updated_streams(self) -> list[str]:
        """Returns the streams to which the attempt appends at an expected version."""
        return [write.stream for write in self._writes if write.is_append and write.stream in self._versions]

    def read_positions(self) -> dict[int, int]:
        """Returns the sequence of the newest event that was read in each partition."""
        positions: dict[int, int] = {}
        read = [history.events[-1] for history in self._histories.values() if history.events]
        for newest in read + self._folded:
            positions[newest.partition] = max(newest.sequence, positions.get(newest.partition, 0))
        return positions

    async def pin_versions(self) -> dict[str, int]:
        """Returns the versions that the appends will get. Streams that were not read become conditions too."""
        counts = Counter(write.stream for write in self._writes if write.is_append)
        unread = [stream for stream in counts if stream not in self._versions]
        self._versions.update(await current_versions(self._call, unread))
        return {stream: self._versions[stream] + count for stream, count in counts.items()}

    async def is_current(self) -> bool:
        """Returns whether all reads show the same instant, which no transaction checks if nothing is written."""
        if not self._is_consistent:
            return False
        versions = dict(self._versions)
        return len(versions) < 2 or await current_versions(self._call, list(versions)) == versions

    async def commit(self) -> Appended | None:
        """Returns None after a conflict."""
        if not self._is_consistent:
            return None
        if not self._writes:
            return Appended({}) if await self.is_current() else None
        previous = await self._versions_before_commit()
        try:
            written = await self._store()
        except WrongVersionError as error:
            self.contended_stream = error.stream
            return None
        for stream, version in written.versions.items():
            if version <= previous.get(stream, EMPTY):
                log.warning(
                    "a decision has repeated an event id of %r, so nothing was stored and its result may be wrong: "
                    "to recognize a repeated request, pass a key to execute",
                    stream,
                )
        return written

    async def _store(self) -> Appended:
        """Needs no MULTI if the attempt only appends to the one stream that it has read."""
        if self._partition_key and len(self._versions) == 1:
            ((stream, version),) = self._versions.items()
            if all(write.is_append and write.stream == stream for write in self._writes):
                exists = stream in self._existing
                if appended := await try_append_many(self._call, self._partition_key, self._writes, version, exists):
                    return appended
        return await commit(self._call, self._checks(), self._writes, self._versions)

    def _pin(self, history: History) -> None:
        """Makes the commit depend on the version and the existence of a stream."""
        stream = history.range.stream
        self._partition_key = history.partition_key
        if self._versions.setdefault(stream, history.version) != history.version:
            self._is_consistent = False  # concurrent reads of the stream have seen different versions
        if history.exists:
            self._existing.add(stream)

    def _events(self, wanted: Range, allow_trimmed: bool, allow_erased: bool) -> list[Event]:
        history = self._histories[wanted]
        if not allow_trimmed and not history.is_complete:
            raise TrimmedError(f"TRIMMED {wanted.stream} lacks events: pass allow_trimmed=True to decide without them")
        if not allow_erased:
            history.require_no_erased_event()
        return list(history.events)

    def _checks(self) -> list[Command]:
        """Returns at least one ECHECK for each stream, since ECHECK also stops the writes after a rejected MULTI."""
        appended = {write.stream for write in self._writes if write.is_append}
        checks: list[Command] = []
        for stream, version in self._versions.items():
            exists = stream in self._existing
            if exists:
                checks.append((b"ECHECK", stream, b"exists"))  # deleting a stream does not change its version
            if not exists or stream not in appended:
                checks.append((b"ECHECK", stream, condition(version)))
        return checks

    async def _versions_before_commit(self) -> dict[str, int]:
        """Returns the versions that reveal a repeated event id, for which the server reports the original version."""
        unread = {write.stream for write in self._writes if write.has_callers_id and write.stream not in self._versions}
        if not unread:
            return self._versions
        try:
            return self._versions | await current_versions(self._call, list(unread))
        except SierraError as error:
            if error.code != "NOPERM":
                raise
            return self._versions
