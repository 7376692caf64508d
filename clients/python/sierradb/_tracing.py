"""The tracing of a store, which imports OpenTelemetry only on request."""

from collections.abc import Sequence
from contextlib import AbstractContextManager, nullcontext

from ._events import Event

_NO_SPAN = nullcontext()


class Tracing:
    """Traces nothing."""

    def capture(self) -> dict[str, object]:
        """Returns the metadata for the events of the current call."""
        return {}

    def event_span(self, group: str, event: Event) -> AbstractContextManager[None]:
        """Surrounds the handler of a worker."""
        return _NO_SPAN

    def page_span(self, read_model: str, events: Sequence[Event]) -> AbstractContextManager[None]:
        """Surrounds the handlers and the commit of a page."""
        return _NO_SPAN

    def caused_by(self, event: Event) -> AbstractContextManager[None]:
        """Makes the events that the code inside appends continue the event's correlation."""
        return _NO_SPAN


def tracing_for(is_enabled: bool) -> Tracing:
    if not isinstance(is_enabled, bool):
        raise TypeError(f"tracing must be True or False, not {is_enabled!r}: the store uses the global tracer provider")
    if not is_enabled:
        return Tracing()
    try:
        from ._opentelemetry import OpenTelemetryTracing
    except ImportError as error:
        raise ImportError("tracing=True needs OpenTelemetry: pip install opentelemetry-api") from error
    return OpenTelemetryTracing()
