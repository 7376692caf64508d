"""Prints the events of one stream, with SUBSCRIBE through redis-py.

    pip install redis
    python follow_channel.py cart-1 [port]
"""

import json
import sys
from typing import Any

import redis  # type: ignore[import-not-found, unused-ignore]


def follow(client: Any, stream: str, checkpoint: int) -> None:
    pubsub = client.pubsub(ignore_subscribe_messages=True)
    pubsub.subscribe(f"sierra:stream:{stream}?from={checkpoint}")
    for message in pubsub.listen():
        event = json.loads(message["data"])
        if "error" in event:
            sys.exit(event["error"])
        if event["stream_version"] >= checkpoint:  # after a reconnect, earlier events arrive again
            print(event["stream_version"], event["event_name"], flush=True)
            checkpoint = event["stream_version"] + 1


if __name__ == "__main__":
    port = int(sys.argv[2]) if len(sys.argv) > 2 else 9090
    follow(redis.Redis(host="127.0.0.1", port=port, socket_timeout=None), sys.argv[1], 0)
