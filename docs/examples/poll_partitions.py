"""Prints the events of some partitions, with EPREAD through redis-py.

    pip install redis
    python poll_partitions.py 0,1,2 [port]
"""

import sys
from typing import Any

import redis  # type: ignore[import-not-found, unused-ignore]


def poll(client: Any, checkpoints: dict[int, int]) -> None:
    while True:
        reply = client.execute_command("EPREAD", "BLOCK", 1000, "PARTITIONS", *checkpoints, *checkpoints.values())
        for events in (reply or {}).values():  # the reply is null after a timeout
            for event in events:
                print(event["stream_id"], event["event_name"], flush=True)
                checkpoints[event["partition_id"]] = event["partition_sequence"] + 1


if __name__ == "__main__":
    port = int(sys.argv[2]) if len(sys.argv) > 2 else 9090
    start = {int(partition): 0 for partition in sys.argv[1].split(",")}
    poll(redis.Redis(host="127.0.0.1", port=port, protocol=3, decode_responses=True), start)
