"""Decides whether expired events concern a read model."""

from collections.abc import Sequence
from typing import NamedTuple
from uuid import UUID

from ._call import Call
from ._errors import ExpiredError, SierraError
from ._event_kinds import TOMBSTONES, is_application_stream
from ._events import ROW_FIELDS, Event, decode
from ._feed import Page
from ._protocol import Argument, Command, Reply, as_map
from ._token import next_sequences

_TOMBSTONE_KEY = UUID("65726173-6564-8000-8000-000000000000").int
_PARTITION_SHIFT = 46
_TOMBSTONES_PER_PAGE = 1000


class _Checked(NamedTuple):
    """No tombstone before the sequence `unread` matters to a read model that has reached `position`."""

    position: int = 0
    unread: int = 0
    last_expired: int = -1  # the highest sequence that these tombstones expire, in any stream


class ExpiryDetector:
    """Compares a read model's position with the tombstones, which have no event names, so only prefixes count.

    A read model that has not passed an expired event will miss that event. The detector reports this as soon as it
    reads the tombstone, and therefore remembers no tombstones.
    """

    def __init__(self, name: str, prefixes: Sequence[str]) -> None:
        self._name = name
        self._prefixes = tuple(prefixes) or ("",)
        self._checked: dict[int, _Checked] = {}

    def forget(self) -> None:
        """Lets the read model pass the same events again."""
        self._checked.clear()

    async def check(self, call: Call, token: str, page: Page) -> None:
        """Raises ExpiredError if a selected stream has expired events after the token, in the page's partitions."""
        starts = next_sequences(token)
        spans = {
            partition: span
            for partition, end in next_sequences(page.token).items()
            if (span := range(starts.get(partition, 0), end))
        }
        if not spans:
            return
        replies = await self._send(call, [_scan(partition, "+", 1) for partition in spans])  # usually none is new
        for (partition, span), reply in zip(spans.items(), replies, strict=True):
            if newest := _decode(reply):
                await self._check_partition(call, newest[0], span, _sequences_in(page, partition))
        if all(self._checked.get(partition, _Checked()).last_expired < span.start for partition, span in spans.items()):
            raise self._unexplained()

    async def _check_partition(self, call: Call, newest: Event, span: range, received: set[int]) -> None:
        checked = self._checked.get(newest.partition, _Checked())
        unread = max(span.start, checked.unread if checked.position <= span.start else 0)
        last_expired = checked.last_expired
        tombstones = [newest]
        while tombstones:
            for tombstone in tombstones:
                if streams := self._missed_streams(tombstone, span.start, received):
                    raise ExpiredError(
                        f"EXPIRED the read model {self._name!r} may need expired events of {streams}: "
                        "exclude these streams with the filter's prefixes, or pass allow_expired=True"
                    )
            last_expired = max(last_expired, *map(_last_expired, tombstones))
            oldest = tombstones[-1]
            if oldest.sequence <= unread or oldest.version == 0:
                break
            (reply,) = await self._send(call, [_scan(oldest.partition, oldest.version - 1, _TOMBSTONES_PER_PAGE)])
            tombstones = _decode(reply)
        self._checked[newest.partition] = _Checked(span.stop, newest.sequence + 1, last_expired)

    def _missed_streams(self, tombstone: Event, position: int, received: set[int]) -> str | None:
        fields = tombstone.data
        if tombstone.name == "StreamTrimmed" and fields["first_version"] <= fields["last_version"]:
            streams = fields["stream"]
            is_selected = streams.startswith(self._prefixes) and is_application_stream(streams)
            first = fields["last_sequence"]  # other streams have events in between
        elif tombstone.name == "PrefixExpired":
            streams = fields["prefix"] + "*"
            is_selected = any(_overlaps(each, fields["prefix"], fields.get("except", ())) for each in self._prefixes)
            first = fields["first_sequence"]
        else:
            return None
        ahead = range(max(first, position), fields["last_sequence"] + 1)
        return streams if is_selected and any(sequence not in received for sequence in ahead) else None

    async def _send(self, call: Call, scans: Sequence[Command]) -> list[Reply]:
        try:
            return await call.send(scans)
        except SierraError as error:
            if error.code != "NOPERM":
                raise
            raise self._unexplained() from error

    def _unexplained(self) -> ExpiredError:
        return ExpiredError(
            f"EXPIRED the read model {self._name!r} would skip expired or lost events, and no tombstone names their "
            f"streams: let the user read the stream {TOMBSTONES}, or pass allow_expired=True"
        )


def _last_expired(tombstone: Event) -> int:
    if tombstone.name == "StreamErased":
        return -1
    return int(max(tombstone.data["last_sequence"], tombstone.data.get("snapshots_end", 0) - 1))


def _overlaps(selected: str, expired: str, exceptions: Sequence[str]) -> bool:
    """Returns whether a retention policy may cover a selected stream. No policy covers streams that begin with $."""
    if selected.startswith("$") or expired.startswith("$"):
        return False
    if any(pattern.endswith("*") and selected.startswith(pattern[:-1]) for pattern in exceptions):
        return False
    return selected.startswith(expired) or expired.startswith(selected)


def _sequences_in(page: Page, partition: int) -> set[int]:
    return {event.sequence for event in page.events if event.partition == partition}


def _scan(partition: int, newest: Argument, count: int) -> Command:
    key = str(UUID(int=_TOMBSTONE_KEY | partition << _PARTITION_SHIFT))
    fields = ("FIELDS", len(ROW_FIELDS), *ROW_FIELDS)
    return "ESCAN", TOMBSTONES, newest, "-", "PARTITION_KEY", key, "COUNT", count, *fields


def _decode(reply: Reply) -> list[Event]:
    return [decode(TOMBSTONES, row) for row in as_map(reply)[b"events"]]
