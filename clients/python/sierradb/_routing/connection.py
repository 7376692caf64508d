"""Adapts the connections of redis-py, which has no public way to limit or abandon a single request.

The adapters use the private socket or streams of a connection if they exist, and otherwise only public methods.
A discovered address always needs private members: its node must prove its identity between connecting and logging in.
"""

import asyncio
import importlib
import socket
import struct
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, Protocol, cast

import redis
import redis.asyncio
import redis.utils

from .._concurrency.blocking import run
from .._concurrency.deadline import STOP_POLL_SECONDS, Deadline
from .._protocol import Command, Reply
from .endpoint import Endpoint
from .identity import Identity
from .tls import TlsContexts

_SMALL_REQUEST_BYTES = 4096  # fits into the send buffer of a socket, so sending never waits
_CONNECT_METHOD = "_connect"  # opens the socket, also if redis-py reconnects by itself
_CANNOT_IDENTIFY = "this version of redis-py gives no access to the socket"
_hiredis = importlib.import_module("hiredis") if redis.utils.HIREDIS_AVAILABLE else None


class Connection(ABC):
    """A connection that carries one request at a time. After any exception, the caller must close the connection."""

    idle_since = 0.0
    has_accepted_multi = False

    @abstractmethod
    async def open(self) -> None:
        """Connects and logs in. A discovered node must first prove its identity."""

    @abstractmethod
    async def exchange(self, commands: Sequence[Command], deadline: Deadline) -> list[Reply]:
        """Pipelines commands. An error reply is returned as a `redis.ResponseError`."""

    @abstractmethod
    def is_alive(self) -> bool:
        """Returns False if the server has closed this idle connection."""

    @abstractmethod
    async def close(self) -> None:
        """Closes the connection at once, and discards unsent data."""


def _private[T](connection: object, name: str, kind: type[T]) -> T | None:
    value = getattr(connection, name, None)
    return value if isinstance(value, kind) else None


def _discard_unsent_data_on_close(sock: socket.socket) -> None:
    """Otherwise, the kernel would deliver an abandoned write when the network recovers."""
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))


def _wrap_connect(connection: object, wrapper: Callable[[Callable[[], Any]], object]) -> None:
    """Avoids the public hook `redis_connect_func`, which causes a DeprecationWarning in redis.asyncio."""
    connect = getattr(connection, _CONNECT_METHOD, None)
    if not connect:
        raise redis.ConnectionError(_CANNOT_IDENTIFY)
    setattr(connection, _CONNECT_METHOD, partial(wrapper, connect))


async def _require_proof(
    identity: Identity, send: Callable[[bytes], object], receive: Callable[[int], Awaitable[bytes]]
) -> None:
    """Sends EIDENTIFY, and reads no further than the correct reply goes."""
    request, missing = identity.new_challenge()
    send(request)
    while missing:
        received = await receive(len(missing))
        if not received or not missing.startswith(received):
            raise redis.ConnectionError(f"the server has not proved that it is node {identity.node_index}")
        missing = missing.removeprefix(received)


async def _receive(sock: socket.socket, deadline: Deadline, limit: int) -> bytes:
    while True:
        sock.settimeout(min(deadline.timeout(), STOP_POLL_SECONDS))
        with suppress(TimeoutError):
            return sock.recv(limit)


class _RedisConnection(Protocol):
    """The members of `redis.Connection` that the store uses, which redis-py leaves untyped."""

    def connect(self) -> None: ...
    def disconnect(self) -> None: ...
    def can_read(self, timeout: float = 0) -> bool: ...
    def pack_commands(self, commands: Iterable[Command]) -> list[bytes]: ...
    def send_packed_command(self, command: list[bytes], check_health: bool) -> None: ...
    def read_response(self, *, disconnect_on_error: bool) -> Reply: ...


def _pack(connection: _RedisConnection | redis.asyncio.Connection, commands: Sequence[Command]) -> bytes:
    """Prefers hiredis, because redis-py converts each argument in Python."""
    if _hiredis:
        try:
            return b"".join(map(_hiredis.pack_command, commands))
        except TypeError:
            pass  # redis-py converts the argument, or names its type
    return b"".join(connection.pack_commands(commands))


class BlockingConnection(Connection):
    def __init__(self, endpoint: Endpoint, opening: Deadline, tls: TlsContexts) -> None:
        timeout = opening.timeout()
        self._redis = cast(_RedisConnection, endpoint.create(timeout, socket_timeout=timeout))
        self._socket: socket.socket | None = None
        tls.share_with(self._redis, endpoint.tls_options)
        if endpoint.identity:
            _wrap_connect(self._redis, partial(self._connect_to, endpoint.identity, opening))

    @staticmethod
    def _connect_to(identity: Identity, deadline: Deadline, connect: Callable[[], socket.socket]) -> socket.socket:
        sock = connect()
        try:
            run(_require_proof(identity, sock.sendall, partial(_receive, sock, deadline)))
            sock.settimeout(deadline.timeout())
        except BaseException:
            sock.close()
            raise
        return sock

    async def open(self) -> None:
        self._redis.connect()
        self._socket = _private(self._redis, "_sock", socket.socket)
        if self._socket:
            _discard_unsent_data_on_close(self._socket)

    async def exchange(self, commands: Sequence[Command], deadline: Deadline) -> list[Reply]:
        if self._is_disconnected():
            raise ConnectionError("the connection is closed")
        request = _pack(self._redis, commands)
        wait = deadline.next_check()  # before sending, so that a stop does not discard a prompt reply
        self._set_timeout(wait if len(request) < _SMALL_REQUEST_BYTES else deadline.timeout())
        self._redis.send_packed_command([request], check_health=False)

        while not self._socket and not self._redis.can_read(wait):
            wait = deadline.next_check()
        self._set_timeout(wait)
        replies: list[Reply] = []
        while len(replies) < len(commands):
            try:
                replies.append(self._redis.read_response(disconnect_on_error=False))
            except redis.ResponseError as error:
                replies.append(error.with_traceback(None))
            except redis.TimeoutError:
                self._set_timeout(deadline.next_check())  # the parser keeps a partial reply
        return replies

    def _set_timeout(self, seconds: float) -> None:
        sock = self._socket
        if sock and sock.gettimeout() != seconds:  # saves a system call
            sock.settimeout(seconds)

    def _is_disconnected(self) -> bool:
        """redis-py would reconnect by itself, and possibly to another store."""
        return self._socket is not None and self._socket.fileno() < 0

    def is_alive(self) -> bool:
        try:
            return not self._is_disconnected() and not self._redis.can_read()
        except redis.RedisError, OSError:
            return False

    async def close(self) -> None:
        self._redis.disconnect()


class AsyncConnection(Connection):
    def __init__(self, endpoint: Endpoint, opening: Deadline, tls: TlsContexts) -> None:
        self._redis = cast(redis.asyncio.Connection, endpoint.create(opening.timeout(), socket_timeout=None))
        self._opening = opening
        self._reader: asyncio.StreamReader | None = None
        self._writer: asyncio.StreamWriter | None = None
        tls.share_with(self._redis, endpoint.tls_options)
        if endpoint.identity:
            _wrap_connect(self._redis, partial(self._connect_to, endpoint.identity))

    async def _connect_to(self, identity: Identity, connect: Callable[[], Awaitable[None]]) -> None:
        await connect()
        try:
            self._find_streams()
            if not self._reader or not self._writer:
                raise redis.ConnectionError(_CANNOT_IDENTIFY)
            await _require_proof(identity, self._writer.write, self._reader.read)
        except BaseException:
            await self.close()
            raise

    def _find_streams(self) -> None:
        self._reader = _private(self._redis, "_reader", asyncio.StreamReader)
        self._writer = _private(self._redis, "_writer", asyncio.StreamWriter)

    async def open(self) -> None:
        connect: Callable[[], Coroutine[object, None, None]] = self._redis.connect
        try:
            await self._limit(connect(), self._opening)
        finally:
            self._find_streams()
        if not self.is_alive():
            raise ConnectionError("the server has closed the connection")
        if self._writer:
            _discard_unsent_data_on_close(self._writer.get_extra_info("socket"))

    async def exchange(self, commands: Sequence[Command], deadline: Deadline) -> list[Reply]:
        return await self._limit(self._exchange(commands), deadline)

    async def _exchange(self, commands: Sequence[Command]) -> list[Reply]:
        if not self.is_alive():
            raise ConnectionError("the server has closed the connection")
        await self._redis.send_packed_command(_pack(self._redis, commands), check_health=False)
        replies: list[Reply] = []
        for _ in commands:
            try:
                replies.append(await self._redis.read_response(disconnect_on_error=False))
            except redis.ResponseError as error:
                replies.append(error.with_traceback(None))
        return replies

    async def _limit[T](self, operation: Coroutine[object, None, T], deadline: Deadline) -> T:
        task = asyncio.create_task(operation)
        try:
            while not task.done():
                await asyncio.wait([task], timeout=deadline.next_check())
        except BaseException:
            task.cancel()
            task.add_done_callback(ignore_outcome)
            raise
        return task.result()

    def is_alive(self) -> bool:
        if self._reader and self._writer:
            return not self._reader.at_eof() and not self._writer.is_closing()
        return bool(self._redis.is_connected)

    async def close(self) -> None:
        writer, self._writer = self._writer, None
        if writer and self._redis.is_connected:
            writer.transport.abort()
        await self._redis.disconnect(nowait=True)


def ignore_outcome[T](task: asyncio.Task[T]) -> None:
    if not task.cancelled():
        task.exception()
