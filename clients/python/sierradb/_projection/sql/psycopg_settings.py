"""Opens a psycopg connection like one that the application has opened."""

import asyncio
import socket
from typing import Any
from weakref import WeakKeyDictionary

from ..._concurrency.blocking import resolve
from ..._concurrency.deadline import Deadline
from .session import LOCK_WAIT_SECONDS, Db, Session, as_text

_CONNECT_SECONDS = 5
_ATTRIBUTES = ("autocommit", "cursor_factory", "prepare_threshold", "row_factory")

_SELECT_SETTINGS = """
    SELECT name, setting FROM pg_settings WHERE source = 'session' AND name !~ '^transaction_'
    UNION ALL SELECT 'role', current_setting('role')"""


class ConnectionSettings:
    """The parameters of a connection, which closing discards, and the results of SET, such as the search path."""

    def __init__(self, connection: Db) -> None:
        self.is_lost = False
        options = () if connection.closed and not connection.broken else connection.pgconn.info
        self._parameters: dict[str, str] = {each.keyword.decode(): each.val.decode() for each in options if each.val}
        self._pins_address = False  # whether `hostaddr` overrides a host name
        self._settings: list[Any] | None = None

    @staticmethod
    def of(connection: Db) -> ConnectionSettings:
        if connection not in _settings_by_connection:
            _settings_by_connection[connection] = ConnectionSettings(connection)
        return _settings_by_connection[connection]

    @property
    def are_known(self) -> bool:
        return self._settings is not None

    def may_lack_hosts(self) -> bool:
        """Returns whether the parameters suggest further addresses, of which psycopg keeps only the connected one."""
        return (
            self._pins_address
            or self._parameters.get("target_session_attrs", "any") != "any"
            or self._parameters.get("load_balance_hosts", "disable") != "disable"
        )

    async def remember(self, session: Session, *, is_async: bool) -> None:
        """Records what cannot be found out after the loss of the connection."""
        if not self.are_known:
            self._pins_address = await self._has_own_address(is_async)
        async with session.reading(Deadline(LOCK_WAIT_SECONDS)):
            self._settings = await session.query(_SELECT_SETTINGS)

    async def open_like(self, original: Db) -> Db:
        """Returns a connection that still needs `restore`."""
        parameters: dict[str, object] = {"connect_timeout": _CONNECT_SECONDS, **self._parameters}
        if "host" in parameters and not self._pins_address:
            parameters.pop("hostaddr", None)
        for attribute in _ATTRIBUTES:
            parameters[attribute] = getattr(original, attribute)
        connection = await resolve(type(original).connect(context=original, **parameters))
        await resolve(connection.set_isolation_level(original.isolation_level))
        return connection

    async def restore(self, session: Session) -> None:
        async with session.transaction(Deadline(LOCK_WAIT_SECONDS)):
            for setting in self._settings or ():
                await session.execute("SELECT set_config($1, $2, false)", *map(as_text, setting))

    async def _has_own_address(self, is_async: bool) -> bool:
        """psycopg stores the resolved host as `hostaddr`, so only another address can be the application's choice."""
        host, address = self._parameters.get("host"), self._parameters.get("hostaddr")
        if host is None or address is None or host == address:
            return False
        lookup = asyncio.get_running_loop().getaddrinfo if is_async else socket.getaddrinfo
        try:
            answers = await resolve(lookup(host, None, type=socket.SOCK_STREAM))
        except OSError, UnicodeError:
            return True
        return all(answer[4][0] != address for answer in answers)


_settings_by_connection: WeakKeyDictionary[Db, ConnectionSettings] = WeakKeyDictionary()
