"""Limits how many threads or tasks do something at the same time."""

import threading
from collections import deque

from .signal import Signal, SignalFactory


class Permits:
    """A semaphore, by default first in, first out. A canceled waiter loses no permit."""

    def __init__(self, count: int, *, newest_first: bool = False) -> None:
        self._free = count
        self._lock = threading.Lock()
        self._waiters: deque[Signal] = deque()
        self._next_waiter = self._waiters.pop if newest_first else self._waiters.popleft

    async def take(self, new_signal: SignalFactory, timeout: float) -> bool:
        """Returns False after the timeout."""
        with self._lock:
            if self._free:
                self._free -= 1
                return True
            granted = new_signal()
            self._waiters.append(granted)
        try:
            return await granted.wait(timeout) or not self._withdraw(granted)
        except BaseException:
            if not self._withdraw(granted):
                self.give_back()
            raise

    def give_back(self) -> None:
        with self._lock:
            if self._waiters:
                self._next_waiter().set()
            else:
                self._free += 1

    def _withdraw(self, waiter: Signal) -> bool:
        """Returns False if the waiter already has a permit."""
        with self._lock:
            if waiter not in self._waiters:
                return False
            self._waiters.remove(waiter)
            return True
