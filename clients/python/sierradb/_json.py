"""Converts payloads, metadata and results to and from JSON."""

import dataclasses
import inspect
import json
import math
import re
from collections.abc import Callable, Iterator
from datetime import date, time
from decimal import Decimal
from enum import Enum
from functools import lru_cache
from typing import Any, Protocol, runtime_checkable
from uuid import UUID

type Json = Any  # as in the json module, only the application knows the shape

# Two keys collide only if one is a number, a bool or None. The second of the two follows a comma.
_CONVERTED_KEY = re.compile(r',"(?:[-0-9][-+.e0-9]*|true|false|null)":')


@runtime_checkable
class _PydanticModel(Protocol):
    def model_dump(self, *, mode: str, **options: bool) -> object: ...


def serialize(value: object) -> bytes:
    """Returns JSON, except that bytes stay unchanged and None is empty."""
    if value is None:
        return b""
    if isinstance(value, (bytes, bytearray)):
        return bytes(value)
    text = _encoder.encode(value)
    if _CONVERTED_KEY.search(text):
        _key_checker.raw_decode(text)
    return text.encode()


def parse(content: bytes) -> Json:
    """Parses JSON, and returns None for empty content."""
    if not content:
        return None
    # For a small payload, json.loads spends most of its time looking for other encodings and surrounding whitespace.
    try:
        text = content.decode()
        value, end = _decoder.raw_decode(text)
        if end == len(text):
            return value
    except ValueError:
        pass
    return json.loads(content)


def _require_distinct_keys(pairs: list[tuple[str, object]]) -> None:
    seen = set()
    for key, _ in pairs:
        if key in seen:
            raise ValueError(f'two keys of a dictionary would both be stored as "{key}": use distinct strings as keys')
        seen.add(key)


def _convert(value: object) -> object:
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        return dataclasses.asdict(value)
    if isinstance(value, (date, time)):
        return value.isoformat()
    if isinstance(value, (Decimal, UUID)):
        return str(value)
    if isinstance(value, Enum):
        return value.value
    if isinstance(value, _PydanticModel):
        return _convert_model(value)
    raise TypeError(f"cannot store a {type(value).__name__} as JSON: convert the value, or pass bytes")


def _convert_model(model: _PydanticModel) -> object:
    """Returns the JSON form that the model declares. Refuses values that pydantic replaces with null or a mask."""
    options = _dump_options(type(model).model_dump)
    converted = model.model_dump(mode="json", **options)
    for value in _leaves(model.model_dump(mode="python", **options)):
        if isinstance(value, float) and not math.isfinite(value):
            raise ValueError(f"cannot store {value} in a {type(model).__name__} as JSON: use None or a string")
        if hasattr(value, "get_secret_value") and "**********" in _leaves(converted):
            raise TypeError(f"a {type(value).__name__} would be stored as asterisks: pass its get_secret_value()")
    return converted


@lru_cache
def _dump_options(model_dump: Callable[..., object]) -> dict[str, bool]:
    """Selects the supported options. By default, pydantic drops the fields that the subclass of a nested model adds."""
    supported = inspect.signature(model_dump).parameters
    subclass_fields = "polymorphic_serialization" if "polymorphic_serialization" in supported else "serialize_as_any"
    return {option: True for option in ("by_alias", "round_trip", subclass_fields) if option in supported}


def _leaves(value: object) -> Iterator[object]:
    """Yields the values in nested collections."""
    if isinstance(value, dict):
        value = list(value.values())
    if isinstance(value, (list, tuple, set, frozenset)):
        for item in value:
            yield from _leaves(item)
    else:
        yield value


_encoder = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=_convert)
_decoder = json.JSONDecoder()
_key_checker = json.JSONDecoder(object_pairs_hook=_require_distinct_keys)
