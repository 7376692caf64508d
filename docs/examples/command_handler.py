"""A command handler with optimistic concurrency: withdraws money from an account unless the balance is too low.

    pip install redis
    redis-cli -p 9090 EAPPEND account-1 Deposited '{"amount":100}'
    python command_handler.py account-1 30 <request UUID> [port]

Running it again with the same request UUID withdraws nothing more.
"""

import json
import sys
from collections.abc import Iterator
from typing import Any

import redis  # type: ignore[import-not-found, unused-ignore]

MAX_ATTEMPTS = 20
SIGNS = {"Deposited": 1, "Withdrawn": -1}


def read_stream(r: Any, stream: str) -> Iterator[dict[str, Any]]:
    """Yields the events of a stream that has never been trimmed."""
    start = 0
    while True:
        page = r.execute_command("ESCAN", stream, start, "+")
        yield from page["events"]
        if not page["has_more"]:
            return
        start = page["events"][-1]["stream_version"] + 1


def withdraw(r: Any, stream: str, amount: int, request_id: str) -> str:
    for _ in range(MAX_ATTEMPTS):
        balance, version = 0, None
        for event in read_stream(r, stream):
            if event["event_id"] == request_id:
                return "accepted"  # an earlier attempt succeeded
            if sign := SIGNS.get(event["event_name"]):
                balance += sign * json.loads(event["payload"])["amount"]
            version = event["stream_version"]
        if balance < amount:
            if r.execute_command("ESVER", stream) == version:
                return "insufficient funds"
            continue  # the read was stale
        try:
            r.execute_command(
                "EAPPEND", stream, "Withdrawn", json.dumps({"amount": amount}),
                "EXPECTED_VERSION", "empty" if version is None else version,
                "EVENT_ID", request_id,
            )
            return "accepted"
        except redis.ResponseError as error:
            if not str(error).startswith("WRONGVER"):
                raise
    raise RuntimeError(f"too many conflicts on {stream}")


def main() -> None:
    stream, amount, request_id = sys.argv[1:4]
    port = int(sys.argv[4]) if len(sys.argv) > 4 else 9090
    with redis.Redis(host="127.0.0.1", port=port, protocol=3, decode_responses=True) as r:
        print(withdraw(r, stream, int(amount), request_id.lower()))


if __name__ == "__main__":
    main()
