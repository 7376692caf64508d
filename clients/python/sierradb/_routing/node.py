"""What a store knows about one address."""

from .._concurrency.permits import Permits
from .connection import Connection
from .endpoint import Endpoint
from .identity import Membership

_CONCURRENT_HANDSHAKES = 4


class Node:
    """A listed or discovered address, and its idle connections."""

    def __init__(self, endpoint: Endpoint) -> None:
        self.endpoint = endpoint
        self.is_listed = endpoint.identity is None
        self.membership: Membership | None = None  # of the server that has answered last
        self.is_balanced = False  # the address has led to different servers
        self.is_verified = False  # the last background check has succeeded, and no connection has failed since
        self.is_retired = False  # the store no longer uses this discovered address
        self.silent_since: float | None = None
        self.handshake_timeouts = 0
        self.forget_connections()

    @property
    def index(self) -> int | None:
        membership = self.membership
        return membership.node_index if membership else None

    def forget_connections(self) -> None:
        self.idle: list[Connection] = []
        self.handshakes = Permits(_CONCURRENT_HANDSHAKES)

    def take_idle(self) -> Connection | None:
        try:
            return self.idle.pop()  # atomic, so threads need no lock
        except IndexError:
            return None

    async def close_idle(self) -> None:
        while connection := self.take_idle():
            await connection.close()
