"""Prints the events of one stream, with SUBSCRIBE through redis-py.

    pip install redis
    python follow_channel.py cart-1 [port]
"""

import json
import sys
from typing import Any

import redis  # type: ignore[import-not-found, unused-ignore]


def follow(client: Any, stream: str, last: dict[str, Any] | None) -> None:
    """Continues after the event `last`, or starts at the first event."""
    pubsub = client.pubsub()
    pubsub.subscribe(f"sierra:stream:{stream}?from={last['stream_version'] + 1 if last else 0}")
    for message in pubsub.listen():
        if message["type"] == "subscribe":  # also after each reconnect
            if last:  # fails with DIVERGED if a restore has discarded the last event
                position = (last["partition_id"], last["partition_sequence"] + 1)
                client.execute_command("EPREAD", "COUNT", 1, "PARTITIONS", *position)
            continue
        event = json.loads(message["data"])
        if "error" in event:
            sys.exit(event["error"])
        if not last or event["stream_version"] > last["stream_version"]:  # a reconnect repeats earlier events
            print(event["stream_version"], event["event_name"], flush=True)
            last = event


if __name__ == "__main__":
    port = int(sys.argv[2]) if len(sys.argv) > 2 else 9090
    follow(redis.Redis(host="127.0.0.1", port=port, socket_timeout=None), sys.argv[1], None)
