"""The address of a node, and the settings of its connections."""

from collections.abc import Callable, Mapping
from typing import Any
from urllib.parse import urlsplit

import redis
import redis.asyncio

from .identity import Identity
from .topology import Advertisement

_CONNECT_SECONDS = 2
_REPLY_SECONDS = 10
_MAX_REPLY_SECONDS = 15
_MAX_CONNECTIONS = 100
_TLS_CLASSES = (redis.SSLConnection, redis.asyncio.SSLConnection)
_TCP_CLASSES = (redis.Connection, redis.asyncio.Connection, *_TLS_CLASSES)

# The prefixes of the redis-py options that the store replaces, or that tie a connection to the pool of another client.
_IGNORED_OPTIONS = (
    "connection_class",
    "decode_responses",
    "health_check_interval",
    "himport_",
    "maint",
    "max_connections",
    "orig_",
    "retry",
    "socket_connect_timeout",
    "socket_timeout",
    "timeout",
)


class Endpoint:
    """Creates redis-py connections that neither retry nor decode. Only a discovered address has an `identity`."""

    def __init__(
        self, connection_class: Callable[..., object], options: Mapping[str, Any], identity: Identity | None = None
    ) -> None:
        self.identity = identity
        self._given_options = options
        self._connection_class: Callable[..., object] = options.get("connection_class", connection_class)
        self._options = {name: value for name, value in options.items() if not name.startswith(_IGNORED_OPTIONS)}
        self.tls_options = {name: value for name, value in options.items() if name.startswith("ssl_")}
        self._connect_timeout: float = options.get("socket_connect_timeout") or _CONNECT_SECONDS
        self.reply_timeout: float = min(options.get("socket_timeout") or _REPLY_SECONDS, _MAX_REPLY_SECONDS)
        self.max_connections: int = options.get("max_connections") or _MAX_CONNECTIONS
        self.address: str = options.get("path") or f"{options.get('host', 'localhost')}:{options.get('port', 6379)}"
        self.uses_tls = isinstance(self._connection_class, type) and issubclass(self._connection_class, _TLS_CLASSES)
        # Any other class might log in before the node has proved its identity.
        self.is_relocatable = self._connection_class in _TCP_CLASSES

    @classmethod
    def of_client(cls, client: redis.Redis | redis.asyncio.Redis) -> Endpoint:
        pool = client.connection_pool
        return cls(pool.connection_class, {**pool.connection_kwargs, "max_connections": pool.max_connections})

    @classmethod
    def of_url(cls, url: str, options: Mapping[str, object], *, is_async: bool) -> Endpoint:
        if not isinstance(url, str) or url.count("://") > 1:
            raise TypeError("pass each URL as a separate string, as in connect(*urls)")
        if not _has_valid_address(url):  # the errors of the parsers would quote a part of the password
            raise ValueError(
                "expected redis://user:password@host:port, with any @, /, ? or # in a value percent-encoded"
            )
        library = redis.asyncio.connection if is_async else redis.connection
        defaults = {} if url.startswith("unix:") else {"port": 9090}
        endpoint = cls(library.Connection, {**defaults, **options, **library.parse_url(url)})
        endpoint.create(_CONNECT_SECONDS, None)  # reports a misspelled option now, without connecting
        return endpoint

    def relocated(self, advertisement: Advertisement) -> Endpoint:
        """Returns an endpoint with the same settings for a discovered address."""
        options = {**self._given_options, "host": advertisement.host, "port": advertisement.port}
        return Endpoint(self._connection_class, options, advertisement.identity)

    def create(self, connect_timeout: float, socket_timeout: float | None) -> object:
        return self._connection_class(
            **self._options,
            socket_connect_timeout=min(connect_timeout, self._connect_timeout),
            socket_timeout=socket_timeout,
        )


def _has_valid_address(url: str) -> bool:
    try:
        parts = urlsplit(url)
        return parts.port != 0 and "@" not in parts.path + parts.query + parts.fragment
    except ValueError:
        return False
