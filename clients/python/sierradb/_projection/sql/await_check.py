"""Notices a handler that has forgotten `await`, and would thus skip an event without an error."""

import inspect
from collections.abc import Callable, Coroutine


class AwaitCheck:
    def __init__(self, example: str) -> None:
        self._example = example
        self._statements: list[Coroutine[object, None, object]] = []

    def tracked(self, method: Callable[..., Coroutine[object, None, object]]) -> Callable[..., object]:
        def call(*args: object, **kwargs: object) -> object:
            statement = method(*args, **kwargs)
            self._statements.append(statement)
            return statement

        return call

    def require_awaited(self) -> None:
        while self._statements:
            statement = self._statements.pop()
            if inspect.getcoroutinestate(statement) == inspect.CORO_CREATED:
                statement.close()
                raise TypeError(f"the handler has not awaited a statement: write await {self._example}")

    def forget(self) -> None:
        self._statements.clear()
