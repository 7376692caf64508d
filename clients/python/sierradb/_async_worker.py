"""Runs the handlers of `AsyncStore.work`."""

import asyncio
import inspect

from ._batch import Batch
from ._events import Event
from ._member import EXTENSION_INTERVAL_SECONDS, Handler, Member
from ._worker import handler_timeout


class AsyncWorker:
    """Handles each event in a task of its own, which a timeout or the worker's cancellation cancels."""

    def __init__(self, member: Member, handler: Handler) -> None:
        self._member = member
        self._handler = handler
        self._running: set[asyncio.Task[BaseException | None]] = set()

    async def run(self) -> None:
        extender = asyncio.create_task(self._keep_extending())
        try:
            while batch := await self._poll():
                await self._drain(batch)
        finally:
            self._member.stop()
            try:
                await self._cancel_handlers()
            finally:
                extender.cancel()
            await self._member.leave()
            await asyncio.wait([extender])

    async def _poll(self) -> Batch | None:
        poll = asyncio.create_task(self._member.poll())
        try:
            return await asyncio.shield(poll)
        except asyncio.CancelledError:
            # The page may be on its way, and a lost page can count as a failed delivery.
            self._member.stop()
            await asyncio.gather(poll, return_exceptions=True)
            raise

    async def _drain(self, batch: Batch) -> None:
        self._start_handlers(batch)
        while self._running:
            done, self._running = await asyncio.wait(self._running, return_when=asyncio.FIRST_COMPLETED)
            for task in done:
                if (fatal_error := task.result()) is not None:
                    raise fatal_error
            self._start_handlers(batch)

    def _start_handlers(self, batch: Batch) -> None:
        while len(self._running) < self._member.options.concurrency and not self._member.is_stopped():
            event = batch.begin()
            if event is None:
                return
            self._running.add(asyncio.create_task(self._handle(batch, event)))

    async def _cancel_handlers(self) -> None:
        for task in self._running:
            task.cancel()
        await asyncio.gather(*self._running, return_exceptions=True)

    async def _handle(self, batch: Batch, event: Event) -> BaseException | None:
        """Returns an exception that must end the worker, such as SystemExit."""
        call = asyncio.create_task(self._call_handler(event))
        try:
            await asyncio.wait([call], timeout=self._member.options.timeout)
        except asyncio.CancelledError:
            call.cancel()
            if await call is None:  # otherwise the event is released, because it is not at fault
                batch.finish(event)
            raise
        has_timed_out = call.cancel()
        error = await call
        if has_timed_out and error is None:
            error = TimeoutError("the handler has timed out")
        batch.finish(event, error)
        return None if isinstance(error, (Exception, asyncio.CancelledError)) else error

    async def _call_handler(self, event: Event) -> BaseException | None:
        """Returns the handler's exception, so that its CancelledError differs from a cancellation of the worker."""
        try:
            with handler_timeout(self._member.options.timeout):
                result = self._handler(event)
                while inspect.isawaitable(result):
                    result = await result
        except KeyboardInterrupt:
            raise
        except BaseException as error:
            return error
        return None

    async def _keep_extending(self) -> None:
        while True:
            await asyncio.sleep(EXTENSION_INTERVAL_SECONDS)
            await self._member.extend()
