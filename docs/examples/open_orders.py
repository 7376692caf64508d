"""A SQLite read model of the orders that await payment.

    pip install redis
    redis-cli -p 9090 EAPPEND order-7 OrderPlaced
    python open_orders.py orders.db [port]

The rows and the token are in one SQLite database, so the process can be killed and restarted at any time.
"""

import json
import sqlite3
import sys
import time
from typing import Any

import redis  # type: ignore[import-not-found, unused-ignore]

SCHEMA = """
CREATE TABLE IF NOT EXISTS open_orders (stream TEXT PRIMARY KEY, placed INTEGER);
CREATE TABLE IF NOT EXISTS checkpoint AS SELECT '' AS token;
"""


def apply(db: sqlite3.Connection, event: dict[str, Any]) -> None:
    if event["event_name"] == "OrderPlaced":
        db.execute("REPLACE INTO open_orders VALUES (?, ?)", (event["stream_id"], event["timestamp"]))
    elif event["event_name"] in ("OrderPaid", "OrderExpired"):
        db.execute("DELETE FROM open_orders WHERE stream = ?", (event["stream_id"],))


def apply_next_page(r: Any, db: sqlite3.Connection) -> None:
    (token,) = db.execute("SELECT token FROM checkpoint").fetchone()
    reply = r.execute_command("EFEED", "AFTER", token, "STREAMPREFIX", "order-", "BLOCK", 1000, "FORMAT", "JSON")
    page = json.loads(reply)
    with db:  # one transaction for the rows and the token
        for event in page["events"]:
            apply(db, event)
        db.execute("UPDATE checkpoint SET token = ?", (page["token"],))


def main() -> None:
    db = sqlite3.connect(sys.argv[1])
    db.executescript(SCHEMA)
    port = int(sys.argv[2]) if len(sys.argv) > 2 else 9090
    r = redis.Redis(host="127.0.0.1", port=port, socket_timeout=15)
    while True:
        try:
            apply_next_page(r, db)
        except redis.RedisError as error:
            if str(error).startswith("DIVERGED"):
                sys.exit(str(error))
            print("retrying:", error, file=sys.stderr)
            time.sleep(1)


if __name__ == "__main__":
    main()
