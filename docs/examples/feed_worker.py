"""A member of the consumer group billing, with EFEED GROUP through redis-py. Start several, with different names.

The worker rejects an event whose handler fails, and exits on any other error. It is safe to restart: the group
delivers unacknowledged events again.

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
    rejections: list[Any] = []
    while True:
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


if __name__ == "__main__":
    port = int(sys.argv[2]) if len(sys.argv) > 2 else 9090
    work(redis.Redis(host="127.0.0.1", port=port, socket_timeout=15), sys.argv[1])
