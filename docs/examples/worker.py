"""A worker on the stream jobs, as one writes it for Redis with redis-py.

    pip install redis
    python worker.py [port]
"""

import os
import sys
import time

import redis

STREAM, GROUP, CONSUMER = "jobs", "python", f"worker-{os.getpid()}"
r = redis.Redis(host="127.0.0.1", port=int(sys.argv[1]) if len(sys.argv) > 1 else 9090, decode_responses=True)


def next_entries():
    """Entries that were given out and not acknowledged for five seconds, or else new ones."""
    _, abandoned, _ = r.xautoclaim(STREAM, GROUP, CONSUMER, min_idle_time=5000, count=10)
    if abandoned:
        return abandoned
    streams = r.xreadgroup(GROUP, CONSUMER, {STREAM: ">"}, count=10, block=2000)
    return [entry for _, entries in streams for entry in entries]


try:
    r.xgroup_create(STREAM, GROUP, "0", mkstream=True)
except redis.ResponseError as error:
    if "BUSYGROUP" not in str(error):
        raise

while True:
    try:
        for entry_id, fields in next_entries():
            print("handling", entry_id, fields["job"], flush=True)
            r.xack(STREAM, GROUP, entry_id)
            print("acknowledged", entry_id, flush=True)
    except redis.RedisError as error:
        print(repr(error), file=sys.stderr)
        time.sleep(1)
