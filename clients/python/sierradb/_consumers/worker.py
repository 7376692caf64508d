"""Runs the handlers of `Store.work`."""

import queue
import threading
from contextvars import copy_context

from .._concurrency.blocking import refuse_async, refuse_generator, run, start_thread
from .._events import Event
from .._routing.pool import Pool
from .base_worker import BaseWorker
from .member import EXTENSION_INTERVAL_SECONDS, Handler, Member


class Worker(BaseWorker):
    """Handles events in the calling thread. With concurrency, that thread only polls, so no handler can block it."""

    def __init__(self, pool: Pool, member: Member, handler: Handler) -> None:
        super().__init__(pool, member, handler)
        self._threads: list[threading.Thread] = []
        self._begun: queue.SimpleQueue[Event | None] = queue.SimpleQueue()
        self._done = threading.Event()

    async def _work(self) -> None:
        extender = start_thread(self._keep_extending, "sierradb-extender")
        try:
            if self._member.options.concurrency > 1:
                for number in range(self._member.options.concurrency):
                    self._threads.append(start_thread(self._assist, f"sierradb-handler-{number}"))
            await self._serve()
        finally:
            await self._shut_down()
            extender.join()

    async def _shut_down(self) -> None:
        self._member.stop()
        for _ in self._threads:
            self._begun.put(None)
        try:
            if self._threads:
                await self._wait_for_grace()
                await self._wait_for_cleanup()
        finally:
            self._member.stop_without_grace()
            self._done.set()
            await self._member.leave()

    def _start(self, event: Event) -> None:
        if self._threads:
            self._begun.put(event)
        else:
            self._drain(event)

    def _assist(self) -> None:
        while event := self._begun.get():
            self._drain(event)
            self._progress.set()

    def _drain(self, event: Event | None) -> None:
        while event:
            try:
                self._handle(event)
            except BaseException as error:
                self._fail(error)
            self._schedule.release(event)
            event = self._begin()

    def _handle(self, event: Event) -> None:
        if self._skips(event):
            return
        try:
            with self._span(event), self._time_limit():
                result = copy_context().run(self._handler, event)  # no variable leaks into the next event
        except Exception as error:
            self._reject(event, error)
        except BaseException as error:
            self._reject(event, error)
            raise
        else:
            refuse_async(result)
            refuse_generator(result)
            self._schedule.finish(event)

    def _keep_extending(self) -> None:
        while not self._done.wait(EXTENSION_INTERVAL_SECONDS):
            self._member.is_stopped()  # begins the grace period even if the calling thread is in a handler
            run(self._member.extend())
