"""Converts the state of a fold to JSON, and back to its declared types."""

import dataclasses
import json
import typing
from collections.abc import Callable, Mapping, Sequence
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum
from functools import lru_cache, partial
from types import NoneType, UnionType
from typing import Any
from uuid import UUID

from .._json import Json
from .state_equality import difference
from .state_types import declared_types, has_distinguishable_copies, is_anything, require_public_fields

type _Decoder = Callable[[Json], Any]

_MICROSECOND = timedelta(microseconds=1)
_PLAIN = (NoneType, bool, int, float, str)
_COLLECTIONS = (list, tuple, set, frozenset)
_FROM_TEXT: dict[object, Callable[[str], object]] = {
    Decimal: Decimal,
    UUID: UUID,
    bytes: bytes.fromhex,
    date: date.fromisoformat,
    datetime: datetime.fromisoformat,
    time: time.fromisoformat,
}
_ADVICE = "use JSON values, dataclasses or pydantic models, and annotate their fields and the result of evolve"


class UnsupportedState(Exception):
    """A state has no JSON form, or JSON does not fit the state's type. The message never quotes the state."""


class StateFormat:
    """The JSON form of a state, whose type is the annotated result of `evolve`, or else that of the initial state."""

    def __init__(self, initial: object, evolve: Callable[..., object]) -> None:
        self._types = declared_types(initial, evolve)
        require_public_fields(self._types, initial)
        self.has_distinguishable_copies = has_distinguishable_copies(self._types)

    def round_trip(self, state: object) -> tuple[bytes, Any]:
        """Returns JSON from which `load` restores an equal state, and that restored state."""
        content = to_json(state)
        copy = self.load(content)
        try:
            problem = difference(state, copy)
        except Exception as error:  # comparing can run the application's code
            raise _unsupported("cannot be compared with its copy", error) from error
        if problem:
            raise UnsupportedState(f"the state does not read back equal, because {problem}: {_ADVICE}")
        return content, copy

    def load(self, content: bytes) -> Any:
        try:
            return _first_fit([_decoder(each) for each in self._types], json.loads(content))
        except Exception as error:
            raise _unsupported("does not fit its declared types", error) from error


def to_json(state: object) -> bytes:
    try:
        return _text_of(_encode(state)).encode()
    except Exception as error:
        raise _unsupported("has no JSON form", error) from error


def _unsupported(problem: str, error: Exception) -> UnsupportedState:
    detail = error if isinstance(error, UnsupportedState) else type(error).__name__
    return UnsupportedState(f"the state {problem} ({detail}): {_ADVICE}")


def _text_of(value: Json) -> str:
    return json.dumps(value, ensure_ascii=False, allow_nan=False, separators=(",", ":"))


def _encode(value: Any) -> Json:
    if isinstance(value, Enum):
        return _encode(value.value)
    if isinstance(value, _PLAIN):
        return value
    if isinstance(value, (Decimal, UUID)):
        return str(value)
    if isinstance(value, (date, time)):
        return value.isoformat()
    if isinstance(value, timedelta):
        return value // _MICROSECOND
    if isinstance(value, bytes):
        return value.hex()
    if isinstance(value, (list, tuple)):
        return [_encode(item) for item in value]
    if isinstance(value, (set, frozenset)):
        return sorted(map(_encode, value), key=_text_of)
    if isinstance(value, dict):
        return {_encode_key(key): _encode(item) for key, item in value.items()}
    if dataclasses.is_dataclass(value):
        return {field.name: _encode(getattr(value, field.name)) for field in dataclasses.fields(value)}
    if hasattr(value, "model_dump"):
        return value.model_dump(mode="json", by_alias=True, round_trip=True, warnings=False)
    raise UnsupportedState(f"the type {type(value).__name__} is not supported")


def _encode_key(key: object) -> str:
    encoded = _encode(key)
    return encoded if isinstance(encoded, str) else _text_of(encoded)


@lru_cache(maxsize=1000)
def _decoder(declared: Any) -> _Decoder:
    """Returns a function that raises an exception unless its argument is the JSON form of the type."""
    kind = typing.get_origin(declared) or declared
    arguments = typing.get_args(declared)
    if is_anything(declared):
        return lambda value: value
    if kind is float:
        return partial(_require, (float, int))
    if kind in _PLAIN or kind is None:
        return partial(_require, (kind or NoneType,))
    if kind in _FROM_TEXT:
        return lambda value: _FROM_TEXT[kind](_require((str,), value))
    if kind is timedelta:
        return lambda value: _require((int,), value) * _MICROSECOND
    if kind in (typing.Union, UnionType):
        # Equal unions can list their members in any order, and every process must choose the same member.
        members = sorted(arguments, key=lambda member: (member is str, repr(member)))
        return partial(_first_fit, [_decoder(member) for member in members])
    if kind is typing.Literal:
        return partial(_decode_constant, arguments)
    if kind is tuple and arguments and arguments[-1] is not ...:
        return lambda value: tuple(_decode_items(arguments, value))
    if kind in _COLLECTIONS or kind is Sequence:
        build, item = list if kind is Sequence else kind, _decoder(arguments[0] if arguments else Any)
        return lambda value: build(map(item, _require((list,), value)))
    if kind in (dict, Mapping):
        return partial(_decode_dict, *map(_decoder, arguments or (Any, Any)))
    if isinstance(kind, type):
        return partial(_decode_instance, kind)
    return lambda value: _decoder(_aliased(declared))(value)  # on demand, because an alias can contain itself


def _aliased(declared: object) -> Any:
    """Resolves a NewType, or an alias of the `type` statement."""
    for attribute in ("__supertype__", "__value__"):
        if hasattr(declared, attribute):
            return getattr(declared, attribute)
    raise UnsupportedState(f"the type {declared} is not supported")


def _require(kinds: tuple[type, ...], value: Json) -> Json:
    if type(value) not in kinds:
        raise UnsupportedState(f"expected {kinds[0].__name__} in JSON, but found {type(value).__name__}")
    return value


def _first_fit(decoders: list[_Decoder], value: Json) -> Any:
    errors = []
    for decode in decoders:
        try:
            return decode(value)
        except Exception as error:
            errors.append(error)
    raise errors[0]


def _decode_constant(constants: Sequence[object], value: Json) -> object:
    for constant in constants:
        if _text_of(_encode(constant)) == _text_of(value):
            return constant
    raise UnsupportedState("a value is not among those of its Literal")


def _decode_items(types: Sequence[Any], value: Json) -> list[object]:
    return [_decoder(each)(item) for each, item in zip(types, _require((list,), value), strict=True)]


def _decode_dict(decode_key: _Decoder, decode_item: _Decoder, value: Json) -> dict[object, object]:
    key_decoders: list[_Decoder] = [decode_key, lambda text: decode_key(json.loads(text))]
    return {_first_fit(key_decoders, key): decode_item(item) for key, item in _require((dict,), value).items()}


def _decode_instance(kind: Any, value: Json) -> object:
    if issubclass(kind, Enum):
        return kind(value)
    if hasattr(kind, "model_validate_json"):
        return kind.model_validate_json(_text_of(value))
    if dataclasses.is_dataclass(kind):
        return _decode_dataclass(kind, _require((dict,), value))
    if issubclass(kind, tuple) and hasattr(kind, "_fields"):
        return kind(*_decode_items([_field_types(kind).get(name, Any) for name in kind._fields], value))
    if typing.is_typeddict(kind):
        return {name: _decoder(_field_types(kind)[name])(item) for name, item in _require((dict,), value).items()}
    raise UnsupportedState(f"the type {kind.__name__} is not supported")


def _decode_dataclass(kind: Any, value: dict[str, Json]) -> object:
    """Bypasses the constructor, whose `__post_init__` has already run for the stored values."""
    if value.keys() != {field.name for field in dataclasses.fields(kind)}:
        raise UnsupportedState(f"the fields are not those of {kind.__name__}")
    instance = object.__new__(kind)
    types = _field_types(kind)
    for name, item in value.items():
        object.__setattr__(instance, name, _decoder(types[name])(item))
    return instance


@lru_cache(maxsize=1000)
def _field_types(kind: type) -> dict[str, Any]:
    return typing.get_type_hints(kind)
