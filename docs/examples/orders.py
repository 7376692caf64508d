import sqlite3
from contextlib import suppress

from sierradb import Event, Filter, NewEvent, Store, Transaction


def place(tx: Transaction, order: str) -> None:
    if not tx.read(order):
        tx.append(order, NewEvent("OrderPlaced", {"total": 12}))


def pay(tx: Transaction, order: str) -> str:
    if [event.name for event in tx.read(order)] != ["OrderPlaced"]:
        return "the order is not open"
    tx.append(order, NewEvent("OrderPaid"))
    return "paid"


def set_status(db: sqlite3.Connection, event: Event) -> None:
    db.execute("REPLACE INTO orders VALUES (?, ?)", (event.stream, event.name))


def send_email(event: Event) -> None:
    print("email for", event.stream, flush=True)


with Store.connect("redis://127.0.0.1:9090") as store, suppress(KeyboardInterrupt):
    # Decide: however many processes try, the order is paid once.
    store.decide(place, "order-17")
    print(store.decide(pay, "order-17"))
    print(store.decide(pay, "order-17"))

    # Project: apply each event to a SQL table exactly once.
    db = sqlite3.connect(":memory:")
    db.execute("CREATE TABLE orders (stream TEXT PRIMARY KEY, status TEXT)")
    changes = Filter(prefixes=["order-"], names=["OrderPlaced", "OrderPaid"])
    store.project("orders", db, handler=set_status, filter=changes, tables=["orders"], until_caught_up=True)
    print(dict(db.execute("SELECT stream, status FROM orders ORDER BY stream")))

    # Work: handle each payment at least once, until you press Ctrl-C.
    store.work("emails", handler=send_email, filter=Filter(prefixes=["order-"], names=["OrderPaid"]))
