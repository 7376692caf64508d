"""Connects the traces of requests with those of their events' handlers, by the conventions for messaging."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar

from opentelemetry import trace
from opentelemetry.context import Context
from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

from ._errors import ProjectionError
from ._events import Event, fields_of
from ._feed import Delay
from ._projection.page_handlers import Stopped
from ._tracing import Tracing

_W3C = TraceContextTextMapPropagator()
_MAX_LINKS = 128  # the default limit of the SDK

_cause: ContextVar[Event | None] = ContextVar("sierradb_cause", default=None)


class OpenTelemetryTracing(Tracing):
    def __init__(self) -> None:
        self._tracer = trace.get_tracer("sierradb")  # also follows a provider that is set later

    def capture(self) -> dict[str, object]:
        captured: dict[str, object] = {}
        span = trace.get_current_span().get_span_context()
        if span.is_valid:
            _W3C.inject(captured)
            captured["correlation_id"] = trace.format_trace_id(span.trace_id)
        if cause := _cause.get():
            captured["correlation_id"] = _text_in(fields_of(cause), "correlation_id") or str(cause.id)
            captured["causation_id"] = str(cause.id)
        return captured

    @contextmanager
    def event_span(self, group: str, event: Event) -> Iterator[None]:
        with self._span(group, [event], {"messaging.message.id": str(event.id)}), self.caused_by(event):
            yield

    def page_span(self, read_model: str, events: Sequence[Event]) -> AbstractContextManager[None]:
        return self._span(read_model, events, {"messaging.batch.message_count": len(events)})

    @contextmanager
    def caused_by(self, event: Event) -> Iterator[None]:
        token = _cause.set(event)
        try:
            yield
        finally:
            _cause.reset(token)

    @contextmanager
    def _span(self, name: str, events: Sequence[Event], attributes: Mapping[str, str | int]) -> Iterator[None]:
        with self._tracer.start_as_current_span(
            f"process {name}",
            context=Context(),  # a new root, because a handler can run days after the request
            kind=trace.SpanKind.CONSUMER,
            attributes={
                "messaging.system": "sierradb",
                "messaging.operation.name": "process",
                "messaging.operation.type": "process",
                "messaging.consumer.group.name": name,
                **attributes,
            },
            links=_links_to(events),
            record_exception=False,
            set_status_on_exception=False,
        ) as span:
            try:
                yield
            except Delay, Stopped:
                raise
            except BaseException as error:  # the timeout of an async handler is a cancellation
                _record_failure(span, error)
                raise


def _record_failure(span: trace.Span, error: BaseException) -> None:
    if isinstance(error, ProjectionError):
        error = error.__cause__ or error
    span.record_exception(error)
    span.set_attribute("error.type", type(error).__name__)
    span.set_status(trace.StatusCode.ERROR, type(error).__name__)


def _links_to(events: Sequence[Event]) -> list[trace.Link]:
    """Returns one link for each span that has appended some of the events."""
    links: dict[str, trace.Link] = {}
    for event in events:
        metadata = fields_of(event)
        parent = _text_in(metadata, "traceparent")
        if not parent or parent in links:
            continue
        headers = {"traceparent": parent, "tracestate": _text_in(metadata, "tracestate")}
        span = trace.get_current_span(_W3C.extract(headers, Context())).get_span_context()
        if span.is_valid:
            links[parent] = trace.Link(span)
        if len(links) == _MAX_LINKS:
            break
    return list(links.values())


def _text_in(metadata: Mapping[str, object], key: str) -> str:
    value = metadata.get(key)
    return value if isinstance(value, str) else ""
