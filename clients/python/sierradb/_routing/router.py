"""Chooses the node for each request."""

from collections.abc import Sequence
from time import monotonic

from .endpoint import Endpoint
from .identity import Membership
from .node import Node
from .partition_key import partition_of
from .schedule import RefreshSchedule
from .topology import Advertisement, Topology

SUSPICIOUS_SILENCE_SECONDS = 1  # after this time, a refresh checks whether the node has failed


class Router:
    """Knows the current node, which serves every request without a route, and the leaders of the partitions.

    A route is only a hint, because any node answers any command. So threads share a router without a lock.
    A route cannot reorder requests either: a connection carries one request at a time.
    """

    def __init__(self, endpoints: Sequence[Endpoint], *, discovers: bool) -> None:
        self._listed = [Node(endpoint) for endpoint in endpoints]
        self.nodes = self._listed  # followed by the discovered nodes; replaced, but never changed
        self.current = self._listed[0]
        self.home: Membership | None = None  # of the last current node that has answered; None for a single server
        self.schedule = RefreshSchedule()
        # Discovered addresses get the settings of this endpoint, so one URL with TLS rules out plain text.
        self.template = next((endpoint for endpoint in endpoints if endpoint.uses_tls), endpoints[0])
        self.discovers = discovers and self.template.is_relocatable
        self.can_route = self.discovers or len(endpoints) > 1
        self._leaders: dict[int, int] = {}
        self._unavailable: frozenset[int] = frozenset()

    def route(self, streams: Sequence[str]) -> Node | None:
        """Returns the leader of all the streams, or None if the current node is to serve them."""
        home = self.home
        if home is None:
            return None
        leaders = {self._leaders.get(partition_of(stream, home.partitions)) for stream in streams}
        if len(leaders) != 1:
            return None
        (leader,) = leaders
        for node in self.nodes:  # listed addresses come first
            if node.index == leader and self.is_route(node):
                return None if node is self.current else node
        return None

    def is_route(self, node: Node) -> bool:
        """Returns whether the address is known to lead to one particular node, which is up."""
        is_up = node.is_verified and node.index not in self._unavailable
        return is_up and not node.is_balanced and self.is_in_cluster(node)

    def is_in_cluster(self, node: Node) -> bool:
        home, membership = self.home, node.membership
        return home is not None and membership is not None and membership.cluster_id == home.cluster_id

    def node_after(self, node: Node) -> Node:
        """Returns the next node for a failover. It can be reported as down, because the reporter may be cut off."""
        nodes = self.nodes
        later = nodes[nodes.index(node) + 1 :] if node in nodes else []
        usable = (each for each in later if each.is_listed or (each.is_verified and self.is_in_cluster(each)))
        return next(usable, nodes[0])

    def on_hello(self, node: Node, membership: Membership | None) -> list[Node]:
        """Records which server has answered at an address. Returns the nodes that this has retired.

        A listed address that moves to another store, as after a restore, overrules the discovered nodes.
        """
        if membership and not membership.cluster_id:
            node.is_verified = False
            if self.home is None:
                self.schedule.hasten()  # the node may be about to join
            return []
        if node.membership not in (None, membership) and not node.is_balanced:
            node.is_balanced = True
            self.refresh_soon()
        was_in_cluster = self.is_in_cluster(node)
        node.membership = membership
        has_moved = node.is_listed and was_in_cluster and not self.is_in_cluster(node)
        if has_moved and not self.current.is_listed:
            self.current = node
        if node is not self.current:
            return []
        self._set_home(membership)
        return self._replace_discovered([]) if has_moved else []

    def on_failover(self, node: Node) -> None:
        """Stays with a node that has answered a repeated request."""
        if not node.is_retired:
            self.current = node

    def on_answer(self, node: Node) -> None:
        node.silent_since = None
        if node is self.current and node.membership is not self.home:
            self._set_home(node.membership)

    def on_leader(self, partition: int, leader: int) -> None:
        """Takes the hint of a forwarded append. A known leader is merely unreachable, which needs no refresh."""
        if self._leaders.get(partition) != leader:
            self._leaders[partition] = leader
            self.refresh_soon()

    def on_rejection(self, streams: Sequence[str]) -> None:
        """Forgets a leader that cannot serve its streams at present."""
        if home := self.home:
            for stream in streams:
                self._leaders.pop(partition_of(stream, home.partitions), None)
        self.refresh_soon()

    def on_cancellation(self, node: Node, sent_at: float) -> None:
        """Measures a node's silence across calls, because each caller may give up before the reply timeout."""
        silent_since = node.silent_since = node.silent_since or sent_at
        silence = monotonic() - silent_since
        if silence >= node.endpoint.reply_timeout:
            self.on_failure(node)
        elif silence >= SUSPICIOUS_SILENCE_SECONDS:
            self.refresh_soon()

    def on_failure(self, node: Node) -> None:
        """Avoids an unreachable node until a background check succeeds."""
        node.is_verified = False
        node.silent_since = None
        if self.current is node:
            successor = self.current = self.node_after(node)
            successor.silent_since = None
        self.refresh_soon()

    def on_topology(self, topology: Topology) -> list[Node]:
        """Replaces the leaders and the discovered nodes. Returns the nodes that this has retired."""
        self._leaders = dict(topology.leaders)
        self._unavailable = topology.down | topology.refused
        known = {node.endpoint.identity: node for node in self.nodes if not node.is_listed}
        discovered = [node for identity, node in known.items() if identity and identity.node_index in topology.down]
        for advertisement in topology.advertisements:
            endpoint = self.template.relocated(advertisement)
            if not self._is_listed(advertisement, endpoint):
                discovered.append(known.get(advertisement.identity) or Node(endpoint))
        return self._replace_discovered(discovered)

    def refresh_soon(self) -> None:
        if self.home:
            self.schedule.hasten()

    def _replace_discovered(self, discovered: list[Node]) -> list[Node]:
        retired = [node for node in self.nodes if not node.is_listed and node not in discovered]
        self.nodes = self._listed + discovered
        for node in retired:
            node.is_retired = True
        if self.current.is_retired:
            self.current = self._listed[0]
        return retired

    def _set_home(self, membership: Membership | None) -> None:
        previous, self.home = self.home, membership
        if membership and (previous is None or previous.cluster_id != membership.cluster_id):
            self.schedule.hasten()

    def _is_listed(self, advertisement: Advertisement, endpoint: Endpoint) -> bool:
        for node in self._listed:
            if node.endpoint.address == endpoint.address and not node.is_balanced:
                return True
            if node.index == advertisement.identity.node_index and self.is_route(node):
                return True
        return False
