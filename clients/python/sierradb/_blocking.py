"""Lets `Store` share its logic with `AsyncStore`.

The logic is written once, as coroutines that wait only through a `Pool` and its connections. The pool of `Store`
blocks instead of suspending, so these coroutines finish in one step and need no event loop.
"""

import inspect
from collections.abc import Awaitable, Coroutine
from typing import TypeVar

T = TypeVar("T")

NEEDS_ASYNC_STORE = "Store cannot run an async function: use AsyncStore"


def run(coroutine: Coroutine[object, None, T]) -> T:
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
