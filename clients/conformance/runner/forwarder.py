"""An address whose server a case can replace."""

import socket
import socketserver
import threading
from contextlib import suppress


class Forwarder(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Link)
        self.address = f"127.0.0.1:{self.server_address[1]}"
        self._lock = threading.Lock()
        self._port: int | None = None
        self._sockets: list[socket.socket] = []
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def lead_to(self, port: int | None) -> None:
        """Cuts all connections. Later ones go to that port of this machine, or are closed at once."""
        with self._lock:
            self._port = port
            _cut(*self._sockets)
            self._sockets.clear()

    def forward(self, client: socket.socket) -> None:
        with self._lock:
            if self._port is None:
                return
            server = socket.create_connection(("127.0.0.1", self._port))
            self._sockets += [client, server]
        with server:
            replies = threading.Thread(target=_copy, args=[server, client], daemon=True)
            replies.start()
            _copy(client, server)
            replies.join()

    def close(self) -> None:
        self.lead_to(None)
        self.shutdown()
        self.server_close()


class _Link(socketserver.BaseRequestHandler):
    server: Forwarder

    def handle(self) -> None:
        self.server.forward(self.request)


def _copy(source: socket.socket, sink: socket.socket) -> None:
    with suppress(OSError):
        sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while data := source.recv(65536):
            sink.sendall(data)
    _cut(source, sink)


def _cut(*sockets: socket.socket) -> None:
    for each in sockets:
        with suppress(OSError):
            each.shutdown(socket.SHUT_RDWR)
