"""Keeps a client with its store."""

import logging
import threading
from time import monotonic

import redis

from .connection import Connection
from .lineage import Answer, Lineage, Relation, StoreIdentity, choose_successor
from .node import Node
from .router import Router

log = logging.getLogger("sierradb")


class UnusableNodeError(redis.ConnectionError):
    """An address does not lead to the client's store at present."""


class Affinity:
    """Records where each address leads, and admits only the connections to the client's store. Thread-safe."""

    def __init__(self, router: Router) -> None:
        self.lineage: Lineage | None = None
        self._router = router
        self._reported: set[tuple[str, str]] = set()  # addresses, and the names of their unrelated stores
        self.reset_lock()

    def reset_lock(self) -> None:
        self._lock = threading.RLock()

    def admit(self, node: Node, connection: Connection, store: StoreIdentity, asked_at: float) -> None:
        """Adds the connection to those of the node, or raises UnusableNodeError.

        During the election, this admits every store, and `settle` removes the connections to the losers.
        """
        with self._lock:
            if self.lineage is None and len(self._router.listed) == 1 and store.is_ready:
                self.lineage = Lineage(store)
            self._record(node, store if store.is_ready else None, asked_at)
            self._follow_successor()
            if not store.is_ready:
                raise UnusableNodeError(f"{node.endpoint.address} is fenced, or has not joined its cluster")
            if self.lineage and node.answer.relation is not Relation.OWN:
                raise UnusableNodeError(_mismatch(node, store, self.lineage))
            node.connections[connection] = store

    def on_failure(self, node: Node, asked_at: float) -> None:
        with self._lock:
            self._record(node, None, asked_at)
            self._follow_successor()

    def settle(self, store: StoreIdentity) -> None:
        """Takes the result of the election."""
        with self._lock:
            if self.lineage is None:
                self._use(Lineage(store))

    def describe_mismatch(self) -> str:
        """Names a listed address that leads to another store, unless a node of the client's store answers."""
        with self._lock:
            if self.lineage and not any(node.connections for node in self._router.nodes):
                for node in self._router.listed:
                    if node.is_foreign and node.answer.store:
                        return _mismatch(node, node.answer.store, self.lineage)
            return ""

    def _record(self, node: Node, store: StoreIdentity | None, asked_at: float) -> None:
        since = node.answer.since if store == node.answer.store else monotonic()
        node.answer = Answer(store, Relation.NOT_READY, asked_at, since)
        if self.lineage:
            self._classify(node, self.lineage)

    def _classify(self, node: Node, lineage: Lineage) -> None:
        store = node.answer.store
        relation = lineage.classify(store, has_led_to_own=node.is_listed and node.has_led_to_own)
        node.answer = node.answer._replace(relation=relation)
        if store and relation is Relation.OWN:
            node.has_led_to_own = True
            if store.id and not lineage.own.id:
                self.lineage = lineage._replace(own=store)
        elif store and relation is Relation.UNRELATED and (node.endpoint.address, store.name) not in self._reported:
            self._reported.add((node.endpoint.address, store.name))
            log.warning("%s", _mismatch(node, store, lineage))

    def _follow_successor(self) -> None:
        lineage = self.lineage
        if lineage is None:
            return
        # A working connection counts as an answer, so a load balancer in front of both stores causes no move.
        own = Answer(lineage.own, Relation.OWN)
        answers = [own if node.connections else node.answer for node in self._router.nodes]
        listed = len(self._router.listed)
        if successor := choose_successor(answers[:listed], answers[listed:]):
            log.warning("moving from store %s to its successor %s", lineage.own.name, successor.name)
            self._use(Lineage(successor, (*lineage.left, lineage.own)))

    def _use(self, lineage: Lineage) -> None:
        self.lineage = lineage
        for node in self._router.nodes:
            for connection, store in node.connections.copy().items():
                if not store.is_same(lineage.own):
                    node.connections.pop(connection, None)  # in place, because other threads close connections
        for node in self._router.listed:
            node.has_led_to_own = False
            self._classify(node, self.lineage)
        self._router.start_over()


def _mismatch(node: Node, store: StoreIdentity, lineage: Lineage) -> str:
    return (
        f"{node.endpoint.address} leads to store {store.name}, but this client uses store {lineage.own.name}. "
        "If the store was replaced on purpose, restart the application"
    )
