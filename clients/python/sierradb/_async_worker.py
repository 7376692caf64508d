"""Runs the handlers of `AsyncStore.work`."""

import asyncio
import inspect
from collections.abc import Iterator
from contextlib import contextmanager

from ._batch import Batch
from ._events import Event
from ._member import EXTENSION_INTERVAL_SECONDS, Handler, Member, refuse_generator
from ._worker import handler_timeout

_TIMER_RESOLUTION_SECONDS = 0.02  # the timers of an event loop can fire early


class AsyncWorker:
    """Handles each event in a task of its own, which a timeout or the worker's cancellation cancels."""

    def __init__(self, member: Member, handler: Handler) -> None:
        self._member = member
        self._handler = handler
        self._is_canceled = False
        self._fatal_error: BaseException | None = None

    async def run(self) -> None:
        extender = asyncio.create_task(self._keep_extending())
        try:
            while batch := await self._poll():
                await self._handle_batch(batch)
        finally:
            extender.cancel()
            await self._member.leave()
            await asyncio.wait([extender])
        if self._fatal_error is not None:
            raise self._fatal_error

    async def _poll(self) -> Batch | None:
        poll = asyncio.create_task(self._member.poll())
        try:
            return await asyncio.shield(poll)
        except asyncio.CancelledError:
            # The page may be on its way, and a lost page can count as a failed delivery.
            self._member.stop()
            await asyncio.gather(poll, return_exceptions=True)
            raise

    async def _handle_batch(self, batch: Batch) -> None:
        concurrency = min(self._member.options.concurrency, batch.size)
        tasks = asyncio.gather(*(self._drain(batch) for _ in range(concurrency)), return_exceptions=True)
        try:
            await asyncio.shield(tasks)
        except asyncio.CancelledError:
            self._is_canceled = True
            self._member.stop()
            tasks.cancel()
            await tasks
            raise

    async def _drain(self, batch: Batch) -> None:
        while await asyncio.create_task(self._handle_next(batch)):
            pass

    async def _handle_next(self, batch: Batch) -> bool:
        """Returns False if no event can begin."""
        event = None if self._member.is_stopped() else batch.begin()
        if event is None:
            return False
        try:
            await self._handle(batch, event)
        except BaseException as error:
            self._fatal_error = error
            self._member.stop()
        return True

    async def _handle(self, batch: Batch, event: Event) -> None:
        timeout = self._member.options.timeout
        try:
            with handler_timeout(timeout), _cancel_after(timeout):
                result = self._handler(event)
                while inspect.isawaitable(result):
                    result = await result
        except (Exception, asyncio.CancelledError) as error:
            if isinstance(error, asyncio.CancelledError):
                await asyncio.sleep(0)  # asyncio.run cancels all tasks at once, and the worker may notice last
            if not self._is_canceled:  # otherwise the event is not at fault, and is released
                batch.finish(event, error)
        except KeyboardInterrupt:
            raise
        except BaseException as error:
            batch.finish(event, error)
            raise
        else:
            refuse_generator(result)
            batch.finish(event)

    async def _keep_extending(self) -> None:
        while True:
            await asyncio.sleep(EXTENSION_INTERVAL_SECONDS)
            await self._member.extend()


@contextmanager
def _cancel_after(seconds: float | None) -> Iterator[None]:
    task = asyncio.current_task()
    if seconds is None or task is None:
        yield
        return
    timer = task.get_loop().call_later(seconds + _TIMER_RESOLUTION_SECONDS, task.cancel)
    try:
        yield
    finally:
        timer.cancel()
