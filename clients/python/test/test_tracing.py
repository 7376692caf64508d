"""Traces in the metadata of events, and the spans of handlers."""

import asyncio
import json
import os
import sqlite3
import subprocess
import sys
import threading
from contextlib import closing
from datetime import timedelta
from uuid import uuid4

import pytest
from bookings import CREATE, TABLES
from fake_server import page, row
from opentelemetry import propagate, trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter
from sierradb import AsyncStore, Delay, Filter, NewEvent, ProjectionError, Snapshots, Store
from sierradb.testing import MemoryStore

EVENT = NewEvent("Added", 1)


@pytest.fixture
def exporter():
    return InMemorySpanExporter()


@pytest.fixture
def tracer(exporter, monkeypatch):
    provider = TracerProvider(shutdown_on_exit=False)
    provider.add_span_processor(SimpleSpanProcessor(exporter))
    monkeypatch.setattr(trace, "get_tracer_provider", lambda: provider)
    return provider.get_tracer("test")


@pytest.fixture(autouse=True)
def short_polls(monkeypatch):
    monkeypatch.setattr("sierradb._consumers.member.BLOCK_MILLIS", 20)


def metadata_of(span):
    context = span.get_span_context()
    traceparent = f"00-{context.trace_id:032x}-{context.span_id:016x}-{context.trace_flags:02x}"
    return {"traceparent": traceparent, "correlation_id": f"{context.trace_id:032x}"}


def consumer_spans(exporter):
    return [span for span in exporter.get_finished_spans() if span.kind == trace.SpanKind.CONSUMER]


def attributes_of(name):
    operation = {"messaging.operation.name": "process", "messaging.operation.type": "process"}
    return {"messaging.system": "sierradb", "messaging.consumer.group.name": name, **operation}


def project(store, stream, handler, **options):
    with closing(sqlite3.connect(":memory:")) as db:
        db.execute(CREATE)
        selection = Filter(prefixes=[stream], names=["Added"])
        store.project("totals", db, handler, selection, tables=TABLES, until_caught_up=True, **options)


def links_of(span):
    return [link.context.span_id for link in span.links]


def test_trace_is_merged_only_into_objects_of_events_without_an_id(tracer):
    store = MemoryStore(tracing=True)
    own = {"correlation_id": None, "größe": 2**70}
    unchanged = [NewEvent("A", metadata=value) for value in (b"{}", b"", [1], "text")] + [NewEvent("A", id=uuid4())]
    with tracer.start_as_current_span("request") as span:
        store.append("a", EVENT, NewEvent("A", metadata={}), NewEvent("A", metadata=own), *unchanged)
        store.execute(lambda tx: tx.append("b", EVENT, NewEvent("A", id=uuid4())), metadata={"user": "ada"})
        store.execute(lambda tx: tx.append("b", EVENT), metadata=b"{}")
    traced = metadata_of(span)
    assert [event.meta for event in store.read("a")[:3]] == [traced, traced, traced | own]
    assert [event.metadata for event in store.read("a")[3:]] == [b"{}", b"", b"[1]", b'"text"', b""]
    assert [event.meta for event in store.read("b")] == [traced | {"user": "ada"}, {"user": "ada"}, {}]


def test_decision_captures_the_trace_once_for_events_deadlines_and_receipts(tracer):
    store = MemoryStore(tracing=True)

    def decision(tx):
        with tracer.start_as_current_span("attempt"):
            if not tx.fold("{1}", 0, lambda count, _: count + 1, snapshots=Snapshots(name="count", every=1)):
                store.append("{1}", EVENT)
            tx.append("{1}", EVENT)
            tx.set_deadline("{1}", timedelta(0), EVENT)

    with tracer.start_as_current_span("request") as span:
        store.execute(decision, key="{1}request", fingerprint="a")
    assert [event.meta for event in store.read("{1}", after=0) + store.read("{1}request")] == [metadata_of(span)] * 3
    assert "traceparent" not in store.read("{1}~")[0].meta


def test_nothing_is_added_without_a_span_or_without_the_option(tracer):
    traced, untraced = MemoryStore(tracing=True), MemoryStore()
    traced.append("a", EVENT)
    with tracer.start_as_current_span("request"):
        untraced.append("a", EVENT)
    assert traced.read("a")[0].metadata == untraced.read("a")[0].metadata == b""


def test_worker_links_to_the_request_and_continues_its_correlation(tracer, exporter, connect, url, stream):
    store, stop = connect(url, tracing=True), threading.Event()
    reactions = MemoryStore(tracing=True)
    with tracer.start_as_current_span("request") as request:
        store.append(stream, EVENT)
    foreign = [b"\xff", [], {"traceparent": 1, "correlation_id": {}}, {"traceparent": "00-0-0-0"}]
    store.append(stream, *[NewEvent("Added", metadata=metadata) for metadata in foreign])
    store.append(stream, NewEvent("Last", metadata=b'{"correlation_id":"\\ud800"}'))

    def react(event):
        reactions.decide(lambda tx: tx.append("reactions", EVENT))
        if event.name == "Last":
            stop.set()

    group = uuid4().hex
    with tracer.start_as_current_span("main"):
        store.work(group, handler=react, filter=Filter(prefixes=[stream]), stop=stop)
    events, spans = store.read(stream), consumer_spans(exporter)
    assert {(span.name, span.parent) for span in spans} == {(f"process {group}", None)}
    assert [links_of(span) for span in spans] == [[request.get_span_context().span_id]] + [[]] * 5
    assert spans[0].attributes == attributes_of(group) | {"messaging.message.id": str(events[0].id)}
    correlations = [metadata_of(request)["correlation_id"], *(str(event.id) for event in events[1:-1]), "\ud800"]
    assert [reaction.meta for reaction in reactions.read("reactions")] == [
        metadata_of(span) | {"correlation_id": correlation, "causation_id": str(event.id)}
        for span, correlation, event in zip(spans, correlations, events, strict=True)
    ]


def test_failure_and_timeout_are_errors_but_a_delay_is_not(tracer, exporter, url, stream):
    async def main():
        stop, handled = asyncio.Event(), set()

        async def handle(event):
            handled.add(event.name)
            if len(handled) == 3:
                stop.set()
            if event.name == "Hangs":
                await asyncio.Event().wait()
            raise Delay(60, "later") if event.name == "Delays" else KeyError()

        async with AsyncStore.connect(url, tracing=True) as store:
            for name in ("Delays", "Fails", "Hangs"):
                await store.append(stream + name, NewEvent(name))
            await store.work(uuid4().hex, handler=handle, filter=Filter(prefixes=[stream]), timeout=0.1, stop=stop)

    asyncio.run(main())
    spans = consumer_spans(exporter)
    outcomes = {(span.status.description, len(span.events)) for span in spans}
    assert outcomes == {(None, 0), ("KeyError", 1), ("CancelledError", 1)}
    assert all(span.attributes.get("error.type") == span.status.description for span in spans)


def test_read_model_has_one_span_for_a_page(tracer, exporter, server):
    def traced(number):
        event = ["order-1", *row(number), None]
        event[6] = json.dumps({"traceparent": f"00-{1:032x}-{1 + number // 2:016x}-01", "tracestate": "vendor=abc"})
        return event

    server.script("EFEED", page() | {"token": ".0", "caught_up": 0}, page() | {"events": list(map(traced, range(300)))})
    with Store.connect(server.url, tracing=True) as store:
        project(store, "order-", lambda *_: None)
    (span,) = consumer_spans(exporter)
    assert (span.name, span.parent) == ("process totals", None)
    assert span.attributes == attributes_of("totals") | {"messaging.batch.message_count": 300}
    assert (links_of(span), span.dropped_links) == (list(range(1, 129)), 0)
    assert span.links[0].context.trace_state["vendor"] == "abc"


def test_span_of_a_failed_page_has_the_error_of_the_handler(tracer, exporter, connect, url, stream):
    store = connect(url, tracing=True)
    store.append(stream + "erased", EVENT)
    store.erase(stream + "erased")
    with pytest.raises(ProjectionError):
        project(store, stream, lambda *_: None, on_deletion=lambda *_: 1 / 0)
    (span,) = consumer_spans(exporter)
    assert (span.status.is_ok, span.attributes["error.type"]) == (False, "ZeroDivisionError")
    store.append(stream, EVENT)
    assert store.read(stream)[-1].metadata == b""


def test_tracestate_is_stored_only_with_its_own_traceparent(tracer):
    store = MemoryStore(tracing=True)
    headers = {"traceparent": f"00-{1:032x}-{1:016x}-01", "tracestate": "vendor=abc"}
    with tracer.start_as_current_span("request", propagate.extract(headers)):
        store.append("a", EVENT, NewEvent("A", metadata={"traceparent": "own"}))
    assert [event.meta.get("tracestate") for event in store.read("a")] == ["vendor=abc", None]


def test_handler_continues_the_correlation_without_an_sdk(url, stream):
    with Store.connect(url, tracing=True) as store:
        store.append(stream, EVENT)
        project(store, stream, lambda *_: store.append("to" + stream, EVENT))
        cause = str(store.read(stream)[0].id)
        assert store.read("to" + stream)[0].meta == {"correlation_id": cause, "causation_id": cause}


def test_opentelemetry_is_optional():
    program = """if True:
        import sys
        sys.modules["opentelemetry"] = None
        from sierradb import NewEvent
        from sierradb.testing import MemoryStore
        MemoryStore().append("a", NewEvent("Added"))
        MemoryStore(tracing=True)"""
    environment = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}
    result = subprocess.run([sys.executable, "-B", "-c", program], env=environment, capture_output=True, text=True)
    assert result.stderr.endswith("ImportError: tracing=True needs OpenTelemetry: pip install opentelemetry-api\n")
    with pytest.raises(TypeError, match="tracing must be True or False"):
        MemoryStore(tracing="false")
