"""Routing, retries and failover."""

import logging
import random
from collections.abc import Coroutine, Iterator, Sequence
from contextlib import contextmanager
from time import monotonic

import redis

from .._concurrency.deadline import Deadline
from .._concurrency.turns import Contender
from .._errors import RetryTimeoutError, SierraError, WrongVersionError, is_outcome_unknown, is_retryable, translate
from .._protocol import EXEC, MULTI, Command, Reply
from .affinity import UnusableNodeError
from .connection import Connection
from .node import Node
from .pool import Pool
from .router import SUSPICIOUS_SILENCE_SECONDS
from .slots import Ticket

log = logging.getLogger("sierradb")

BLOCK_MILLIS = 500  # how long the server holds the poll of a consumer
_FIRST_BACKOFF_SECONDS = 0.01
_MAX_BACKOFF_SECONDS = 0.5
_NODE_FAILURES = ("CONNECTION", "NOAUTH", "WRONGPASS")


class Call:
    """The requests of one operation, which share a deadline and a backoff.

    A failed request is repeated on the next node. Other calls follow only if that node answers or the first node is
    unreachable, so an error that all nodes report does not disturb them.

    A request for streams goes to their leader. After an error there, the call continues as if it had no route.
    """

    def __init__(self, pool: Pool, deadline: Deadline, *, is_consumer: bool = False) -> None:
        pool.adopt()
        self.append_many = pool.append_many
        self.tracing = pool.tracing
        self.turns = pool.turns
        self._pool = pool
        self._router = pool.router
        self._deadline = deadline
        self._is_consumer = is_consumer
        self._backoff = _FIRST_BACKOFF_SECONDS
        self._next_node: Node | None = None
        self._uses_routes = True
        self._sent_at = 0.0
        self._unresolved_writes = 0  # the attempts of the current write that may be stored

    @property
    def snapshot_warnings(self) -> dict[str, object]:
        return self._pool.snapshot_warnings

    def start_background(self, work: Coroutine[object, None, None]) -> None:
        self._pool.start_background(work)

    @contextmanager
    def aside(self, seconds: float) -> Iterator[Call]:
        """Yields a call for optional work, whose time and whose unknown outcomes do not count for this call."""
        began_at = monotonic()
        try:
            yield Call(self._pool, Deadline(seconds))
        finally:
            self._deadline.extend(monotonic() - began_at)

    async def send(
        self, commands: Sequence[Command], *, streams: Sequence[str] = (), is_write: bool = False
    ) -> list[Reply]:
        """Pipelines idempotent commands. Returns their replies, or raises the first error that no retry has cured.

        The commands concern the partitions of `streams`. Without streams, they go to the current node.
        """
        has_warned = False
        failure = "no time is left"
        while True:
            ticket = Ticket(streams)
            node = None
            try:
                await self._admit(ticket, failure)
                if not self._pool.affinity.lineage:
                    await self._pool.elect_store(self._deadline)
                leader = self._router.route(streams) if self._uses_routes and not self._next_node else None
                if leader and (replies := await self._try_leader(leader, commands, streams, is_write)):
                    return replies
                node = self._next_node or self._router.current  # in the same slot, so that no request overtakes
                return await self._send_to(node, commands, is_write, self._deadline)
            except (redis.RedisError, OSError) as raised:
                cause = raised.with_traceback(None)
            finally:
                if not self._is_consumer:
                    self._pool.return_slot(ticket)

            error = translate(cause)
            self._raise_if_final(error, is_write)
            failure = f"{error} (from {node.endpoint.address})" if node else str(error)
            if node:
                self._next_node = self._router.node_after(node)
                if error.code == "CONNECTION" and not self._deadline.is_stopped():
                    await self._leave(node, cause)
            self._pool.discovery.refresh_if_due()
            is_logged = node is not None and node.is_foreign
            if not has_warned and not is_logged and self._deadline.remaining():
                log.warning("retrying after %s", failure)
                has_warned = True
            if error.code == "CONNECTION" and (mismatch := self._pool.affinity.describe_mismatch()):
                failure = f"CONNECTION {mismatch}"
            await self.pause(failure)

    def note_leader(self, appended: dict[bytes, Reply]) -> None:
        """Learns from the reply to an append, which names the leader if the node has forwarded the append."""
        if b"leader" in appended:
            self._router.on_leader(appended[b"partition_id"], appended[b"leader"])

    async def pause(self, cause: str) -> None:
        """Waits before a retry, or raises RetryTimeoutError."""
        await self._pool.sleep(min(random.uniform(0, self._backoff), self._deadline.remaining()))
        self._backoff = min(2 * self._backoff, _MAX_BACKOFF_SECONDS)
        if not self._deadline.remaining():
            raise self._timeout(cause)

    async def wait_after_conflict(self, contender: Contender, stream: str | None) -> None:
        """Waits for the turn on the stream that has changed, or else for a random time."""
        cause = "the streams of the decision keep changing"
        if not stream or not await contender.queue_for(stream, self._deadline):
            await self.pause(cause)
        elif not self._deadline.remaining():
            raise self._timeout(cause)

    async def wait_for_replica(self) -> None:
        """Gives a lagging node some time, and then tries the next node."""
        if self._backoff == _MAX_BACKOFF_SECONDS:
            self._next_node = self._router.node_after(self._router.current)
        await self.pause("the node lags, or the stream's last event is lost")

    async def _admit(self, ticket: Ticket, last_failure: str) -> None:
        if not self._deadline.remaining():
            raise self._timeout(last_failure)
        if not self._is_consumer and not await self._pool.take_slot(ticket, self._deadline):
            reason = self._pool.affinity.describe_mismatch()
            raise self._timeout(reason or "all connections are busy; max_connections sets their number")

    async def _leave(self, node: Node, cause: Exception) -> None:
        """Makes other calls avoid a node, unless it has merely held a request for a partition without a leader."""
        is_serving = monotonic() - node.served_at < SUSPICIOUS_SILENCE_SECONDS
        if isinstance(cause, UnusableNodeError):
            self._router.on_failure(node)  # behind a load balancer, its other connections can be good
        elif not (isinstance(cause, TimeoutError) and is_serving and node.served_at > self._sent_at):
            await self._pool.abandon(node)

    async def _try_leader(
        self, leader: Node, commands: Sequence[Command], streams: Sequence[str], is_write: bool
    ) -> list[Reply] | None:
        """Returns None after an error. Only a conflict is final, because nodes can differ in their settings."""
        self._pool.discovery.refresh_if_due()  # the caller may cancel each request before its end
        try:
            return await self._send_to(leader, commands, is_write, self._patience_with(leader))
        except (redis.RedisError, OSError) as raised:
            cause = raised.with_traceback(None)
        error = translate(cause)
        if isinstance(error, WrongVersionError):
            self._raise_if_final(error, is_write)

        self._uses_routes = False
        if error.code in _NODE_FAILURES:
            if not leader.is_foreign:
                log.warning("retrying after %s (from %s)", error, leader.endpoint.address)
            await self._leave(leader, cause)
        elif is_retryable(error, is_write=is_write):
            self._router.on_rejection(streams)
        return None

    def _patience_with(self, leader: Node) -> Deadline:
        """Ends once a refresh finds that the leader has failed, and leaves half of the time for other nodes."""
        suspicious_at = monotonic() + SUSPICIOUS_SILENCE_SECONDS

        def has_failed() -> bool:
            if monotonic() >= suspicious_at:
                self._router.refresh_soon()
                self._pool.discovery.refresh_if_due()
            return not self._router.is_route(leader)

        return Deadline(self._deadline.remaining() / 2, has_failed)

    async def _send_to(self, node: Node, commands: Sequence[Command], is_write: bool, limit: Deadline) -> list[Reply]:
        self._sent_at = monotonic()
        try:
            replies = await self._exchange(node, commands, is_write, limit)
        except redis.RedisError, OSError:
            raise
        except BaseException:
            self._router.on_cancellation(node, self._sent_at)
            raise
        if node is self._next_node:
            self._router.on_failover(node)
            self._next_node = None
        self._router.on_answer(node)
        self._pool.discovery.refresh_if_due()
        return replies

    async def _exchange(self, node: Node, commands: Sequence[Command], is_write: bool, limit: Deadline) -> list[Reply]:
        connection = await self._pool.acquire(node, limit)
        timeout = node.endpoint.reply_timeout
        if self._is_consumer:
            timeout += BLOCK_MILLIS / 1000
        deadline = limit.within(timeout)
        try:
            if is_write:
                replies = await self._write(connection, commands, deadline)
            else:
                replies = _checked(await connection.exchange(commands, deadline))
        except redis.ResponseError:
            await self._pool.release(node, connection)
            raise
        except BaseException:
            await node.close(connection)
            raise
        await self._pool.release(node, connection)
        return replies

    async def _write(self, connection: Connection, commands: Sequence[Command], deadline: Deadline) -> list[Reply]:
        if commands[0] == MULTI:
            await _guard_multi(connection, commands, deadline)
        self._unresolved_writes += 1
        try:
            return _checked(await connection.exchange(commands, deadline))
        except redis.RedisError as error:
            if not is_outcome_unknown(translate(error)):
                self._unresolved_writes -= 1
            raise

    def _raise_if_final(self, error: SierraError, is_write: bool) -> None:
        if is_retryable(error, is_write=is_write):
            return
        if isinstance(error, WrongVersionError):
            # The server recognizes a stored write before it compares versions, so no earlier attempt has succeeded.
            self._unresolved_writes = 0
        if self._unresolved_writes:
            raise self._timeout(error) from error
        raise error

    def _timeout(self, cause: object) -> RetryTimeoutError:
        return RetryTimeoutError(cause, outcome_unknown=self._unresolved_writes > 0)


async def _guard_multi(connection: Connection, transaction: Sequence[Command], deadline: Deadline) -> None:
    """Keeps a server that rejects MULTI from executing the pipelined writes one by one.

    The server rejects the commands that arrive together with a rejected MULTI, and all commands from the first ECHECK.
    Because a proxy may split the pipeline, an empty transaction precedes the connection's first one without ECHECK.
    """
    if not connection.has_accepted_multi and transaction[1][0] != b"ECHECK":
        _checked(await connection.exchange([MULTI, EXEC], deadline))
        connection.has_accepted_multi = True


def _checked(replies: list[Reply]) -> list[Reply]:
    for reply in replies:
        if isinstance(reply, redis.ResponseError):
            raise reply
    return replies
