"""Decides whether expired events concern a consumer."""

from collections.abc import Sequence
from datetime import datetime, timedelta
from typing import NamedTuple
from uuid import UUID

from .._errors import ExpiredError, SierraError
from .._event_kinds import TOMBSTONES
from .._events import EPOCH, ROW_FIELDS, Event, decode
from .._feed import Page
from .._protocol import Argument, Command, Reply, as_map
from .._routing.call import Call
from .token import next_sequences

EXCLUDE_OR_ALLOW = "exclude these streams with the filter's prefixes, or pass allow_expired=True"

_NEVER_MISSED = ("$", "request:")  # the prefixes of system streams and receipts
_TOMBSTONE_KEY = UUID("65726173-6564-8000-8000-000000000000").int
_PARTITION_SHIFT = 46
_TOMBSTONES_PER_PAGE = 1000


class _Checked(NamedTuple):
    """No tombstone before the sequence `unread` matters to a consumer that has reached `position`."""

    position: int = 0
    unread: int = 0
    last_expired: int = -1  # the highest sequence that these tombstones expire, in any stream


class ExpiryDetector:
    """Compares a consumer's position with the tombstones, which have no event names, so only prefixes count.

    A consumer that has not passed an expired event will miss that event. The detector reports this as soon as it
    reads the tombstone, and therefore remembers no tombstones.
    """

    def __init__(self, consumer: str, prefixes: Sequence[str]) -> None:
        """`consumer` is the subject of the messages."""
        self._consumer = consumer
        self._prefixes = tuple(prefixes) or ("",)
        self._checked: dict[int, _Checked] = {}

    def forget(self) -> None:
        """Lets the consumer pass the same events again."""
        self._checked.clear()

    async def check(self, call: Call, token: str, page: Page, since: datetime | None = None) -> None:
        """Raises ExpiredError if a selected stream has expired events after the token, in the page's partitions.

        A consumer that starts at the time `since` needs no earlier events.
        """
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
                await self._check_partition(call, newest[0], span, _sequences_in(page, partition), since)
        if all(self._checked.get(partition, _Checked()).last_expired < span.start for partition, span in spans.items()):
            raise self._unexplained()

    async def _check_partition(
        self, call: Call, newest: Event, span: range, received: set[int], since: datetime | None
    ) -> None:
        checked = self._checked.get(newest.partition, _Checked())
        unread = max(span.start, checked.unread if checked.position <= span.start else 0)
        last_expired = checked.last_expired
        tombstones = [newest]
        while tombstones:
            for tombstone in tombstones:
                streams = self._missed_streams(tombstone, span.start, received)
                if streams and (since is None or _latest_time(tombstone) >= since):
                    raise ExpiredError(
                        f"EXPIRED {self._consumer} may need expired events of {streams}: {EXCLUDE_OR_ALLOW}"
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
            is_selected = (
                streams.startswith(self._prefixes) and not streams.startswith(_NEVER_MISSED) and streams[-1] != "~"
            )
            first = fields["last_sequence"]  # other streams have events in between
        elif tombstone.name == "PrefixExpired":
            streams = fields["prefix"] + "*"
            is_selected = any(_overlaps(each, fields["prefix"], fields.get("except", ())) for each in self._prefixes)
            first = fields["first_sequence"]
        else:
            return None
        end = fields["last_sequence"] + 1
        ahead = range(max(first, position), min(end, fields.get("events_end", end)))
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
            f"EXPIRED {self._consumer} would skip expired or lost events, and no tombstone names their "
            f"streams: let the user read the stream {TOMBSTONES}, or pass allow_expired=True"
        )


async def may_read_tombstones(call: Call) -> bool:
    """Returns False if the feed omits the tombstones, for lack of a permission."""
    try:
        await call.send([_scan(0, "+", 1)])
    except SierraError as error:
        if error.code != "NOPERM":
            raise
        return TOMBSTONES not in str(error)  # the user may lack only the command
    return True


def _last_expired(tombstone: Event) -> int:
    if tombstone.name == "StreamErased":
        return -1
    return int(max(tombstone.data["last_sequence"], tombstone.data.get("snapshots_end", 0) - 1))


def _latest_time(tombstone: Event) -> datetime:
    """Returns a time after which none of the tombstone's events was stored."""
    millis = tombstone.data.get("latest_time")
    return tombstone.time if millis is None else EPOCH + timedelta(milliseconds=millis)


def _overlaps(selected: str, expired: str, exceptions: Sequence[str]) -> bool:
    """Returns whether a retention policy may cover a selected stream of the application."""
    if selected.startswith(_NEVER_MISSED) or expired.startswith(_NEVER_MISSED):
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
