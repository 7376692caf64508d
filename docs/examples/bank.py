"""Bank accounts on SierraDB: the program of the tutorial."""

import json
import os
import sqlite3
import sys
import time
import uuid
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Any

import redis  # type: ignore[import-not-found, unused-ignore]

url = os.environ.get("STORE_URL", "redis://127.0.0.1:9090")
client: Any = redis.Redis.from_url(url, protocol=3, decode_responses=True, socket_timeout=15)


def read_stream(stream: str) -> Iterator[dict[str, Any]]:
    start = 0
    while True:
        page = json.loads(call("ESCAN", stream, start, "+", "FORMAT", "JSON"))
        for event in page["events"]:
            yield event
            start = event["stream_version"] + 1
        if not page["has_more"]:
            return


def balance_change(event: dict[str, Any]) -> int:
    sign = {"Deposited": 1, "Withdrawn": -1}.get(event["event_name"])
    return sign * int(event["payload"]["amount"]) if sign else 0


@dataclass
class Account:
    balance: int = 0
    version: int | str = "empty"
    event_ids: set[str] = field(default_factory=set)


def load(stream: str) -> Account:
    account = Account()
    for event in read_stream(stream):
        account.balance += balance_change(event)
        account.version = event["stream_version"]
        account.event_ids.add(event["event_id"])
    return account


def event_id_of(stream: str, request_id: str) -> str:
    return str(uuid.uuid5(uuid.NAMESPACE_URL, f"bank:{stream}/{request_id}"))


def handle(stream: str, event_name: str, amount: int, request_id: str) -> str:
    event_id = event_id_of(stream, request_id)
    payload = json.dumps({"amount": amount})
    while True:
        account = load(stream)
        is_retry = event_id in account.event_ids
        if event_name == "Withdrawn" and amount > account.balance and not is_retry:
            return f"rejected: the balance is {account.balance}"
        try:
            options = ("EXPECTED_VERSION", account.version, "EVENT_ID", event_id)
            reply = call("EAPPEND", stream, event_name, payload, *options)
            return f"stored as version {reply['stream_version']}"
        except redis.ResponseError as error:
            if str(error).startswith("IDCONFLICT"):
                return f"rejected: {request_id} was used for a different request"
            if not str(error).startswith("WRONGVER"):
                raise


CODES = ("ACTORSTOPPED", "CLUSTERDOWN", "MAILBOXFULL", "TRYAGAIN", "UNKNOWN", "WRITEERR")
# redis-py turns two of the codes into classes.
FAULTS = (redis.ConnectionError, redis.TimeoutError, redis.exceptions.TryAgainError, redis.exceptions.ClusterDownError)


def retry(send: Callable[[], Any]) -> Any:
    for pause in (0.1, 0.5, 2, 5):
        try:
            return send()
        except redis.RedisError as error:
            if not isinstance(error, FAULTS) and not str(error).startswith(CODES):
                raise
        time.sleep(pause)
    return send()


def call(*command: str | int) -> Any:
    return retry(lambda: client.execute_command(*command))


ADD_TO_BALANCE = """
INSERT INTO balances VALUES (?, ?) ON CONFLICT (stream) DO UPDATE SET balance = balance + excluded.balance
"""


def open_read_model() -> sqlite3.Connection:
    db = sqlite3.connect("balances.db")
    db.execute("CREATE TABLE IF NOT EXISTS balances (stream TEXT PRIMARY KEY, balance INTEGER)")
    db.execute("CREATE TABLE IF NOT EXISTS checkpoint AS SELECT '' AS token")
    return db


def catch_up(db: sqlite3.Connection) -> int:
    applied = 0
    while True:
        with db:  # One transaction stores the balances and the token.
            db.execute("BEGIN IMMEDIATE")
            (token,) = db.execute("SELECT token FROM checkpoint").fetchone()
            page = json.loads(call("EFEED", "AFTER", token, "STREAMPREFIX", "account-", "FORMAT", "JSON"))
            for event in page["events"]:
                db.execute(ADD_TO_BALANCE, (event["stream_id"], balance_change(event)))
            db.execute("UPDATE checkpoint SET token = ?", (page["token"],))
        applied += len(page["events"])
        if page["caught_up"]:
            return applied


def print_balances() -> None:
    db = open_read_model()
    print("new events:", catch_up(db))
    for stream, balance in db.execute("SELECT stream, balance FROM balances ORDER BY stream"):
        print(stream, balance)


def place_order(stream: str, due: str) -> str:
    event_id = event_id_of(stream, "order")
    transaction = client.pipeline()
    transaction.execute_command("EAPPEND", stream, "OrderPlaced", "EXPECTED_VERSION", "empty", "EVENT_ID", event_id)
    transaction.execute_command("ELATER", due, stream, "OrderExpired")
    try:
        transaction.execute()
        return "placed"
    except redis.ResponseError as error:
        if not str(error).startswith(("IDCONFLICT", "WRONGVER")):
            raise
        return "rejected: a different order has this number"


def pay_order(stream: str) -> str:
    try:
        call("EAPPEND", stream, "OrderPaid", "EXPECTED_VERSION", 0, "EVENT_ID", event_id_of(stream, "payment"))
        return "paid"
    except redis.ResponseError as error:
        if not str(error).startswith("WRONGVER"):
            raise
        return f"rejected: the order's events are {[event['event_name'] for event in read_stream(stream)]}"


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["deposit" | "withdraw" as verb, name, amount, request_id] if amount.isdecimal() and int(amount) > 0:
            print(handle(f"account-{name}", "Deposited" if verb == "deposit" else "Withdrawn", int(amount), request_id))
        case ["balances"]:
            print_balances()
        case ["order", number, due]:
            print(retry(lambda: place_order(f"order-{number}", due)))
        case ["pay", number]:
            print(pay_order(f"order-{number}"))
        case _:
            sys.exit("usage: deposit|withdraw NAME AMOUNT REQUEST_ID, balances, order NUMBER DUE, pay NUMBER")
