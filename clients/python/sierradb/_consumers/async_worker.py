"""Runs the handlers of `AsyncStore.work`."""

import asyncio
from collections.abc import Callable, Coroutine, Iterator
from contextlib import contextmanager

from .._concurrency.blocking import refuse_generator, resolve
from .._events import Event
from .._routing.connection import ignore_outcome
from .._routing.pool import Pool
from .base_worker import BaseWorker
from .member import EXTENSION_INTERVAL_SECONDS, Handler, Member

_TIMER_RESOLUTION_SECONDS = 0.02  # the timers of an event loop can fire early


class AsyncWorker(BaseWorker):
    """Handles each event in a task of its own, which a timeout or the end of the grace period cancels."""

    def __init__(self, pool: Pool, member: Member, handler: Handler) -> None:
        super().__init__(pool, member, handler)
        self._tasks: dict[asyncio.Task[None], Event] = {}

    async def _work(self) -> None:
        extender = asyncio.create_task(self._keep_extending())
        server = asyncio.create_task(self._serve())
        server.add_done_callback(ignore_outcome)
        try:
            # A cancellation must not reach the poll, because a lost page can count as a failed delivery.
            await asyncio.wait([server])
            self._member.stop()
            await self._wait_for_grace()
        finally:
            self._member.stop_without_grace()
            for task in (extender, *self._tasks):
                task.cancel()
            await _despite_cancellation(lambda: self._leave_after(server, extender))
        server.result()

    async def _leave_after(self, *tasks: asyncio.Task[None]) -> None:
        await asyncio.wait(tasks)
        await self._wait_for_cleanup()
        await self._member.leave()

    def _start(self, event: Event) -> None:
        task = asyncio.create_task(self._handle_or_fail(event))
        self._tasks[task] = event
        task.add_done_callback(self._on_done)

    def _on_done(self, task: asyncio.Task[None]) -> None:
        self._schedule.release(self._tasks.pop(task))
        if event := self._begin():
            self._start(event)
        else:
            self._progress.set()

    async def _handle_or_fail(self, event: Event) -> None:
        try:
            await self._handle(event)
        except asyncio.CancelledError:
            raise
        except BaseException as error:
            self._fail(error)

    async def _handle(self, event: Event) -> None:
        if self._skips(event):
            return
        try:
            with self._span(event), self._time_limit(), _cancel_after(self._member.options.timeout):
                result = await resolve(self._handler(event))
        except (Exception, asyncio.CancelledError) as error:
            if isinstance(error, asyncio.CancelledError):
                await asyncio.sleep(0)  # asyncio.run cancels all tasks at once, and the worker may notice last
            self._reject(event, error)
        except BaseException as error:
            self._reject(event, error)
            raise
        else:
            refuse_generator(result)
            self._schedule.finish(event)

    async def _keep_extending(self) -> None:
        while True:
            await asyncio.sleep(EXTENSION_INTERVAL_SECONDS)
            await self._member.extend()


async def _despite_cancellation(operation: Callable[[], Coroutine[object, None, None]]) -> None:
    """Postpones cancellations until a repeatable operation with a time limit has ended."""
    cancellation = None
    task = asyncio.create_task(operation())
    while not task.done():
        try:
            await asyncio.wait([task])
        except asyncio.CancelledError as error:
            cancellation = error
        if task.cancelled():  # by the end of asyncio.run
            task = asyncio.create_task(operation())
    task.result()
    if cancellation:
        raise cancellation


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
