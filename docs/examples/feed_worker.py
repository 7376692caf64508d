"""A member of the consumer group billing, with EFEED GROUP through redis-py. Start several, with different names.

The worker exits on an error. It is safe to restart: the group delivers unacknowledged events again.

    pip install redis
    python feed_worker.py worker-1 [port]
"""

import json
import sys
from typing import Any

import redis  # type: ignore[import-not-found, unused-ignore]


def handle(event: dict[str, Any]) -> None:
    print(event["stream_id"], event["stream_version"], event["event_name"], flush=True)


def work(client: Any, name: str) -> None:
    token = ""
    while True:
        options = ("ACK", token, "COUNT", 100, "BLOCK", 1000, "FORMAT", "JSON")
        page = json.loads(client.execute_command("EFEED", "GROUP", "billing", name, *options))
        for event in page["events"]:
            handle(event)
        token = page["token"]


if __name__ == "__main__":
    port = int(sys.argv[2]) if len(sys.argv) > 2 else 9090
    work(redis.Redis(host="127.0.0.1", port=port, socket_timeout=15), sys.argv[1])
