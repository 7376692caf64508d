"""What the declared types of a fold's state reveal before the state has any contents."""

import dataclasses
import inspect
import typing
from collections.abc import Callable, Iterable
from datetime import datetime, time
from enum import Enum
from functools import lru_cache, partial
from typing import Any, NamedTuple
from weakref import WeakKeyDictionary

_LOOSELY_COMPARED = (set, frozenset, datetime, time)  # JSON keeps neither the order nor the class of the time zone

_results: WeakKeyDictionary[Callable[..., object], tuple[object, ...]] = WeakKeyDictionary()


class _Traits(NamedTuple):
    private_fields: list[str]
    is_loosely_compared: bool


def declared_types(initial: object, evolve: Callable[..., object]) -> list[object]:
    """Returns the annotated result of `evolve`, if any, and the type of the initial state."""
    while isinstance(evolve, partial):
        evolve = evolve.func
    function = evolve.__func__ if inspect.ismethod(evolve) else evolve
    if not inspect.isfunction(function):
        return [*_declared_result(function), type(initial)]
    if function not in _results:
        _results[function] = _declared_result(function)
    return [*_results[function], type(initial)]


def is_anything(declared: object) -> bool:
    return declared is Any or declared is object or isinstance(declared, typing.TypeVar)


def has_distinguishable_copies(types: Iterable[object]) -> bool:
    """Returns whether an application can tell a state from an equal copy, as by the order of a set."""
    return any(_traits_of(declared).is_loosely_compared for declared in types)


def require_public_fields(types: Iterable[object], initial: object) -> None:
    """Looks at the types, so that a fold fails at its first call, and not once the state has such a part."""
    private = [field for declared in types for field in _traits_of(declared).private_fields]
    private += _private_attributes(initial)
    if private:
        raise TypeError(
            f"a state with snapshots must have no private fields, but has {private[0]}: "
            "make the field public, or omit snapshots"
        )


def _declared_result(evolve: Callable[..., object]) -> tuple[object, ...]:
    try:
        declared = typing.get_type_hints(evolve)["return"]
    except Exception:  # the annotation is missing, or cannot be evaluated
        return ()
    return () if is_anything(declared) else (declared,)


def _traits_of(declared: object) -> _Traits:
    try:
        return _find_traits(declared)
    except TypeError:  # the annotation is not hashable
        return _find_traits.__wrapped__(declared)


@lru_cache(maxsize=1000)
def _find_traits(declared: object) -> _Traits:
    types = [declared]
    for each in types:  # grows while it is read
        types += [part for part in _parts_of(each) if part not in types]
    classes = [each for each in types if isinstance(each, type)]
    private = [f"{kind.__name__}.{name}" for kind in classes for name in getattr(kind, "__private_attributes__", ())]
    # A pydantic model also remembers which of its fields were set.
    return _Traits(private, any(kind in _LOOSELY_COMPARED or hasattr(kind, "model_config") for kind in classes))


def _parts_of(declared: Any) -> list[object]:
    """Returns the types of a generic type's arguments, of a record's fields, or behind an alias."""
    if origin := typing.get_origin(declared):
        return [origin, *typing.get_args(declared)]
    try:
        if hasattr(declared, "model_fields"):
            return [field.annotation for field in declared.model_fields.values()]
        if isinstance(declared, type):
            return list(typing.get_type_hints(declared).values())
        return [getattr(declared, "__supertype__", None) or declared.__value__]
    except Exception:  # there are no annotations, or they cannot be evaluated
        return []


def _private_attributes(state: object) -> list[str]:
    """Finds what a constructor has set without declaring a field."""
    names = [name for name in getattr(state, "__dict__", ()) if name.startswith("_") and not name.endswith("__")]
    if not names or isinstance(state, Enum):
        return []
    stored = {field.name for field in dataclasses.fields(state)} if dataclasses.is_dataclass(state) else set()
    return [f"{type(state).__name__}.{name}" for name in names if name not in stored]
