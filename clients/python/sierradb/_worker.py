"""Runs the handlers of `Store.work`."""

import queue
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar, copy_context

from ._batch import Batch
from ._blocking import refuse_async, run
from ._deadline import Deadline
from ._events import Event
from ._member import EXTENSION_INTERVAL_SECONDS, Handler, Member, refuse_generator

_handler_deadline: ContextVar[Deadline | None] = ContextVar("sierradb_handler_deadline", default=None)


def time_left() -> float | None:
    """Returns the seconds until the running handler times out, or None if there is no timeout.

    Python cannot interrupt a thread. A handler of `Store.work` therefore passes this value to its blocking calls, or
    calls this function between its steps.

    Raises:
        TimeoutError: The handler has timed out.
    """
    deadline = _handler_deadline.get()
    if deadline is None:
        return None
    if seconds := deadline.remaining():
        return seconds
    raise TimeoutError("the handler has timed out")


@contextmanager
def handler_timeout(seconds: float | None) -> Iterator[None]:
    token = _handler_deadline.set(None if seconds is None else Deadline(seconds))
    try:
        yield
    finally:
        _handler_deadline.reset(token)


class Worker:
    """Handles events in the calling thread, and in `concurrency - 1` further threads."""

    def __init__(self, member: Member, handler: Handler) -> None:
        self._member = member
        self._handler = handler
        self._assistants: list[threading.Thread] = []
        self._batches: queue.Queue[Batch | None] = queue.Queue()
        self._fatal_error: BaseException | None = None
        self._done = threading.Event()

    def run(self) -> None:
        extender = _start_thread(self._keep_extending, "sierradb-extender")
        try:
            for number in range(1, self._member.options.concurrency):
                self._assistants.append(_start_thread(self._assist, f"sierradb-handler-{number}"))
            while batch := run(self._member.poll()):
                for _ in range(min(len(self._assistants), batch.size - 1)):
                    self._batches.put(batch)
                self._drain(batch)
                self._batches.join()
        finally:
            self._shut_down()
            extender.join()
        if self._fatal_error is not None:
            raise self._fatal_error

    def _shut_down(self) -> None:
        self._member.stop()
        for _ in self._assistants:
            self._batches.put(None)
        try:
            for thread in self._assistants:
                thread.join()
        finally:
            self._done.set()
        run(self._member.leave())

    def _assist(self) -> None:
        while batch := self._batches.get():
            try:
                self._drain(batch)
            except BaseException as error:
                self._fatal_error = error
                self._member.stop()
            finally:
                self._batches.task_done()

    def _drain(self, batch: Batch) -> None:
        while not self._member.is_stopped() and (event := batch.begin()):
            self._handle(batch, event)

    def _handle(self, batch: Batch, event: Event) -> None:
        try:
            with handler_timeout(self._member.options.timeout):
                result = self._handler(event)
        except Exception as error:
            batch.finish(event, error)
        except KeyboardInterrupt:
            raise  # the event is not at fault, and is released
        except BaseException as error:
            batch.finish(event, error)
            raise
        else:
            refuse_async(result)
            refuse_generator(result)
            batch.finish(event)

    def _keep_extending(self) -> None:
        while not self._done.wait(EXTENSION_INTERVAL_SECONDS):
            run(self._member.extend())


def _start_thread(target: Callable[[], None], name: str) -> threading.Thread:
    thread = threading.Thread(target=copy_context().run, args=[target], name=name, daemon=True)
    thread.start()
    return thread
