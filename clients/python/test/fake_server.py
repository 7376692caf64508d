"""A server that gives scripted replies, so that tests can inject faults below the real redis-py."""

import socket
import socketserver
import threading
from collections import defaultdict, deque
from contextlib import suppress
from uuid import UUID

SILENCE = object()
DISCONNECT = object()


class Error(str):
    """An error reply."""


def row(version, payload="{}", sequence=None):
    return [str(UUID(int=version)), 1500, version, "Added", payload, "", 0, version if sequence is None else sequence]


def scan(*rows, **fields):
    """Returns the reply to a consistent scan. By default, the rows end the stream."""
    life = {"begins": 0, "first_version": 0 if rows else None, "last_version": rows[-1][2] if rows else None}
    return {"has_more": 0, "events": list(rows), "partition_key": "key"} | life | fields


def page(*streams):
    """Returns a page of the feed with one event for each argument."""
    events = [
        [stream, *row(streams[:index].count(stream), sequence=index), None] for index, stream in enumerate(streams)
    ]
    return {"events": events, "token": "token", "caught_up": 1, "expired": 0}


def group_info(**fields):
    return {"filter_version": 0, "members": 1, "max_deliveries": 0, "backoff": 1000} | fields


def encode(reply, protocol):
    match reply:
        case Error():
            return f"-{reply}\r\n".encode()
        case bytes():
            return reply  # sent as it is
        case str():
            return b"$%d\r\n%s\r\n" % (len(reply.encode()), reply.encode())
        case int():
            return b":%d\r\n" % reply
        case list():
            return b"*%d\r\n" % len(reply) + b"".join(encode(item, protocol) for item in reply)
        case dict():
            header = b"%%%d\r\n" % len(reply) if protocol == 3 else b"*%d\r\n" % (2 * len(reply))
            return header + b"".join(encode(item, protocol) for pair in reply.items() for item in pair)
    return b"_\r\n" if protocol == 3 else b"$-1\r\n"


class FakeServer(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 100

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Session)
        self.url = f"redis://127.0.0.1:{self.server_address[1]}"
        self.commands = []
        self.sessions = []
        self.scripts = defaultdict(deque)
        self.defaults = {
            "HELLO": {"proto": 3},
            "INFO": "sierradb_version:0.11.0",
            "EAPPEND": {"stream_version": 1, "partition_id": 0, "partition_sequence": 1},
            "EMAPPEND": {"events": [{"stream_version": 1}], "partition_id": 0, "last_partition_sequence": 1},
            "ESVER": 0,
            "ESCAN": scan(row(0)),
            "EFEED": page(),
            "EGROUP": group_info(),
        }
        threading.Thread(target=self.serve_forever, args=[0.005], daemon=True).start()

    def script(self, command, *replies):
        """Sets the next replies to a command. A function computes its reply from the command."""
        self.scripts[command].extend(replies)

    def received(self, name):
        return [" ".join(command) for command in self.commands if command[0] == name]

    def disconnect(self):
        for session in self.sessions:
            with suppress(OSError):
                session.connection.shutdown(socket.SHUT_RDWR)

    def close(self):
        self.shutdown()
        self.server_close()


class Session(socketserver.StreamRequestHandler):
    disable_nagle_algorithm = True
    protocol = 2
    queued = None

    def handle(self):
        self.commands = []
        self.server.sessions.append(self)
        with suppress(OSError):
            while header := self.rfile.readline():
                command = [self.read_word() for _ in range(int(header[1:]))]
                self.commands.append(command)
                self.server.commands.append(command)
                reply = self.reply_to(*command)
                if callable(reply):
                    reply = reply(command)
                if reply is DISCONNECT:
                    self.connection.shutdown(socket.SHUT_RDWR)
                    return
                if reply is SILENCE:
                    self.rfile.read()
                    return
                self.wfile.write(encode(reply, self.protocol))

    def read_word(self):
        length = int(self.rfile.readline()[1:])
        return self.rfile.read(length + 2)[:-2].decode()

    def reply_to(self, name, *arguments):
        reply = self.server.defaults.get(name, "OK")
        if name == "HELLO":
            self.protocol = int(arguments[0]) if arguments else self.protocol
        elif name == "MULTI":
            self.queued = []
        elif name == "EXEC":
            reply, self.queued = self.queued, None
            if not reply:
                return reply  # scripts do not apply to the empty transaction that guards a connection
        elif self.queued is not None:
            self.queued.append(reply)
            reply = "QUEUED"
        script = self.server.scripts[name]
        return script.popleft() if script else reply
