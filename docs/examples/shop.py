"""A shop on SierraDB: the program of the tutorial."""

import os
import signal
import sqlite3
import sys
import threading
from datetime import timedelta
from pathlib import Path

from sierradb import Event, Filter, NewEvent, Park, Store, Transaction
from sierradb.testing import MemoryStore

store = Store.connect(os.environ.get("STORE_URL", "redis://127.0.0.1:9090"))


def stream_of(number: str) -> str:
    return "order-{" + number + "}"


def place(tx: Transaction, order: str, due: timedelta) -> str:
    if tx.read(order):
        return "the order exists"
    tx.append(order, NewEvent("OrderPlaced", {"total": 12}))
    tx.set_deadline(order, due, NewEvent("OrderExpired"))
    return "placed"


def pay(tx: Transaction, order: str) -> str:
    if [event.name for event in tx.read(order)] != ["OrderPlaced"]:
        return "the order is not open"
    tx.append(order, NewEvent("OrderPaid"))
    return "paid"


def handle_payment(number: str, request_id: str) -> None:
    key = "request:{" + number + "}:" + request_id
    outcome = store.execute(lambda tx: pay(tx, stream_of(number)), key=key, fingerprint=f"pay {number}")
    print(outcome.result)


def set_status(db: sqlite3.Connection, event: Event) -> None:
    db.execute("REPLACE INTO orders VALUES (?, ?)", (event.stream, event.name))


def list_orders() -> None:
    db = sqlite3.connect("orders.db")
    db.execute("CREATE TABLE IF NOT EXISTS orders (stream TEXT PRIMARY KEY, status TEXT)")
    changes = Filter(prefixes=["order-"], names=["OrderPlaced", "OrderPaid", "OrderExpired"])
    store.project("orders", db, handler=set_status, filter=changes, tables=["orders"], until_caught_up=True)
    for stream, status in db.execute("SELECT stream, status FROM orders ORDER BY stream"):
        print(stream, status)


def send_email(event: Event) -> None:
    outbox = Path("outbox")
    if not outbox.is_dir():
        print("no outbox for", event.stream, flush=True)
        raise Park("the directory outbox is missing")
    (outbox / f"{event.id}.txt").write_text(f"Thank you for {event.stream}.\n", encoding="utf-8")
    print("email for", event.stream, flush=True)


def run_worker() -> None:
    stop = threading.Event()
    signal.signal(signal.SIGINT, lambda *_: stop.set())
    signal.signal(signal.SIGTERM, lambda *_: stop.set())
    payments = Filter(prefixes=["order-"], names=["OrderPaid"])
    store.work("emails", handler=send_email, filter=payments, max_deliveries=5, stop=stop)


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["place", number, seconds] if seconds.isdecimal():
            print(store.decide(place, stream_of(number), timedelta(seconds=int(seconds))))
        case ["pay", number, request_id]:
            handle_payment(number, request_id)
        case ["list"]:
            list_orders()
        case ["work"]:
            run_worker()
        case _:
            sys.exit("usage: place NUMBER SECONDS | pay NUMBER REQUEST_ID | list | work")


def test_order_is_either_paid_or_expired() -> None:
    store = MemoryStore()
    store.decide(place, "order-{1}", timedelta(hours=1))
    store.decide(place, "order-{2}", timedelta(hours=1))
    assert store.decide(pay, "order-{1}") == "paid"

    store.advance(timedelta(hours=1))
    assert store.decide(pay, "order-{2}") == "the order is not open"
    assert [event.name for event in store.read("order-{1}")] == ["OrderPlaced", "OrderPaid"]
    assert [event.name for event in store.read("order-{2}")] == ["OrderPlaced", "OrderExpired"]
