"""What a store knows about one address."""

import math

from .._concurrency.permits import Permits
from .connection import Connection
from .endpoint import Endpoint
from .identity import Membership
from .lineage import Answer, Relation, StoreIdentity

_CONCURRENT_HANDSHAKES = 4


class Node:
    """A listed or discovered address, and its connections."""

    def __init__(self, endpoint: Endpoint) -> None:
        self.endpoint = endpoint
        self.is_listed = endpoint.identity is None
        self.answer = Answer()
        self.has_led_to_own = False  # the client's store has answered at this address
        self.membership: Membership | None = None  # of the node of that store that has answered last
        self.is_balanced = False  # the address has led to different servers
        self.is_verified = False  # the last background check has succeeded, and no connection has failed since
        self.is_retired = False  # the store no longer uses this discovered address
        self.served_at = -math.inf  # the last reply to a call
        self.silent_since: float | None = None
        self.handshake_timeouts = 0
        self.forget_connections()

    @property
    def index(self) -> int | None:
        membership = self.membership
        return membership.node_index if membership else None

    @property
    def is_foreign(self) -> bool:
        """Whether the address has last led to another store."""
        return self.answer.relation in (Relation.SUCCESSOR, Relation.UNRELATED)

    def forget_connections(self) -> None:
        self.connections: dict[Connection, StoreIdentity] = {}  # those that requests may use, idle or not
        self.idle: list[Connection] = []
        # Otherwise, a request would wait until an earlier burst for a partition without a leader has connected.
        self.handshakes = Permits(_CONCURRENT_HANDSHAKES, newest_first=True)

    def take_idle(self) -> Connection | None:
        try:
            return self.idle.pop()  # atomic, so threads need no lock
        except IndexError:
            return None

    async def close(self, connection: Connection) -> None:
        self.connections.pop(connection, None)
        await connection.close()

    async def close_idle(self) -> None:
        while connection := self.take_idle():
            await self.close(connection)
