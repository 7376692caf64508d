"""Decides which store a client uses. docs/reference/client-conventions.md states the rule."""

from collections.abc import Mapping, Sequence
from enum import Enum, auto
from typing import NamedTuple

from .._protocol import Reply, as_map


class StoreIdentity(NamedTuple):
    """What HELLO reports about a store. A server of 0.11.0 has no `id`, and a single server no `cluster_id`."""

    id: bytes | None = None
    ancestors: tuple[bytes, ...] = ()
    cluster_id: bytes | None = None

    @classmethod
    def of(cls, hello: Reply) -> StoreIdentity:
        fields = as_map(hello) if isinstance(hello, (dict, list)) else {}
        return cls(fields.get(b"store_id"), tuple(fields.get(b"store_ancestors", ())), fields.get(b"cluster_id"))

    @property
    def is_ready(self) -> bool:
        return (self.cluster_id if self.id is None else self.id) != b""

    @property
    def name(self) -> str:
        return (self.id or self.cluster_id or b"(no id)").decode(errors="replace")

    def is_same(self, other: StoreIdentity) -> bool:
        return self.id == other.id if self.id and other.id else self.cluster_id == other.cluster_id


class Relation(Enum):
    OWN = auto()
    NOT_READY = auto()  # also an unreachable node
    SUCCESSOR = auto()
    UNRELATED = auto()


class Lineage(NamedTuple):
    """The store of a client, and the stores that the client has left."""

    own: StoreIdentity
    left: tuple[StoreIdentity, ...] = ()

    def classify(self, store: StoreIdentity | None, *, has_led_to_own: bool) -> Relation:
        """`has_led_to_own` tells whether the store answers at a listed address that has led to the client's store."""
        own = self.own
        if store is None or not store.is_ready:
            return Relation.NOT_READY
        if store.is_same(own):
            return Relation.OWN
        if store.id and own.id:
            is_related = not {store.id, *store.ancestors}.isdisjoint({own.id, *own.ancestors})
            is_earlier = store.id in own.ancestors or any(store.id == each.id for each in self.left)
        else:
            is_related = has_led_to_own
            is_earlier = any(map(store.is_same, self.left))
        return Relation.SUCCESSOR if is_related and not is_earlier else Relation.UNRELATED


class TieError(Exception):
    """No store has more listed addresses than every other."""


def elect(votes: Mapping[str, StoreIdentity], pending: int) -> StoreIdentity | None:
    """Returns the store that most addresses lead to, or None while `pending` further votes can change that.

    The votes are in the order of the listed addresses.
    """
    camps: list[dict[str, StoreIdentity]] = []
    for address, store in votes.items():
        camp = next((camp for camp in camps if all(map(store.is_same, camp.values()))), None)
        if camp is None:
            camps.append(camp := {})
        camp[address] = store
    most, second = sorted([0, 0, *map(len, camps)], reverse=True)[:2]
    if not most or (pending and most <= second + pending):
        return None
    leading = [camp for camp in camps if len(camp) == most]
    tied = {address: store for camp in leading for address, store in camp.items()}
    if len(leading) > 1 and all(store.id for store in tied.values()):
        stores = ", ".join(f"{store.name} at {address}" for address, store in tied.items())
        raise TieError(f"the listed addresses lead to different stores: {stores}. List only the nodes of one store")
    return max(leading[0].values(), key=lambda store: store.id is not None)


class Answer(NamedTuple):
    """The result of the last attempt to connect to an address."""

    store: StoreIdentity | None = None  # None after a failure
    relation: Relation = Relation.NOT_READY
    asked_at: float = float("-inf")
    since: float = float("-inf")  # the first of the consecutive answers with this store

    def leads_to(self, store: StoreIdentity) -> bool:
        return self.store is not None and self.store.is_same(store)


def choose_successor(listed: Sequence[Answer], discovered: Sequence[Answer]) -> StoreIdentity | None:
    """Returns the successor to which all listed addresses lead, or which answers while no own node does.

    A failure counts only if the successor had answered before, so that the end of a network outage causes no move.
    """
    successors = [(each.store, each.since) for each in listed if each.store and each.relation is Relation.SUCCESSOR]
    if not successors:
        return None
    store, since = max(successors, key=lambda successor: sum(each.leads_to(successor[0]) for each in listed))
    others = [each for each in listed if not each.leads_to(store)]
    is_own_gone = all(each.relation is not Relation.OWN and each.asked_at >= since for each in (*others, *discovered))
    return store if not others or is_own_gone else None
