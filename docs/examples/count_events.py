"""Counts all events by name, with the Python client.

The counts and the token are in one file, so the process can be killed and restarted at any time.
A process exits if another process has advanced the token.

    python count_events.py counts.json [port]
"""

import fcntl
import json
import sys
from pathlib import Path
from typing import Any

from sierradb import Store


def load(file: Path) -> Any:
    return json.loads(file.read_text()) if file.exists() else {"token": "", "counts": {}}


def count_events(store: Store, file: Path) -> None:
    state = load(file)
    for page in store.follow(state["token"]):
        for event in page.events:
            state["counts"][event.name] = state["counts"].get(event.name, 0) + 1
        with Path(f"{file}.lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if load(file)["token"] != state["token"]:
                sys.exit("another process has advanced the token")
            state["token"] = page.token
            Path(f"{file}.new").write_text(json.dumps(state))
            Path(f"{file}.new").replace(file)  # stores the counts and the token atomically


if __name__ == "__main__":
    port = int(sys.argv[2]) if len(sys.argv) > 2 else 9090
    count_events(Store.connect(f"redis://127.0.0.1:{port}"), Path(sys.argv[1]))
