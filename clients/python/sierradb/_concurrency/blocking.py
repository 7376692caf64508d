"""Lets `Store` share its logic with `AsyncStore`.

The logic is written once, as coroutines that wait only through a `Pool` and its connections. The pool of `Store`
blocks instead of suspending, so these coroutines finish in one step and need no event loop.
"""

import inspect
import threading
from collections.abc import Awaitable, Callable, Coroutine
from concurrent.futures import Future
from contextvars import copy_context
from typing import Any

NEEDS_ASYNC_STORE = "Store cannot run an async function: use AsyncStore"


def run[T](coroutine: Coroutine[object, None, T]) -> T:
    """Runs a coroutine that never suspends."""
    try:
        coroutine.send(None)
    except StopIteration as finished:
        result: T = finished.value
        return result
    coroutine.close()
    raise AssertionError("a blocking operation has suspended")


def refuse_async(result: object) -> None:
    """Raises TypeError if a function has returned work that only an event loop can do."""
    if result is None:
        return
    if inspect.iscoroutine(result):
        result.close()
    if isinstance(result, Awaitable) or inspect.isasyncgen(result):
        raise TypeError(NEEDS_ASYNC_STORE)


def refuse_generator(result: object) -> None:
    if inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise TypeError("the function has returned a generator, whose code would never run: remove its yield")


async def resolve(result: object) -> Any:
    """Returns the result of a function that may be async."""
    while inspect.isawaitable(result):
        result = await result
    return result


def start_thread(target: Callable[[], None], name: str) -> threading.Thread:
    thread = threading.Thread(target=copy_context().run, args=[target], name=name, daemon=True)
    thread.start()
    return thread


def call_in_thread[T](function: Callable[[], T], timeout: float | None = None) -> Future[T]:
    """Returns when the function has ended, or after the timeout."""
    outcome: Future[T] = Future()

    def call() -> None:
        try:
            outcome.set_result(function())
        except BaseException as error:
            outcome.set_exception(error)

    start_thread(call, "sierradb-call").join(timeout)
    return outcome
