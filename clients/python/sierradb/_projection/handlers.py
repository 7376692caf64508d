"""The rules for the application's code inside a read model's transaction."""

import inspect

from .._concurrency.blocking import NEEDS_ASYNC_STORE
from .._errors import ProjectionError
from .._events import Event
from .sql.session import TRANSACTION_RULE

_PREVENTED_BY_SQLITE = ("not authorized", "cannot commit transaction")


def require_function(function: object, expectation: str, *, is_async: bool) -> None:
    if not callable(function):
        raise TypeError(f"{expectation}, not {function!r}")
    if not is_async and inspect.iscoroutinefunction(function):
        raise TypeError(NEEDS_ASYNC_STORE)


def failure_of(name: str, step: str, error: Exception, event: Event | None = None) -> ProjectionError:
    reason = getattr(error, "orig", error)  # SQLAlchemy wraps the driver's error
    hint = f" ({TRANSACTION_RULE})" if str(reason).startswith(_PREVENTED_BY_SQLITE) else ""
    return ProjectionError(f"PROJECTION the read model {name!r} cannot {step}: {error!r}{hint}", event)
