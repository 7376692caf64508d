"""Connects the traces of requests with those of their events' handlers."""

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar

from opentelemetry import trace
from opentelemetry.context import Context
from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

from ._events import Event
from ._feed import Delay
from ._metadata import fields_of
from ._tracing import Tracing

_W3C = TraceContextTextMapPropagator()

_cause: ContextVar[dict[str, object] | None] = ContextVar("sierradb_cause", default=None)


class OpenTelemetryTracing(Tracing):
    def __init__(self) -> None:
        self._tracer = trace.get_tracer("sierradb")  # also follows a provider that is set later

    def capture(self) -> dict[str, object]:
        captured: dict[str, object] = {}
        span = trace.get_current_span().get_span_context()
        if span.is_valid:
            headers: dict[str, str] = {}
            _W3C.inject(headers)
            captured = {"traceparent": headers["traceparent"], "correlation_id": trace.format_trace_id(span.trace_id)}
        return captured | (_cause.get() or {})

    @contextmanager
    def handling(self, name: str, event: Event) -> Iterator[None]:
        metadata = fields_of(event)
        with self._tracer.start_as_current_span(
            f"process {name}",
            context=Context(),  # a new root, because a handler can run days after the request
            kind=trace.SpanKind.CONSUMER,
            links=_links_to(metadata.get("traceparent")),
            record_exception=False,
            set_status_on_exception=False,
        ) as span:
            correlation_id = _as_id(metadata.get("correlation_id")) or str(event.id)
            token = _cause.set({"correlation_id": correlation_id, "causation_id": str(event.id)})
            try:
                yield
            except Delay:
                raise
            except BaseException as error:  # the timeout of an async handler is a cancellation
                span.record_exception(error)
                span.set_status(trace.StatusCode.ERROR, type(error).__name__)
                raise
            finally:
                _cause.reset(token)


def _links_to(traceparent: object) -> list[trace.Link]:
    if not isinstance(traceparent, str):
        return []
    span = trace.get_current_span(_W3C.extract({"traceparent": traceparent}, Context())).get_span_context()
    return [trace.Link(span)] if span.is_valid else []


def _as_id(value: object) -> str | None:
    return value if isinstance(value, str) else None
