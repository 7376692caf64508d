"""Forwards connections to the PostgreSQL server of the tests, and lets them fall silent."""

import socket
import socketserver
import threading
from contextlib import suppress

from psycopg.conninfo import conninfo_to_dict, make_conninfo


class Proxy(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, dsn):
        super().__init__(("127.0.0.1", 0), Link)
        parameters = conninfo_to_dict(dsn)
        self.target = (parameters["host"], int(parameters.get("port", 5432)))
        self.dsn = make_conninfo(dsn, host="127.0.0.1", port=self.server_address[1])
        self.links = []
        self.is_frozen = False  # new connections are silent too
        self.is_refusing = False
        threading.Thread(target=self.serve_forever, args=[0.005], daemon=True).start()

    def silence(self):
        """Leaves the existing connections open, but forwards no more data."""
        for link in self.links:
            link.is_silent = True

    def disconnect(self):
        for link in self.links:
            link.disconnect()

    def close(self):
        self.shutdown()
        self.server_close()
        self.disconnect()


class Link(socketserver.BaseRequestHandler):
    def handle(self):
        if self.server.is_refusing:
            return
        self.is_silent = self.server.is_frozen
        with socket.create_connection(self.server.target) as self.upstream:
            self.server.links.append(self)
            threading.Thread(target=self.copy, args=[self.upstream, self.request], daemon=True).start()
            self.copy(self.request, self.upstream)

    def copy(self, source, sink):
        with suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(65536):
                if not self.is_silent:
                    sink.sendall(data)
        if source is self.request or not self.is_silent:
            self.disconnect()

    def disconnect(self):
        for end in (self.request, self.upstream):
            with suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)
