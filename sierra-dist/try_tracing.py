"""Checks that each example service exports a worker's span that links to the trace of its HTTP request.

    try_tracing.py STORE_URL DIRECTORY...

Each directory has an executable `serve`. The services run in turn, because their workers share a consumer group.
Needs bench/ on PYTHONPATH.
"""

import gzip
import sys
import threading
import uuid
from collections.abc import Iterator
from contextlib import ExitStack
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import NamedTuple

from local_cluster import wait_until
from stores import HOST
from try_services import Service, free_ports, require

# Field numbers and values of OpenTelemetry's trace.proto.
RESOURCE_SPANS, SCOPE_SPANS, SPANS = 1, 2, 2
TRACE_ID, NAME, KIND, LINKS = 1, 5, 6, 13
SERVER, CONSUMER = 2, 5

# Wire types of Protocol Buffers.
VARINT, LENGTH_DELIMITED = 0, 2
FIXED_LENGTHS = {1: 8, 5: 4}


class Span(NamedTuple):
    trace_id: bytes
    name: str
    kind: int
    linked_trace_ids: list[bytes]


def read_varint(data: bytes, start: int) -> tuple[int, int]:
    """Returns the value, and the offset after it."""
    end = start
    while data[end] & 0x80:
        end += 1
    return sum((byte & 0x7F) << 7 * index for index, byte in enumerate(data[start : end + 1])), end + 1


def fields(message: bytes, number: int) -> Iterator[bytes]:
    """Yields the encoded values of one field of a Protocol Buffers message."""
    offset = 0
    while offset < len(message):
        tag, start = read_varint(message, offset)
        wire_type = tag & 7
        if wire_type == VARINT:
            _, offset = read_varint(message, start)
        elif wire_type == LENGTH_DELIMITED:
            length, start = read_varint(message, start)
            offset = start + length
        else:
            offset = start + FIXED_LENGTHS[wire_type]
        if tag >> 3 == number:
            yield message[start:offset]


def spans_in(request: bytes) -> Iterator[Span]:
    for resource in fields(request, RESOURCE_SPANS):
        for scope in fields(resource, SCOPE_SPANS):
            for span in fields(scope, SPANS):
                yield Span(
                    next(fields(span, TRACE_ID)),
                    next(fields(span, NAME), b"").decode(),
                    next(fields(span, KIND), b"\0")[0],
                    [next(fields(link, TRACE_ID)) for link in fields(span, LINKS)],
                )


def start_collector(spans: list[Span], cleanup: ExitStack) -> str:
    """Receives OTLP over HTTP, and returns the endpoint."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = self.read_body()
            spans.extend(spans_in(gzip.decompress(body) if self.headers["Content-Encoding"] == "gzip" else body))
            self.send_response(HTTPStatus.OK)
            self.send_header("Content-Length", "0")
            self.end_headers()

        def read_body(self) -> bytes:
            if self.headers["Content-Length"]:
                return self.rfile.read(int(self.headers["Content-Length"]))
            body = b""
            while length := int(self.rfile.readline(), 16):
                body += self.rfile.read(length)
                self.rfile.readline()
            self.rfile.readline()
            return body

        def log_message(self, *_: object) -> None:
            pass

    collector = cleanup.enter_context(ThreadingHTTPServer((HOST, 0), Handler))
    threading.Thread(target=collector.serve_forever).start()
    cleanup.callback(collector.shutdown)
    return f"http://{HOST}:{collector.server_port}"


def check(directory: Path, store: str, port: int) -> None:
    spans: list[Span] = []
    with ExitStack() as cleanup:
        settings = {"STORE_URL": store, "OTEL_EXPORTER_OTLP_ENDPOINT": start_collector(spans, cleanup)}
        service = Service(directory, "serve", port, settings, cleanup)
        wait_until("the service listens", lambda: service.request("/balances"))
        service.deposit_twice(uuid.uuid4())
        wait_until("the worker handles the deposit", lambda: service.account in service.output.read_text())
        service.process.terminate()  # flushes the spans
        service.process.wait(timeout=120)
    requests = {span.trace_id for span in spans if span.kind == SERVER}
    linked = [span.name for span in spans if span.kind == CONSUMER and requests.intersection(span.linked_trace_ids)]
    require("process notifications" in linked, expected=True, subject=f"a linked span of {service.name} in {spans}")


def main() -> None:
    store, *directories = sys.argv[1:]
    port = free_ports()
    for index, directory in enumerate(directories):
        check(Path(directory), store, port + index)


if __name__ == "__main__":
    main()
