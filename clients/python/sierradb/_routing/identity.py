"""Tells the nodes of a cluster from each other, and from other servers."""

import hmac
import secrets
from typing import NamedTuple

from .._protocol import Command, Reply, as_map

HELLO: Command = (b"HELLO",)


class Membership(NamedTuple):
    """The place of a node in its cluster. `cluster_id` is empty while the node is fenced or has not joined."""

    cluster_id: bytes
    node_index: int
    partitions: int

    @classmethod
    def of(cls, hello: Reply) -> Membership | None:
        """Reads the reply to HELLO. Returns None for a single server, and for an error."""
        match as_map(hello) if isinstance(hello, (dict, list)) else None:
            case {b"cluster_id": bytes(cluster_id), b"node": int(index), b"num_partitions": int(partitions)}:
                return cls(cluster_id, index, partitions)
        return None


class Challenge(NamedTuple):
    """An EIDENTIFY command and its only acceptable reply, both as they are transmitted."""

    request: bytes
    reply: bytes


class Identity(NamedTuple):
    """The process that must answer at a discovered address."""

    cluster_id: bytes
    node_index: int
    up_since_millis: int

    def new_challenge(self) -> Challenge:
        challenge = secrets.token_hex(16).encode()
        message = b"%d %d %b" % (self.node_index, self.up_since_millis, challenge)
        proof = hmac.new(self.cluster_id, message, "sha256").hexdigest().encode()
        return Challenge(b"*2\r\n" + _bulk_string(b"EIDENTIFY") + _bulk_string(challenge), _bulk_string(proof))


def _bulk_string(content: bytes) -> bytes:
    return b"$%d\r\n%b\r\n" % (len(content), content)
