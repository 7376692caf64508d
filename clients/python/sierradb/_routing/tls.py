"""Shares TLS contexts. Before version 8, redis-py loads all system certificates for each connection."""

import os
import socket
import threading
from collections.abc import Callable, Mapping
from functools import partial
from typing import Any

import redis
import redis.asyncio

_FILE_OPTIONS = ("ssl_ca_certs", "ssl_ca_path", "ssl_certfile", "ssl_keyfile")
_WRAP_METHOD = "_wrap_socket_with_ssl"  # the blocking connection has no public access to its context


class TlsContexts:
    """Keeps one context for each set of options, until a certificate file changes."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._contexts: dict[str, tuple[object, object]] = {}

    def share_with(self, connection: object, options: Mapping[str, Any]) -> None:
        """A connection that has an unknown form, or that checks revocations, keeps its own context."""
        if type(connection) is redis.asyncio.SSLConnection and hasattr(connection, "ssl_context"):
            own_context = connection.ssl_context  # loads the certificates on first use
            connection.ssl_context = self._get(options, lambda: own_context)
        elif type(connection) is redis.SSLConnection and hasattr(connection, _WRAP_METHOD):
            if not any(value for name, value in options.items() if "ocsp" in name):
                context = self._get(options, partial(_build_context, connection))
                setattr(connection, _WRAP_METHOD, partial(context.wrap_socket, server_hostname=connection.host))

    def _get(self, options: Mapping[str, Any], build: Callable[[], object]) -> Any:
        key = repr(sorted(options.items()))
        files = [os.stat(options[name]) for name in _FILE_OPTIONS if options.get(name)]
        revision = [(file.st_ino, file.st_mtime_ns) for file in files]
        with self._lock:
            known_revision, context = self._contexts.get(key, (None, None))
            if known_revision != revision:
                context = build()
                self._contexts[key] = revision, context
            return context


def _build_context(connection: object) -> object:
    with socket.socket() as unconnected, getattr(connection, _WRAP_METHOD)(unconnected) as wrapped:
        return wrapped.context
