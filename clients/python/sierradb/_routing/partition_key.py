"""Derives the partition of a stream from its id, as the server does."""

from hashlib import sha1
from uuid import UUID, uuid5

_NAMESPACE = UUID("219bd637-e279-53e9-9e2b-eabe5d9120cc")
_NAMESPACE_BYTES = _NAMESPACE.bytes


def key_of(stream: str) -> UUID:
    return uuid5(_NAMESPACE, _tag_or_id(stream))


def partition_of(stream: str, partitions: int) -> int:
    """Takes the 16 bits after the variant of the stream's key, without the cost of creating a UUID."""
    digest = sha1(_NAMESPACE_BYTES + _tag_or_id(stream), usedforsecurity=False).digest()
    return (int.from_bytes(digest[8:11]) >> 6 & 0xFFFF) % partitions


def _tag_or_id(stream: object) -> bytes:
    """Accepts any value, because an invalid id must get its usual error from redis-py or the server."""
    name = stream if isinstance(stream, bytes) else str(stream).encode(errors="replace")
    tag, closing_brace, _ = name.partition(b"{")[2].partition(b"}")
    return tag if tag and closing_brace else name
