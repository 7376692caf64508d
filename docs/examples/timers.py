"""Timers in a read model: appends OrderExpired to each order that is not paid by its due time.

    pip install redis
    redis-cli -p 9090 EAPPEND order-7 OrderPlaced '{"pay_by":1798400000000}'
    python timers.py timers.db [port]

Due times and checkpoints are in one SQLite database, so the process can be killed and restarted at any time.
"""

import json
import sqlite3
import sys
import time
from typing import Any

import redis  # type: ignore[import-not-found, unused-ignore]

SCHEMA = """
CREATE TABLE IF NOT EXISTS timers (stream TEXT PRIMARY KEY, version INTEGER, due INTEGER);
CREATE INDEX IF NOT EXISTS timers_by_due ON timers (due);
CREATE TABLE IF NOT EXISTS checkpoints (partition_id INTEGER PRIMARY KEY, next INTEGER);
"""


def apply(db: sqlite3.Connection, event: dict[str, Any]) -> None:
    stream, name, version = event["stream_id"], event["event_name"], event["stream_version"]
    if name == "OrderPlaced":
        due = json.loads(event["payload"] or "{}").get("pay_by")
        db.execute("REPLACE INTO timers VALUES (?, ?, ?)", (stream, version, due))
    elif name in ("OrderPaid", "OrderExpired"):
        db.execute("DELETE FROM timers WHERE stream = ?", (stream,))
    else:
        db.execute("UPDATE timers SET version = ? WHERE stream = ?", (version, stream))


def catch_up(r: Any, db: sqlite3.Connection, partitions: range) -> None:
    checkpoints = dict(db.execute("SELECT partition_id, next FROM checkpoints"))
    reply = r.execute_command(
        "EPREAD", "BLOCK", 1000, "STREAMPREFIX", "order-",
        "PARTITIONS", *partitions, *(checkpoints.get(p, 0) for p in partitions),
    )
    with db:  # one transaction for the rows and the checkpoints
        for partition, page in reply.items():
            for event in page["events"]:
                apply(db, event)
            db.execute("REPLACE INTO checkpoints VALUES (?, ?)", (int(partition), page["next"]))


def fire(r: Any, db: sqlite3.Connection) -> None:
    now = time.time() * 1000
    due = db.execute("SELECT stream, version FROM timers WHERE due <= ? ORDER BY due LIMIT 100", (now,))
    for stream, version in due.fetchall():
        try:
            r.execute_command("EAPPEND", stream, "OrderExpired", "EXPECTED_VERSION", version)
            print(stream, "expired", flush=True)
        except redis.ResponseError as error:
            if not str(error).startswith("WRONGVER"):
                raise


def main() -> None:
    db = sqlite3.connect(sys.argv[1])
    db.executescript(SCHEMA)
    port = int(sys.argv[2]) if len(sys.argv) > 2 else 9090
    r = redis.Redis(host="127.0.0.1", port=port, protocol=3, decode_responses=True)
    while True:
        try:
            partitions = range(r.execute_command("HELLO", 3)["num_partitions"])
            while True:
                catch_up(r, db, partitions)
                fire(r, db)
        except redis.RedisError as error:
            print("retrying:", error, file=sys.stderr)
            time.sleep(1)


if __name__ == "__main__":
    main()
