"""Chooses the node for each request."""

from collections.abc import Sequence
from time import monotonic

from .endpoint import Endpoint
from .identity import Membership
from .lineage import Answer, Relation
from .node import Node
from .partition_key import partition_of
from .schedule import RefreshSchedule
from .topology import Advertisement, Topology

SUSPICIOUS_SILENCE_SECONDS = 1  # after this time, a refresh checks whether the node has failed
_PAUSE_SECONDS = 5  # after this time without an answer, a discovered node may belong to a replaced store


class Router:
    """Knows the current node, which serves every request without a route, and the leaders of the partitions.

    A route is only a hint, because any node answers any command. So threads share a router without a lock.
    A route cannot reorder requests either: a connection carries one request at a time.
    """

    def __init__(self, endpoints: Sequence[Endpoint], *, discovers: bool) -> None:
        self.listed = [Node(endpoint) for endpoint in endpoints]
        self.nodes = self.listed  # followed by the discovered nodes; replaced, but never changed
        self.current = self.listed[0]
        self.home: Membership | None = None  # of the last current node that has answered; None for a single server
        self.schedule = RefreshSchedule()
        # Discovered addresses get the settings of this endpoint, so one URL with TLS rules out plain text.
        self.template = next((endpoint for endpoint in endpoints if endpoint.uses_tls), endpoints[0])
        self.discovers = discovers and self.template.is_relocatable
        self.can_route = self.discovers or len(endpoints) > 1
        self._answered_at = monotonic()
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
                may_be_outdated = not node.is_listed and monotonic() - self._answered_at > _PAUSE_SECONDS
                return None if node is self.current or may_be_outdated else node
        return None

    def partitions_of(self, streams: Sequence[str]) -> frozenset[int] | None:
        """Returns None unless the store is known to be a cluster."""
        home = self.home
        return frozenset(partition_of(stream, home.partitions) for stream in streams) if home else None

    def is_route(self, node: Node) -> bool:
        """Returns whether the address is known to lead to one particular node, which is up."""
        return self._is_up(node) and not node.is_balanced

    def is_in_cluster(self, node: Node) -> bool:
        home, membership = self.home, node.membership
        return home is not None and membership is not None and membership.cluster_id == home.cluster_id

    def node_after(self, node: Node) -> Node:
        """Returns the next node for a failover. It can be reported as down, because the reporter may be cut off."""
        nodes = self.nodes
        start = nodes.index(node) + 1 if node in nodes else 0
        candidates = nodes[start:] + nodes[:start]
        for each in candidates:
            if not each.is_foreign and (each.is_listed or (each.is_verified and self.is_in_cluster(each))):
                return each
        return next(each for each in candidates if each.is_listed)

    def start_over(self) -> None:
        """Forgets the nodes and leaders of any earlier store, once the client has chosen a store."""
        self._replace_discovered([])
        self._leaders = {}
        self._unavailable = frozenset()
        self.schedule.stop()
        self.home = None
        for node in self.listed:
            node.is_balanced = False
            if not node.connections:
                node.membership = None
            node.is_verified = bool(node.connections)
        promising = (node for node in self.listed if node.answer.relation is Relation.OWN or node.answer == Answer())
        self.current = next(promising, self.listed[0])
        self._set_home(self.current.membership)

    def on_hello(self, node: Node, membership: Membership | None) -> None:
        """Records which node of the client's store has answered at an address."""
        if node.membership not in (None, membership) and not node.is_balanced:
            node.is_balanced = True
            self.refresh_soon()
        node.membership = membership
        if node is self.current:
            self._set_home(membership)

    def on_failover(self, node: Node) -> None:
        """Stays with a node that has answered a repeated request."""
        if not node.is_retired:
            self.current = node

    def on_answer(self, node: Node) -> None:
        node.silent_since = None
        node.served_at = self._answered_at = monotonic()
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
            verified = (each for each in self.nodes if self._is_up(each))
            replacement = self.current = next(verified, None) or self.node_after(node)
            replacement.silent_since = None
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
        if not self.current.is_listed:  # a listed node that is cut off answers too, but is reported as down
            self.current = next(filter(self._is_up, self.listed), self.current)
        return self._replace_discovered(discovered)

    def refresh_soon(self) -> None:
        if self.home:
            self.schedule.hasten()

    def _is_up(self, node: Node) -> bool:
        return node.is_verified and node.index not in self._unavailable and self.is_in_cluster(node)

    def _replace_discovered(self, discovered: list[Node]) -> list[Node]:
        retired = [node for node in self.nodes if not node.is_listed and node not in discovered]
        self.nodes = self.listed + discovered
        for node in retired:
            node.is_retired = True
        if self.current.is_retired:
            self.current = self.listed[0]
        return retired

    def _set_home(self, membership: Membership | None) -> None:
        previous, self.home = self.home, membership
        if membership and (previous is None or previous.cluster_id != membership.cluster_id):
            self.schedule.hasten()

    def _is_listed(self, advertisement: Advertisement, endpoint: Endpoint) -> bool:
        for node in self.listed:
            if node.endpoint.address == endpoint.address and not node.is_balanced:
                return True
            if node.index == advertisement.identity.node_index and self.is_route(node):
                return True
        return False
