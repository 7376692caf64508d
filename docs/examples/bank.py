"""Bank accounts on SierraDB: the program of the tutorial."""

import argparse
import json
import os
import sqlite3
import time
import uuid
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

import redis  # type: ignore[import-not-found, unused-ignore]

port = int(os.environ.get("BANK_PORT", "9090"))
client: Any = redis.Redis(host="127.0.0.1", port=port, decode_responses=True, socket_timeout=15)


def as_dict(reply: Any) -> dict[str, Any]:
    """A map arrives as a dict over RESP3, and as a flat list over RESP2."""
    return reply if isinstance(reply, dict) else dict(zip(reply[::2], reply[1::2], strict=True))


FIELDS = ("stream_version", "event_id", "event_name", "payload")


def read_stream(stream: str) -> Iterator[dict[str, Any]]:
    start = 0
    while True:
        page = as_dict(client.execute_command("ESCAN", stream, start, "+", "FIELDS", len(FIELDS), *FIELDS))
        for values in page["events"]:
            event = dict(zip(FIELDS, values, strict=True))
            yield event
            start = event["stream_version"] + 1
        if not page["has_more"]:
            return


def balance_change(event: dict[str, Any]) -> int:
    sign = {"Deposited": 1, "Withdrawn": -1}.get(event["event_name"])
    return sign * int(json.loads(event["payload"])["amount"]) if sign else 0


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


def handle(stream: str, event_name: str, amount: int, request_id: str) -> str:
    event_id = str(uuid.uuid5(uuid.NAMESPACE_URL, f"bank:{stream}/{request_id}"))
    payload = json.dumps({"amount": amount})
    while True:
        account = load(stream)
        is_retry = event_id in account.event_ids
        if event_name == "Withdrawn" and amount > account.balance and not is_retry:
            return f"rejected: the balance is {account.balance}"
        try:
            reply = append(stream, event_name, payload, "EXPECTED_VERSION", account.version, "EVENT_ID", event_id)
            return f"stored as version {reply['stream_version']}"
        except redis.ResponseError as error:
            if str(error).startswith("IDCONFLICT"):
                return f"rejected: {request_id} was used for a different request"
            if not str(error).startswith("WRONGVER"):
                raise


def append(*arguments: str | int) -> dict[str, Any]:
    for pause in (0.1, 0.5, 2, 5):
        try:
            return as_dict(client.execute_command("EAPPEND", *arguments))
        except (redis.ConnectionError, redis.TimeoutError):
            pass
        except redis.RedisError as error:
            # Recent versions of redis-py have a class for TRYAGAIN, and remove the code from the text.
            is_temporary = str(error).startswith(("TRYAGAIN", "UNKNOWN", "MAILBOXFULL"))
            if not is_temporary and not isinstance(error, redis.exceptions.TryAgainError):
                raise
        time.sleep(pause)
    return as_dict(client.execute_command("EAPPEND", *arguments))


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
            page = as_dict(client.execute_command("EFEED", "AFTER", token, "STREAMPREFIX", "account-"))
            for event in map(as_dict, page["events"]):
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
    transaction = client.pipeline(transaction=True)
    transaction.execute_command("EAPPEND", stream, "OrderPlaced", "EXPECTED_VERSION", "empty")
    transaction.execute_command("ELATER", due, stream, "OrderExpired")
    transaction.execute()
    return "placed"


def pay_order(stream: str) -> str:
    event_id = str(uuid.uuid5(uuid.NAMESPACE_URL, f"bank:{stream}/payment"))
    try:
        append(stream, "OrderPaid", "EXPECTED_VERSION", 0, "EVENT_ID", event_id)
        return "paid"
    except redis.ResponseError as error:
        if not str(error).startswith("WRONGVER"):
            raise
        return f"rejected: the order's events are {[event['event_name'] for event in read_stream(stream)]}"


def main() -> None:
    event_names = {"deposit": "Deposited", "withdraw": "Withdrawn"}
    parser = argparse.ArgumentParser()
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("balances")
    order = commands.add_parser("order")
    order.add_argument("number")
    order.add_argument("due")
    commands.add_parser("pay").add_argument("number")
    for name in event_names:
        command = commands.add_parser(name)
        command.add_argument("account")
        command.add_argument("amount", type=int)
        command.add_argument("request_id")
    args = parser.parse_args()
    if args.command == "balances":
        print_balances()
    elif args.command == "order":
        print(place_order(f"order-{args.number}", args.due))
    elif args.command == "pay":
        print(pay_order(f"order-{args.number}"))
    elif args.amount <= 0:
        parser.error("the amount must be positive")
    else:
        print(handle(f"account-{args.account}", event_names[args.command], args.amount, args.request_id))


if __name__ == "__main__":
    main()
