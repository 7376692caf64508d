"""Ends waits on sockets whose driver has no timeout."""

import socket
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import NamedTuple

from .blocking import start_thread

_CHECK_SECONDS = 0.1


class _Watch(NamedTuple):
    is_overdue: Callable[[], bool]
    on_cut: Callable[[], None]


class Watchdog:
    """Shuts overdue sockets down, which a waiting thread or task sees as a disconnection.

    One thread runs while any socket is watched.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._watches: dict[socket.socket, _Watch] = {}
        self._is_running = False

    @contextmanager
    def watching(self, descriptor: int, is_overdue: Callable[[], bool], on_cut: Callable[[], None]) -> Iterator[None]:
        # The driver can close its descriptor at any time, and another socket can then get the same number.
        with socket.socket(fileno=socket.dup(descriptor)) as duplicate:
            try:
                with self._lock:
                    self._watches[duplicate] = _Watch(is_overdue, on_cut)
                    if not self._is_running:
                        start_thread(self._keep_checking, "sierradb-watchdog")
                        self._is_running = True
                yield
            finally:
                with self._lock:
                    self._watches.pop(duplicate, None)

    def _keep_checking(self) -> None:
        while True:
            time.sleep(_CHECK_SECONDS)
            if not self._check():
                return

    def _check(self) -> bool:
        """Returns whether the thread is still needed."""
        with self._lock:
            overdue = [duplicate for duplicate, watch in self._watches.items() if watch.is_overdue()]
            for duplicate in overdue:
                self._watches.pop(duplicate).on_cut()
                with suppress(OSError):
                    duplicate.shutdown(socket.SHUT_RDWR)
            self._is_running = is_needed = bool(self._watches)
        return is_needed
