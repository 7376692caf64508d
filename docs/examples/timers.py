"""Timers in a read model: appends OrderExpired to each order that is not paid by its due time.

    pip install redis
    redis-cli -p 9090 EAPPEND order-7 OrderPlaced '{"pay_by":1798400000000}'
    python timers.py timers.db [port]

The due times and the token are in one SQLite database, so the process can be killed and restarted at any time.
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
CREATE TABLE IF NOT EXISTS checkpoint AS SELECT '' AS token;
"""


def apply(db: sqlite3.Connection, event: dict[str, Any]) -> None:
    stream, name, version = event["stream_id"], event["event_name"], event["stream_version"]
    if name == "OrderPlaced":
        due = event["payload"].get("pay_by") if isinstance(event["payload"], dict) else None
        db.execute("REPLACE INTO timers VALUES (?, ?, ?)", (stream, version, due))
    elif name in ("OrderPaid", "OrderExpired"):
        db.execute("DELETE FROM timers WHERE stream = ?", (stream,))
    else:
        db.execute("UPDATE timers SET version = ? WHERE stream = ?", (version, stream))


def apply_next_page(r: Any, db: sqlite3.Connection) -> None:
    (token,) = db.execute("SELECT token FROM checkpoint").fetchone()
    reply = r.execute_command("EFEED", "AFTER", token, "STREAMPREFIX", "order-", "BLOCK", 1000, "FORMAT", "JSON")
    page = json.loads(reply)
    with db:  # one transaction for the rows and the token
        for event in page["events"]:
            apply(db, event)
        db.execute("UPDATE checkpoint SET token = ?", (page["token"],))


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
    r = redis.Redis(host="127.0.0.1", port=port, socket_timeout=15)
    while True:
        try:
            apply_next_page(r, db)
            fire(r, db)
        except redis.RedisError as error:
            if str(error).startswith("DIVERGED"):
                sys.exit(str(error))
            print("retrying:", error, file=sys.stderr)
            time.sleep(1)


if __name__ == "__main__":
    main()
