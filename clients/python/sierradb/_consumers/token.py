"""Reads the positions in a token of the feed."""

import base64
from io import BytesIO

from .._errors import SierraError

_FORMAT = b"\x01"
_HASH_BYTES = 4
_MALFORMED = "INVALIDARG the token is malformed, or needs a newer client"


def position_of(token: str) -> str:
    """Returns the token without its filter version and start, which is empty before the first event."""
    return token.partition("@")[0].partition(".")[0]


def start_suffix_of(token: str) -> str:
    """Returns the consumer's start as `@<milliseconds>`, or nothing once the consumer has caught up."""
    return "".join(token.partition("@")[1:])


def version_of(token: str) -> int:
    try:
        return int(token.partition("@")[0].partition(".")[2] or 0)
    except ValueError as error:
        raise SierraError(_MALFORMED) from error


def start_token(version: int) -> str:
    """Returns what a checkpoint stores before the first event."""
    return f".{version}" if version else ""


def is_before(token: str, other: str) -> bool:
    """Returns whether the other token has passed an event that this token has not."""
    sequences = next_sequences(token)
    return any(sequences.get(partition, 0) < sequence for partition, sequence in next_sequences(other).items())


def next_sequences(token: str) -> dict[int, int]:
    """Returns the first sequence that the token has not passed, for each partition in which that is not 0."""
    encoded = position_of(token)
    if not encoded:
        return {}
    try:
        return _parse(BytesIO(base64.urlsafe_b64decode(encoded + "==")))
    except ValueError as error:
        raise SierraError(_MALFORMED) from error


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
