"""A load generator whose connections each send their next requests as soon as the replies have arrived."""

import random
import re
import selectors
import socket
from collections.abc import Sequence
from contextlib import ExitStack

from stores import HOST

CONNECTIONS = 16
TIMEOUT_SECONDS = 60
ERROR = re.compile(rb"(?:^|\r\n)(-[A-Z].*)")


def encode(*words: str) -> bytes:
    return (f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)).encode()


def send_requests(port: int, requests: Sequence[bytes], count: int, pipeline: int, marker: bytes) -> None:
    """Sends `count` requests at random, `pipeline` at a time. Each successful reply contains `marker` once."""
    with selectors.DefaultSelector() as selector, ExitStack() as cleanup:
        connections = [cleanup.enter_context(socket.create_connection((HOST, port))) for _ in range(CONNECTIONS)]
        replies = dict.fromkeys(connections, b"")
        batches = iter(range(count // pipeline))

        def send_next(connection: socket.socket) -> None:
            replies[connection] = b""
            if next(batches, None) is None:
                selector.unregister(connection)
            else:
                connection.sendall(b"".join(random.choices(requests, k=pipeline)))

        def receive(connection: socket.socket) -> None:
            chunk = connection.recv(1 << 18)
            if not chunk:
                raise ConnectionError(f"the server on port {port} closed a connection")
            replies[connection] += chunk
            if replies[connection].count(marker) == pipeline:
                send_next(connection)
            elif error := ERROR.search(replies[connection]):
                raise RuntimeError(error[1].decode())

        for connection in connections:
            selector.register(connection, selectors.EVENT_READ, connection)
            send_next(connection)
        while selector.get_map():
            ready = selector.select(TIMEOUT_SECONDS)
            if not ready:
                raise TimeoutError(f"the server on port {port} does not reply")
            for key, _ in ready:
                receive(key.data)
