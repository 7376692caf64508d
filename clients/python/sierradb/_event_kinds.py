"""Distinguishes the application's events from the records of the server and the clients."""

from ._decision import RECEIPT
from ._events import ERASED, Event

TOMBSTONES = "$erased"
DELETIONS = ("StreamErased", "StreamTrimmed")

_SYSTEM_STREAMS = (TOMBSTONES, "$users", "$retention")
_SYSTEM_PREFIXES = ("$group-", "$processor-", "$pending-")
_DEADLINE_PREFIX = "$deadline-"  # applications may also have such streams
_RECORD_NAMES = frozenset((ERASED, RECEIPT, "DeadlineSet", "DeadlineCancelled"))


def is_application_stream(stream: str) -> bool:
    """Returns False for snapshots and system streams."""
    if stream[-1] == "~":
        return False
    return stream[0] != "$" or not (stream in _SYSTEM_STREAMS or stream.startswith(_SYSTEM_PREFIXES))


def is_application_event(event: Event) -> bool:
    stream = event.stream
    if ("~" in stream or "$" in stream) and not is_application_stream(stream):  # most events need no further call
        return False
    return event.name not in _RECORD_NAMES or not _is_record(event)


def is_deletion(event: Event) -> bool:
    """Returns whether the event is the tombstone of an application's stream."""
    if event.stream != TOMBSTONES or event.name not in DELETIONS:
        return False
    stream = event.data["stream"]
    return is_application_stream(stream) and not stream.startswith(_DEADLINE_PREFIX)


def _is_record(event: Event) -> bool:
    if event.name == RECEIPT:
        return _has_shape_of_receipt(event)
    return event.name == ERASED or event.stream.startswith(_DEADLINE_PREFIX)


def _has_shape_of_receipt(event: Event) -> bool:
    try:
        data = event.data
    except ValueError:
        return False
    return (
        isinstance(data, dict)
        and data.keys() - {"result"} == {"fingerprint", "versions"}
        and isinstance(data["versions"], dict)
    )
