"""Counts all events by name, with EFEED through redis-py.

The counts and the token are in one file, so the process can be killed and restarted at any time.

    pip install redis
    python count_events.py counts.json [port]
"""

import json
import sys
import time
from pathlib import Path
from typing import Any

import redis  # type: ignore[import-not-found, unused-ignore]


def next_page(client: Any, token: str) -> Any:
    """Retries until the server returns a page. Exits on DIVERGED, which no retry can fix."""
    while True:
        try:
            return json.loads(client.execute_command("EFEED", "AFTER", token, "BLOCK", 1000, "FORMAT", "JSON"))
        except redis.RedisError as error:
            if str(error).startswith("DIVERGED"):
                sys.exit(str(error))
            print("retrying:", error, file=sys.stderr)
            time.sleep(1)


def count_events(client: Any, file: Path) -> None:
    state = json.loads(file.read_text()) if file.exists() else {"token": "", "counts": {}}
    while True:
        page = next_page(client, state["token"])
        for event in page["events"]:
            name = event["event_name"]
            state["counts"][name] = state["counts"].get(name, 0) + 1
        state["token"] = page["token"]
        Path(f"{file}.new").write_text(json.dumps(state))
        Path(f"{file}.new").replace(file)  # stores the counts and the token atomically


if __name__ == "__main__":
    port = int(sys.argv[2]) if len(sys.argv) > 2 else 9090
    count_events(redis.Redis(host="127.0.0.1", port=port, socket_timeout=15), Path(sys.argv[1]))
