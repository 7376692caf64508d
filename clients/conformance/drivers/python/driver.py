"""The conformance driver of the Python client. clients/conformance/README.md describes its operations."""

import json
import sqlite3
import sys
import threading
from contextlib import closing
from datetime import datetime
from typing import Any

import psycopg  # type: ignore[import-not-found, unused-ignore]
import sierradb
from opentelemetry import trace
from opentelemetry.sdk.trace import ReadableSpan, TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter
from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator
from redis import Redis
from sierradb import Event, Filter, NewEvent, Snapshots, Store, Transaction

Fields = dict[str, Any]

W3C = TraceContextTextMapPropagator()

clients: dict[str, Store] = {}  # of the operation `connect`


class Operations:
    """One request. Its result also holds what an operation has seen before an error."""

    def __init__(self, store: Store, exporter: InMemorySpanExporter, request: Fields) -> None:
        self.result: Fields = {}
        self._store = clients.get(request.get("client", ""), store)
        self._exporter = exporter
        self._request = request
        self._allow_trimmed = request.get("allowTrimmed", False)
        self._allow_erased = request.get("allowErased", False)
        allowed = request.get("allowExpired", False)
        self._allow_expired = datetime.fromisoformat(allowed) if isinstance(allowed, str) else allowed

    def connect(self) -> None:
        request = self._request
        urls = [f"redis://{address}" for address in request["addresses"]]
        store = clients[request["client"]] = Store.connect(*urls, timeout=request["timeoutMillis"] / 1000)
        store.read("connect")

    def append(self) -> None:
        request = self._request
        with trace.use_span(trace.get_current_span(W3C.extract(request.get("trace", {})))):
            events = map(new_event, request["events"])
            self.result["version"] = self._store.append(request["stream"], *events, expected=request.get("expected"))

    def read(self) -> None:
        request = self._request
        events = self._store.read(
            request["stream"], after=request.get("after"), last=request.get("last"), allow_trimmed=self._allow_trimmed
        )
        self.result["events"] = [describe(event, request.get("bytes", False)) for event in events]

    def erase(self) -> None:
        self.result["count"] = self._store.erase(self._request["stream"])

    def fold(self) -> None:
        request = self._request
        self.result["applied"] = 0

        def evolve(state: list[Any], event: Event) -> list[Any]:
            self.result["applied"] += 1
            state.append(event.data["value"] if event.payload else event.name)
            return state

        self.result["state"] = self._store.fold(
            request["stream"],
            lambda: list(request.get("initial", [])),
            evolve,
            snapshots=Snapshots(**request["snapshots"]) if "snapshots" in request else None,
            allow_trimmed=self._allow_trimmed,
            allow_erased=self._allow_erased,
        )

    def execute(self) -> None:
        request = self._request
        self.result["attempts"] = 0

        def decision(tx: Transaction) -> Any:
            self.result["attempts"] += 1
            for stream in request.get("read", []):
                tx.read(stream, allow_erased=self._allow_erased)
            for append in request.get("append", []):
                tx.append(append["stream"], *map(new_event, append["events"]))
            return request.get("result")

        key: Any = request.get("key")
        fingerprint: Any = request.get("fingerprint")
        outcome = self._store.execute(decision, key=key, fingerprint=fingerprint)
        self.result.update(result=outcome.result, versions=outcome.versions, repeated=outcome.repeated)

    def follow(self) -> None:
        self.result["events"] = []
        token = self._request.get("token", "")
        for page in self._store.follow(token, self._filter(), allow_expired=self._allow_expired):
            self.result["events"] += map(describe, page.events)
            self.result["token"] = page.token
            if page.caught_up:
                return

    def work(self) -> None:
        self.result["events"] = []
        awaited = set(self._request["until"])
        stop = threading.Event()

        def handle(event: Event) -> None:
            if self._request.get("deleteStreams"):
                delete_stream(event.stream)
            self.result["events"].append(describe(event))
            if isinstance(event.data, dict):
                awaited.discard(event.data.get("value"))
            if not awaited:
                stop.set()

        self._store.work(
            self._request["group"], handler=handle, filter=self._filter(), allow_expired=self._allow_expired, stop=stop
        )

    def project(self) -> None:
        request = self._request
        table = request["tables"][0]

        def insert(db: Any, event: Event) -> None:
            db.execute(f"INSERT INTO {table} VALUES ('{event.stream}', '{event.data['value']}')")

        def delete(db: Any, tombstone: Event) -> None:
            db.execute(f"DELETE FROM {table} WHERE stream = '{tombstone.data['stream']}'")

        with closing(connect(request["database"])) as db:
            self._store.project(
                request["name"],
                db,
                insert,
                self._filter(),
                tables=request["tables"],
                on_deletion=delete if request.get("onDeletion") else None,
                allow_expired=self._allow_expired,
                until_caught_up=True,
            )

    def reset(self) -> None:
        request = self._request
        self.result["cleared"] = False

        def clear(db: Any) -> None:
            self.result["cleared"] = True
            db.execute("DELETE FROM entries")

        with closing(connect(request["database"])) as db:
            self._store.reset(
                request["name"],
                db,
                clear,
                tables=request.get("tables"),
                filter=self._filter() if "names" in request else None,
                allow_expired=self._allow_expired,
            )

    def spans(self) -> None:
        finished = self._exporter.get_finished_spans()
        self.result["spans"] = [describe_span(span) for span in finished if span.name == self._request["name"]]

    def _filter(self) -> Filter:
        request = self._request
        return Filter(
            prefixes=request.get("prefixes", ()),
            names=request.get("names", ()),
            version=request.get("filterVersion", 0),
        )


def delete_stream(stream: str) -> None:
    with Redis.from_url(sys.argv[1], socket_timeout=None) as redis:
        redis.execute_command("ETRIM", stream, "ALL")


def new_event(fields: Fields) -> NewEvent:
    data = bytes.fromhex(fields["hex"]) if "hex" in fields else fields.get("data")
    return NewEvent(fields["name"], data, fields.get("metadata"), event_version=fields.get("eventVersion", 1))


def describe(event: Event, as_bytes: bool = False) -> Fields:
    fields: Fields = {"stream": event.stream, "version": event.version, "name": event.name}
    if as_bytes:
        return fields | {"hex": event.payload.hex()}
    metadata = event.meta if event.metadata.startswith(b"{") else {}
    return fields | {"data": event.data, "metadata": metadata, "eventVersion": event.event_version}


def describe_span(span: ReadableSpan) -> Fields:
    links = []
    for link in span.links:
        headers: dict[str, str] = {}
        W3C.inject(headers, trace.set_span_in_context(trace.NonRecordingSpan(link.context)))
        links.append(headers)
    return {"attributes": dict(span.attributes or {}), "links": links}


def kind_of(error: Exception) -> str:
    exported = (kind.__name__ for kind in type(error).__mro__ if kind.__name__ in sierradb.__all__)
    return next(exported, "Other").removesuffix("Error")


def connect(database: str) -> Any:
    return psycopg.connect(database) if database.startswith("postgres") else sqlite3.connect(database)


def main() -> None:
    exporter = InMemorySpanExporter()
    provider = TracerProvider()
    provider.add_span_processor(SimpleSpanProcessor(exporter))
    trace.set_tracer_provider(provider)
    plain_store = Store.connect(sys.argv[1])
    traced_store = Store.connect(sys.argv[1], tracing=True)
    output_lock = threading.Lock()

    def serve(request: Fields) -> None:
        is_traced = "trace" in request or request.get("traced")
        operations = Operations(traced_store if is_traced else plain_store, exporter, request)
        try:
            getattr(operations, request["operation"])()
        except Exception as error:
            operations.result.update(error=kind_of(error), message=str(error))
        with output_lock:
            print(json.dumps({**operations.result, "id": request["id"]}), flush=True)

    for line in sys.stdin:
        threading.Thread(target=serve, args=[json.loads(line)], daemon=True).start()


if __name__ == "__main__":
    main()
