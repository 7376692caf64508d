"""Identifies a fold, so that different folds of one stream do not share snapshots."""

import dataclasses
import dis
import hashlib
from collections.abc import Iterator
from contextlib import suppress
from datetime import date, time, timedelta
from decimal import Decimal
from enum import Enum
from functools import lru_cache, partial
from types import BuiltinFunctionType, CodeType, FunctionType, MethodType
from uuid import UUID

from ._state_json import to_json

_IMMUTABLE = (type(None), int, float, str, bytes, Decimal, UUID, date, time, timedelta, Enum)
_MAX_DEPTH = 4  # a function can capture itself


def kind_of(evolve: object, initial: object) -> str:
    """Hashes the name of `evolve`, the immutable values that the function has captured, and the initial state."""
    identity = f"{_describe(evolve, _MAX_DEPTH)} {_name_of(type(initial))} ".encode(errors="replace")
    return "python:" + hashlib.sha256(identity + to_json(initial)).hexdigest()[:16]


def _describe(value: object, depth: int) -> str:
    """Returns the same text in every process. A mutable object contributes only its type."""
    if isinstance(value, _IMMUTABLE):
        return repr(value)
    parts = [_describe(part, depth - 1) for part in _parts_of(value)] if depth else []
    if isinstance(value, frozenset):
        parts.sort()
    is_named = isinstance(value, (type, FunctionType, BuiltinFunctionType))
    return f"{_name_of(value if is_named else type(value))}({','.join(parts)})"


def _name_of(value: object) -> str:
    return f"{getattr(value, '__module__', '')}.{getattr(value, '__qualname__', '')}"


def _parts_of(value: object) -> Iterator[object]:
    if isinstance(value, (tuple, frozenset)):
        yield from value
    elif isinstance(value, FunctionType):
        yield from _parts_of_function(value)
    elif isinstance(value, MethodType):
        yield from (value.__func__, value.__self__)
    elif isinstance(value, partial):
        yield from (value.func, *value.args, *value.keywords, *value.keywords.values())
    elif dataclasses.is_dataclass(value) and not isinstance(value, type):
        if value.__dataclass_params__.frozen:  # type: ignore[attr-defined]
            yield from (getattr(value, field.name, None) for field in dataclasses.fields(value))
    elif not isinstance(value, type) and callable(value):
        yield getattr(value, "__wrapped__", None)  # such as a function under lru_cache


def _parts_of_function(function: FunctionType) -> Iterator[object]:
    code = function.__code__
    if code.co_name == "<lambda>":
        yield from (code.co_firstlineno, code.co_code, *code.co_names, *code.co_consts)
    yield from function.__defaults__ or ()
    yield from (function.__kwdefaults__ or {}).values()
    for name, cell in zip(code.co_freevars, function.__closure__ or (), strict=True):
        if name not in _assigned_variables(code):
            with suppress(ValueError):  # the variable has no value yet
                yield cell.cell_contents


@lru_cache
def _assigned_variables(code: CodeType) -> set[str]:
    """Returns the captured variables that the function changes, such as a counter."""
    return {step.argval for step in dis.get_instructions(code) if step.opname == "STORE_DEREF"}
