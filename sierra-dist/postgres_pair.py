"""A PostgreSQL primary and its standby behind one address, like a managed database."""

import os
import shutil
import socket
import subprocess
import tempfile
import threading
import time
from contextlib import suppress
from pathlib import Path

from local_cluster import wait_until
from stores import HOST

OWNER = "postgres" if os.geteuid() == 0 else None
STALE_ADDRESS_SECONDS = 2


class Forwarder:
    """Forwards each new connection to the current `target`. Existing connections keep their server."""

    def __init__(self, port: int, target: int) -> None:
        self.target = target
        self._listener = socket.create_server((HOST, port))
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        while True:
            client, _ = self._listener.accept()
            threading.Thread(target=self._forward, args=(client,), daemon=True).start()

    def _forward(self, client: socket.socket) -> None:
        with client, suppress(OSError), socket.create_connection((HOST, self.target)) as server:
            replies = threading.Thread(target=self._copy, args=(server, client), daemon=True)
            replies.start()
            self._copy(client, server)
            replies.join()

    @staticmethod
    def _copy(source: socket.socket, sink: socket.socket) -> None:
        with suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(1 << 16):
                sink.sendall(data)
        with suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


class PostgresPair:
    """Uses three ports: the address for clients, and one for each server. The standby lags by a second."""

    def __init__(self, programs: Path, port: int) -> None:
        self._programs = programs
        self._port = port
        self._primary, self._standby = port + 1, port + 2
        self._directory = Path(tempfile.mkdtemp())
        self._forwarder = Forwarder(port, self._primary)
        if OWNER:
            shutil.chown(self._directory, OWNER)

    def __enter__(self) -> PostgresPair:
        return self

    def __exit__(self, *_: object) -> None:
        for server in (self._primary, self._standby):
            with suppress(subprocess.CalledProcessError):
                self._run("pg_ctl", "stop", "-D", server, "-m", "immediate")
        shutil.rmtree(self._directory)

    def start(self) -> None:
        self._run("initdb", "-D", self._primary, "-N", "-A", "trust", "-U", "postgres", "-E", "UTF8", "--no-locale")
        self._start_server(self._primary, peer=self._standby)
        self._run("pg_basebackup", "-D", self._standby, "-N", "-c", "fast", "-d", self._url_of(self._primary))
        self._start_standby()

    def url(self, database: str) -> str:
        return self._url_of(self._port, database)

    def query(self, sql: str, database: str = "postgres") -> str:
        return self._run("psql", "-XAt", "-d", self._url_of(self._primary, database), "-c", sql).strip()

    def switch_over(self) -> None:
        """Swaps the roles. For a while, the address still leads to the old primary, which is then read-only."""
        self._run("pg_ctl", "stop", "-D", self._primary, "-m", "fast")
        self._run("pg_ctl", "promote", "-D", self._standby)
        self._primary, self._standby = self._standby, self._primary
        self._start_standby()
        time.sleep(STALE_ADDRESS_SECONDS)
        self._forwarder.target = self._primary

    def _start_standby(self) -> None:
        (self._directory / str(self._standby) / "standby.signal").touch()
        if OWNER:
            shutil.chown(self._directory / str(self._standby) / "standby.signal", OWNER)
        self._start_server(self._standby, peer=self._primary)
        wait_until("the standby follows", lambda: self.query("SELECT state FROM pg_stat_replication") == "streaming")

    def _start_server(self, server: int, peer: int) -> None:
        options = (
            f"-F -h {HOST} -p {server} -k '' -c wal_keep_size=256MB -c recovery_min_apply_delay=1s"
            f" -c primary_conninfo={self._url_of(peer)}"
        )
        self._run("pg_ctl", "start", "-D", server, "-l", f"{server}.log", "-o", options)

    @staticmethod
    def _url_of(port: int, database: str = "postgres") -> str:
        return f"postgres://postgres@{HOST}:{port}/{database}?sslmode=disable"

    def _run(self, program: str, *arguments: object) -> str:
        command = [str(self._programs / program), *map(str, arguments)]
        return subprocess.check_output(command, cwd=self._directory, user=OWNER, text=True)
