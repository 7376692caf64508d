import logging
import random
import re
import threading
import time
from collections.abc import Sequence
from datetime import timedelta
from typing import Any

from redis import Redis, exceptions

from ._errors import RetryTimeoutError, SierraError, WrongVersionError, error_of

log = logging.getLogger("sierradb")

_REPLY_SECONDS = 16
_GRACE_SECONDS = 2  # lets a poll complete after `stop`, so that a worker can settle its page
_TEMPORARY = {"CONNECTION", "UNKNOWN", "WRITEERR", "TRYAGAIN", "CLUSTERDOWN", "MAILBOXFULL", "ACTORSTOPPED"}
_FULL_DISK = re.compile("DBOPFAILED .* appends resume when ")  # fails a write, but only pauses a worker


def fields(reply: Any) -> dict[bytes, Any]:
    """Reads a map, which RESP2 sends as a flat array."""
    return reply if isinstance(reply, dict) else dict(zip(reply[::2], reply[1::2], strict=True))


def millis(duration: timedelta) -> int:
    return max(0, -(-duration // timedelta(milliseconds=1)))


class Retries:
    """Repeats requests with a random backoff, until a timeout or until `stop` is set."""

    def __init__(self, redis: Redis, timeout: float, stop: threading.Event | None = None) -> None:
        self._redis = redis
        self._end = time.monotonic() + timeout
        self._stop = stop or threading.Event()
        self._backoff = 0.005

    def _has_ended(self) -> bool:
        return self._stop.is_set() or time.monotonic() >= self._end

    def pause(self, cause: object, writes: bool = False) -> None:
        self._backoff = min(2 * self._backoff, 0.5)
        self._stop.wait(min(random.uniform(0, self._backoff), self._end - time.monotonic()))
        if self._has_ended():
            raise RetryTimeoutError(cause, writes)

    def send(self, *commands: Sequence[Any]) -> list[Any]:
        """Pipelines commands on one connection. Returns their undecoded replies, or raises the first error."""
        if self._has_ended():
            raise RetryTimeoutError("no time is left", False)
        writes, has_failed = commands[0][0] == "MULTI" and len(commands) > 2, False
        while True:
            try:
                return self._send_once(commands)
            except SierraError as error:
                if error.code not in _TEMPORARY and (writes or not _FULL_DISK.match(str(error))):
                    # After a write with an unknown outcome, only a conflict proves that nothing was stored.
                    if writes and has_failed and not isinstance(error, WrongVersionError):
                        raise RetryTimeoutError(error, True) from error
                    raise
                if not has_failed and not self._has_ended():
                    log.warning("retrying after %s", error)
                has_failed = True
                self.pause(error, writes)

    def _send_once(self, commands: Sequence[Sequence[Any]]) -> list[Any]:
        replies: list[Any] = [exceptions.TimeoutError("no reply")]

        def exchange(pipeline: Any) -> None:
            try:
                for command in commands:
                    pipeline.execute_command(*command, NEVER_DECODE=True)
                replies[:] = pipeline.execute(raise_on_error=False)
            except Exception as error:
                replies[:] = [error]

        thread = threading.Thread(target=exchange, args=[self._redis.pipeline(transaction=False)], daemon=True)
        thread.start()  # redis-py cannot limit the time of one request
        for _ in range(_REPLY_SECONDS // _GRACE_SECONDS):
            thread.join(min(_GRACE_SECONDS, self._end - time.monotonic()))
            if self._has_ended() or not thread.is_alive():
                break
        for reply in replies:
            if isinstance(reply, Exception):
                raise error_of(reply) if isinstance(reply, exceptions.RedisError) else reply
        return replies
