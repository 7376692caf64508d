"""Runs the workload of decisions.py with psycopg, and prints the decisions per second.

    decide_in_postgres.py URL SECONDS
"""

import json
import random
import sys
import time
import uuid

import psycopg  # type: ignore[import-not-found, unused-ignore]
from decisions import PAYLOAD, STREAMS

LOAD = "SELECT version, name, payload FROM events WHERE stream = %s ORDER BY version"
APPEND = "INSERT INTO events (stream, version, event_id, name, payload) VALUES (%s, %s, %s, 'Added', %s)"


def main() -> None:
    url, seconds = sys.argv[1], float(sys.argv[2])
    item = json.loads(PAYLOAD)
    decisions = 0
    with psycopg.connect(url, autocommit=True) as database:
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            stream = f"cart-{random.randrange(STREAMS)}"
            rows = database.execute(LOAD, [stream], binary=True).fetchall()
            if sum(json.loads(payload)["quantity"] for _, _, payload in rows) == 0:
                raise RuntimeError(f"{stream} is empty")
            try:
                database.execute(APPEND, [stream, rows[-1][0] + 1, uuid.uuid4(), json.dumps(item).encode()])
            except psycopg.errors.UniqueViolation:
                continue  # another process has appended first
            decisions += 1
    print(decisions / seconds)


if __name__ == "__main__":
    main()
