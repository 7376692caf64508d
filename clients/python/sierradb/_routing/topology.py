"""The nodes and leaders of a cluster, as one node reports them in `INFO cluster`."""

import re
from typing import NamedTuple

from .identity import Identity

_NODE = re.compile(r"^cluster_node_(\d+):([^\r\n]*)", re.MULTILINE)
_REFUSAL = re.compile(r"^cluster_refusal_(\d+):", re.MULTILINE)
_LEADER = re.compile(r"^cluster_partition_(\d+):(?:.*,)??leader=(\d+)", re.MULTILINE)
_ADDRESS = re.compile(r"\[?(.+?)\]?:(\d+)")


class Advertisement(NamedTuple):
    """Where a node accepts clients. From the client's network, the address can lead anywhere."""

    identity: Identity
    host: str
    port: int


class Topology(NamedTuple):
    advertisements: list[Advertisement]  # of the nodes that are up
    down: frozenset[int]
    refused: frozenset[int]  # fenced, or part of another cluster
    leaders: dict[int, int]  # by partition

    @classmethod
    def parse(cls, info: str, cluster_id: bytes, *, uses_tls: bool) -> Topology:
        refused = frozenset(map(int, _REFUSAL.findall(info)))
        nodes = {int(index): _fields(line) for index, line in _NODE.findall(info) if int(index) not in refused}
        down = frozenset(index for index, fields in nodes.items() if fields.get("state") != "up")
        advertisements = []
        for index, fields in nodes.items():
            if index not in down and (address := _ADDRESS.fullmatch(_address_in(fields, uses_tls))):
                identity = Identity(cluster_id, index, int(fields["up_since_millis"]))
                advertisements.append(Advertisement(identity, address[1], int(address[2])))
        leaders = {int(partition): int(leader) for partition, leader in _LEADER.findall(info)}
        return cls(advertisements, down, refused, leaders)


def _fields(line: str) -> dict[str, str]:
    return dict(field.partition("=")[::2] for field in line.split(","))


def _address_in(fields: dict[str, str], uses_tls: bool) -> str:
    """Returns an empty text if the node accepts only the other kind of connection."""
    address, tls_address = fields.get("client_address", ""), fields.get("tls_address", "")
    if uses_tls:
        return tls_address
    return "" if address == tls_address else address
