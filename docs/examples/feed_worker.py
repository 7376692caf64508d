"""A member of the consumer group billing, with EFEED GROUP through redis-py. Start several, with different names.

The worker rejects an event whose handler fails, leaves the group on SIGTERM, and exits on any other error.
It is safe to restart: the group delivers unacknowledged events again.

    pip install redis
    python feed_worker.py worker-1 [port]

For another host or a login, set STORE_URL to redis://user:password@host:port.
"""

import json
import os
import signal
import sys
import threading
from typing import Any

import redis  # type: ignore[import-not-found, unused-ignore]

stopping = threading.Event()


def handle(event: dict[str, Any]) -> None:
    print(event["stream_id"], event["stream_version"], event["event_name"], flush=True)


def work(client: Any, name: str) -> None:
    token = ""
    rejections: list[Any] = []
    while not stopping.is_set():
        options = ("ACK", token, "COUNT", 100, "BLOCK", 1000, "FORMAT", "JSON")
        page = json.loads(client.execute_command("EFEED", "GROUP", "billing", name, *options, *rejections))
        token, rejections, failed = page["token"], [], set()
        for event in page["events"]:
            stream = event["partition_id"], event["stream_id"]
            if stream not in failed:  # the rest of a rejected stream waits
                try:
                    handle(event)
                except Exception as error:
                    failed.add(stream)
                    rejections += ["REJECT", event["partition_id"], event["partition_sequence"], repr(error)]
                    if isinstance(error, (ConnectionError, TimeoutError)):  # add your database driver's errors
                        rejections += ["DELAY", 5000]  # retry until the outage ends
    goodbye = ("EFEED", "GROUP", "billing", name, "ACK", token, *rejections, "LEAVE")
    client.execute_command(*goodbye)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    port = int(sys.argv[2]) if len(sys.argv) > 2 else 9090
    url = os.environ.get("STORE_URL", f"redis://127.0.0.1:{port}")
    work(redis.Redis.from_url(url, socket_timeout=15), sys.argv[1])
