"""The metadata of events."""

import json
from typing import Any

from ._events import Event, NewEvent
from ._json import parse, serialize


class Metadata:
    """What one call adds to its events: a default for events without metadata, and the fields of the trace."""

    __slots__ = ("_default", "_is_default_binary", "_trace")

    def __init__(self, default: object = None, trace: dict[str, object] | None = None) -> None:
        self._default = serialize(default)
        self._is_default_binary = isinstance(default, (bytes, bytearray))
        self._trace = trace

    def of(self, event: NewEvent) -> bytes:
        if event.metadata is None:
            content, is_binary = self._default, self._is_default_binary
        else:
            content, is_binary = serialize(event.metadata), isinstance(event.metadata, (bytes, bytearray))
        # The caller may repeat an id in another trace, and the server then compares the metadata.
        if not self._trace or is_binary or event.id:
            return content
        return _merge(content or b"{}", self._trace)


NO_METADATA = Metadata()


def _merge(content: bytes, trace: dict[str, object]) -> bytes:
    """Adds the missing fields to a JSON object, and leaves the bytes of its own fields unchanged."""
    own = parse(content)
    if not isinstance(own, dict) or not (missing := {key: value for key, value in trace.items() if key not in own}):
        return content
    added = json.dumps(missing, separators=(",", ":")).encode()  # in ASCII, because any JSON string can be an id
    return content[:-1] + b"," + added[1:] if own else added


def fields_of(event: Event) -> dict[str, Any]:
    """Returns a stored event's metadata if that is a JSON object, and otherwise no fields."""
    try:
        metadata = parse(event.metadata)
    except (ValueError, RecursionError):
        return {}
    return metadata if isinstance(metadata, dict) else {}
