"""Reads the positions in a token of the feed."""

import base64
from io import BytesIO

from ._errors import SierraError

_FORMAT = b"\x01"
_HASH_BYTES = 4


def next_sequences(token: str) -> dict[int, int]:
    """Returns the first sequence that the token has not passed, for each partition in which that is not 0."""
    if not token:
        return {}
    encoded, _, _filter_version = token.partition(".")
    try:
        return _parse(BytesIO(base64.urlsafe_b64decode(encoded + "==")))
    except ValueError as error:
        raise SierraError("INVALIDARG the token is malformed, or needs a newer client") from error


def _parse(content: BytesIO) -> dict[int, int]:
    if content.read(1) != _FORMAT:
        raise ValueError("unknown format")
    content.read(_HASH_BYTES)
    sequences = {}
    for partition in range(_read_varint(content)):
        if sequence := _read_varint(content):
            sequences[partition] = sequence
            content.read(_HASH_BYTES)
    return sequences


def _read_varint(content: BytesIO) -> int:
    value = shift = 0
    while True:
        (byte,) = content.read(1)
        value |= (byte & 0x7F) << shift
        if byte < 0x80:
            return value
        shift += 7
