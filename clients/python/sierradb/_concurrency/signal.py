"""Lets one thread or task wait for another."""

import asyncio
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import Protocol


class Signal(Protocol):
    """A flag for which threads, or the tasks of one event loop, can wait."""

    def set(self) -> None: ...

    def clear(self) -> None: ...

    async def wait(self, timeout: float) -> bool:
        """Returns whether the flag is set, after `timeout` seconds at the latest."""


type SignalFactory = Callable[[], Signal]


class BlockingSignal:
    def __init__(self) -> None:
        self._event = threading.Event()

    def set(self) -> None:
        self._event.set()

    def clear(self) -> None:
        self._event.clear()

    async def wait(self, timeout: float) -> bool:
        return self._event.wait(timeout if timeout < threading.TIMEOUT_MAX else None)


class AsyncSignal:
    """Like `asyncio.Event`, but with a timeout, and not bound to one event loop."""

    def __init__(self) -> None:
        self._is_set = False
        self._waiters: list[asyncio.Future[None]] = []

    def set(self) -> None:
        self._is_set = True
        for waiter in self._waiters:
            _wake(waiter)

    def clear(self) -> None:
        self._is_set = False

    async def wait(self, timeout: float) -> bool:
        if self._is_set:
            return True
        loop = asyncio.get_running_loop()
        waiter = loop.create_future()
        timer = loop.call_later(timeout, _wake, waiter)
        self._waiters.append(waiter)
        try:
            await waiter
        finally:
            timer.cancel()
            self._waiters.remove(waiter)
        return self._is_set


class CrossLoopSignal(AsyncSignal):
    """Can be set in any thread, and awaited in the event loop that has created the signal."""

    def __init__(self) -> None:
        super().__init__()
        self._loop = asyncio.get_running_loop()

    def set(self) -> None:
        with suppress(RuntimeError):  # the loop is closed, so no task waits
            self._loop.call_soon_threadsafe(super().set)


def _wake(waiter: asyncio.Future[None]) -> None:
    if not waiter.done():
        waiter.set_result(None)
