"""Prints the decisions per second of one process, through the client or through plain redis-py commands.

    python decide.py URL client|plain SECONDS

A decision reads one of the existing streams cart-0 to cart-19999, parses each payload, and appends one event.
"""

import json
import random
import sys
import time
from collections.abc import Callable
from typing import Any
from uuid import uuid4

from redis import Redis, ResponseError
from sierradb import NewEvent, Store, Transaction

STREAMS = 20_000
ITEM = {"sku": "A-17", "quantity": 2, "note": "x" * 90}


def through_client(url: str) -> Callable[[str], int]:
    store = Store.connect(url)

    def add_item(tx: Transaction, stream: str) -> int:
        quantity: int = sum(event.data["quantity"] for event in tx.read(stream))
        tx.append(stream, NewEvent("Added", ITEM))
        return quantity

    return lambda stream: store.decide(add_item, stream)


def through_commands(url: str) -> Callable[[str], int]:
    send: Callable[..., Any] = Redis.from_url(url, protocol=3).execute_command

    def add_item(stream: str) -> int:
        page = send("ESCAN", stream, 0, "+", "COUNT", 1000, "FIELDS", 3, "stream_version", "event_name", "payload")
        rows = page[b"events"]
        quantity: int = sum(json.loads(payload)["quantity"] for _, _, payload in rows)
        event = ("Added", "PAYLOAD", json.dumps(ITEM), "EVENT_ID", str(uuid4()))
        try:
            send("EAPPEND", stream, *event, "EXPECTED_VERSION", rows[-1][0])
        except ResponseError as error:
            if not str(error).startswith("WRONGVER"):
                raise
            return add_item(stream)
        return quantity

    return add_item


def main(url: str, mode: str, seconds: str) -> None:
    add_item = {"client": through_client, "plain": through_commands}[mode](url)
    decisions = 0
    start = time.monotonic()
    while (elapsed := time.monotonic() - start) < float(seconds):
        if not add_item(f"cart-{random.randrange(STREAMS)}"):
            sys.exit("a cart is empty: fill the streams first")
        decisions += 1
    print(round(decisions / elapsed))


if __name__ == "__main__":
    main(*sys.argv[1:])
