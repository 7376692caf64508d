"""The role `store`, which reaches the server without a client, and so shows what the clients have stored."""

import json
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from drivers import TIMEOUT_SECONDS
from redis import Redis

_RESTRICTED_STREAMS = ("~own-*", "~$group-*", "~$processor-*")
_CLOCK_TICK_SECONDS = 0.002


class Store:
    """Logs in as a user of its own, because the drivers use the user `default`."""

    def __init__(self, url: str) -> None:
        with Redis.from_url(url, protocol=3, socket_timeout=TIMEOUT_SECONDS) as default:
            default.execute_command("ACL SETUSER runner on >runner ~* +@all")
        self._redis = Redis.from_url(
            url, protocol=3, socket_timeout=TIMEOUT_SECONDS, username="runner", password="runner"
        )

    @contextmanager
    def restricting_drivers(self) -> Iterator[None]:
        self._send("ACL", "SETUSER", "default", "resetkeys", *_RESTRICTED_STREAMS)
        yield
        self._send("ACL", "SETUSER", "default", "resetkeys", "~*")

    def command(self, words: list[str | int]) -> dict[str, Any]:
        self._send(*words)
        time.sleep(_CLOCK_TICK_SECONDS)  # a trim in the millisecond of a consumer's start counts as later
        return {}

    def id(self) -> str:
        return str(self._send("HELLO")[b"store_id"].decode())

    def has_events(self, stream: str) -> bool:
        return self._send("ESVER", stream) is not None

    def compaction(self, stream: str) -> dict[str, Any]:
        (node,) = self._send("EERASED", stream)
        return {"waiting": node[b"waiting"]}

    def scan(self, arguments: dict[str, str]) -> dict[str, Any]:
        """Reads a stream. Looks for snapshots only under the partition key of their stream."""
        stream = arguments["stream"]
        key = self._send("ESCAN", stream.removesuffix("~"), "+", "-", "COUNT", 1, "CONSISTENT")[b"partition_key"]
        page = self._send("ESCAN", stream, "-", "+", "PARTITION_KEY", key)
        return {"events": [_describe(event) for event in page[b"events"]]}

    def _send(self, *words: str | bytes | int) -> Any:
        return self._redis.execute_command(*words)  # type: ignore[no-untyped-call]


def _describe(event: dict[bytes, Any]) -> dict[str, Any]:
    return {
        "id": event[b"event_id"].decode(),
        "stream": event[b"stream_id"].decode(),
        "version": event[b"stream_version"],
        "name": event[b"event_name"].decode(),
        "hex": event[b"payload"].hex(),
        "data": _parse(event[b"payload"]),
        "metadata": _parse(event[b"metadata"] or b"{}"),
    }


def _parse(content: bytes) -> Any:
    try:
        return json.loads(content)
    except ValueError:
        return None
