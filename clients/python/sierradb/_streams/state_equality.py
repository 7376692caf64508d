"""Compares a state with its copy more strictly than `==`, which takes `Decimal(1)` for `1`."""

import dataclasses
from datetime import datetime, time
from enum import Enum
from typing import Any

# pydantic's own comparison also ignores which fields were set explicitly.
_IGNORED_SLOTS = ("__dict__", "__weakref__", "__pydantic_fields_set__")
_EXACT = frozenset((type(None), bool, int, str))  # equal values of these types are indistinguishable


def difference(state: object, copy: object) -> str | None:
    """Describes the first difference that an application could notice, without quoting any value."""
    return _compare(state, copy, "state", set())


def _compare(value: Any, copy: Any, path: str, seen: set[int]) -> str | None:
    name = type(value).__name__
    if type(value) is not type(copy):
        return f"{path} changes from {name} to {type(copy).__name__}"
    if _is_mutable(value):
        if id(value) in seen:
            return f"{path} is a second reference to one {name}"
        seen.add(id(value))
    parts, copied_parts = _parts_of(value), _parts_of(copy)
    if parts is None or copied_parts is None:
        return None if _is_same_scalar(value, copy) else f"the {name} in {path} changes"
    if [step for step, _ in parts] != [step for step, _ in copied_parts]:
        return f"the {name} in {path} gains or loses contents"
    for (step, part), (_, copied_part) in zip(parts, copied_parts, strict=True):
        if type(part) in _EXACT and type(copied_part) is type(part) and part == copied_part:
            continue
        if problem := _compare(part, copied_part, path + step, seen):
            return problem
    return None


def _is_mutable(value: Any) -> bool:
    if hasattr(value, "model_config"):
        return not value.model_config.get("frozen")
    if hasattr(value, "__dataclass_params__"):
        return not value.__dataclass_params__.frozen
    return isinstance(value, (list, dict, set))


def _parts_of(value: Any) -> list[tuple[str, object]] | None:
    """Returns each part with its step in a path, or None for a scalar."""
    if isinstance(value, Enum):
        return None
    if isinstance(value, dict):
        return [part for key, item in value.items() for part in ((".keys()", key), ("[...]", item))]
    if isinstance(value, (list, tuple)):
        return [("[...]", item) for item in value]
    if isinstance(value, (set, frozenset)):
        return [("[...]", item) for item in sorted(value, key=repr)]
    if dataclasses.is_dataclass(value) or hasattr(value, "model_config"):
        slots = [slot for kind in type(value).__mro__ for slot in vars(kind).get("__slots__", ())]
        names = {*getattr(value, "__dict__", ()), *slots}.difference(_IGNORED_SLOTS)
        return [(f".{name}", getattr(value, name)) for name in sorted(names) if hasattr(value, name)]
    return None


def _is_same_scalar(value: object, copy: object) -> bool:
    if isinstance(value, (datetime, time)) and isinstance(copy, (datetime, time)):
        return _clock_of(value) == _clock_of(copy)
    return value == copy and repr(value) == repr(copy)  # distinguishes Decimal("1.0") from Decimal("1.00")


def _clock_of(value: datetime | time) -> tuple[object, ...]:
    """Takes all zones with the same fixed offset for equal, since pydantic has its own class for UTC."""
    fixed_offset = value.tzinfo.utcoffset(None) if value.tzinfo else None
    return value.isoformat(), value.fold, value.tzinfo if fixed_offset is None else fixed_offset
