"""Creates the initial state of a fold, which no other call may share."""

import inspect
from collections.abc import Callable
from decimal import Decimal
from numbers import Number
from typing import cast

type Initial[T] = Callable[[], T] | float | Decimal | str | None  # `float` includes `int` and `bool`


def new_state[T](initial: Initial[T]) -> T:
    if initial is None or isinstance(initial, (str, Number)):
        return cast(T, initial)
    if not callable(initial):
        kind = type(initial).__name__
        raise TypeError(
            f"fold needs a function that returns a new initial state: pass {kind} instead of {kind}(), "
            "or a lambda that creates the state in each call"
        )
    state: T = initial()
    if inspect.iscoroutine(state):
        state.close()
        raise TypeError("the function that returns the initial state must not be async")
    return state
