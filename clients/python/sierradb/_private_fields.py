"""Rejects the states whose JSON form would omit private fields."""

import dataclasses
import typing
from collections.abc import Iterable, Iterator
from enum import Enum
from functools import lru_cache
from typing import Any


def require_public_fields(declared_types: Iterable[object], initial: object) -> None:
    """Looks at the types, so that a fold fails at its first call, and not once the state has such a part."""
    for field in (*map(_first_private_field, declared_types), *_private_attributes(initial)):
        if field:
            raise TypeError(
                f"a state with snapshots must have no private fields, but has {field}: "
                "make the field public, or omit snapshots"
            )


def _first_private_field(declared: object) -> str | None:
    try:
        return _cached_private_field(declared)
    except TypeError:  # the annotation is not hashable
        return next(_private_fields(declared, []), None)


@lru_cache(maxsize=1000)
def _cached_private_field(declared: object) -> str | None:
    return next(_private_fields(declared, []), None)


def _private_fields(declared: object, seen: list[object]) -> Iterator[str]:
    if declared in seen:
        return
    seen.append(declared)
    if isinstance(declared, type):
        yield from (f"{declared.__name__}.{name}" for name in getattr(declared, "__private_attributes__", ()))
    for part in _parts_of(declared):
        yield from _private_fields(part, seen)


def _parts_of(declared: Any) -> list[object]:
    """Returns the types of a generic type's arguments, or of a record's fields."""
    if origin := typing.get_origin(declared):
        return [origin, *typing.get_args(declared)]
    try:
        if hasattr(declared, "model_fields"):
            return [field.annotation for field in declared.model_fields.values()]
        if isinstance(declared, type):
            return list(typing.get_type_hints(declared).values())
        return [declared.__value__]  # an alias of the `type` statement
    except Exception:  # there are no annotations, or they cannot be evaluated
        return []


def _private_attributes(state: object) -> list[str]:
    """Finds what a constructor has set without declaring a field."""
    if isinstance(state, Enum):
        return []
    stored = {field.name for field in dataclasses.fields(state)} if dataclasses.is_dataclass(state) else set()
    names = (name for name in getattr(state, "__dict__", ()) if name not in stored)
    return [f"{type(state).__name__}.{name}" for name in names if name.startswith("_") and not name.endswith("__")]
