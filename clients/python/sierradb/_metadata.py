"""The metadata of events."""

import json

from ._events import EVENT_VERSION, NewEvent
from ._json import parse, serialize

_MAX_EVENT_VERSION = 999_999_999  # the Java client reads nine digits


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
        if event.event_version != 1:
            content = _with_version(content, event.event_version)
        # The caller may repeat an id in another trace, and the server then compares the metadata.
        if not self._trace or is_binary or event.id:
            return content
        return _with_trace(content or b"{}", self._trace)


NO_METADATA = Metadata()


def _with_version(content: bytes, version: object) -> bytes:
    if isinstance(version, bool) or not isinstance(version, int):
        raise TypeError(f"event_version must be an integer, not {version!r}")
    if not 1 <= version <= _MAX_EVENT_VERSION:
        raise ValueError(f"event_version must be from 1 to {_MAX_EVENT_VERSION}, not {version}")
    try:
        own = parse(content or b"{}")
    except ValueError:
        own = None
    if not isinstance(own, dict):
        raise ValueError("event_version is stored in the metadata, which must therefore be a JSON object")
    return serialize(own | {EVENT_VERSION: str(version)})


def _with_trace(content: bytes, trace: dict[str, object]) -> bytes:
    """Adds the missing fields to a JSON object, and leaves the bytes of its own fields unchanged."""
    own = parse(content)
    if not isinstance(own, dict):
        return content
    missing = {key: value for key, value in trace.items() if key not in own}
    if "traceparent" in own:
        missing.pop("tracestate", None)  # the state belongs to another trace
    if not missing:
        return content
    added = json.dumps(missing, separators=(",", ":")).encode()  # in ASCII, because any JSON string can be an id
    return content[:-1] + b"," + added[1:] if own else added
