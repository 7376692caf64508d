"""Seat reservations: a rule across entities, a payment deadline, a SQLite read model and a worker."""

import os
import sqlite3
import threading
from datetime import timedelta

from redis import Redis
from sierradb import Event, Filter, NewEvent, Store, Transaction

url = os.environ.get("STORE_URL", "redis://127.0.0.1:9090")
store = Store(Redis.from_url(url, socket_timeout=15))


def holder(tx: Transaction, seat: str) -> str | None:
    events = tx.read(seat)
    return events[-1].data if events and events[-1].name != "SeatExpired" else None


def reserve(tx: Transaction, seat: str, customer: str, due: timedelta) -> str:
    if holder(tx, seat):
        return "seat taken"
    if any(holder(tx, chosen.data) == customer for chosen in tx.read(customer)):
        return "one seat per customer"
    tx.append(customer, NewEvent("SeatChosen", seat))
    tx.append(seat, NewEvent("SeatReserved", customer))
    tx.set_deadline(seat, due, NewEvent("SeatExpired", customer))
    return "reserved"


def pay(tx: Transaction, seat: str, customer: str) -> str:
    if holder(tx, seat) != customer:
        return "no reservation"
    tx.append(seat, NewEvent("SeatPaid", customer))  # cancels the deadline
    return "paid"


def notify(event: Event) -> None:
    print(event.data, "lost", event.stream)
    stop.set()  # a service would keep working


def project(db: sqlite3.Connection) -> None:
    (token,) = db.execute("SELECT token FROM checkpoint").fetchone()
    for page in store.follow(token, Filter(prefixes=["seat-"])):
        with db:  # one transaction
            for event in page.events:
                db.execute("REPLACE INTO seats VALUES (?, ?)", (event.stream, event.name))
            db.execute("UPDATE checkpoint SET token = ?", (page.token,))
        if page.caught_up:
            return


print(store.decide(reserve, "seat-1:{gala}", "ada:{gala}", timedelta(minutes=15)))
print(store.decide(reserve, "seat-1:{gala}", "bob:{gala}", timedelta(minutes=15)))
print(store.decide(reserve, "seat-2:{gala}", "ada:{gala}", timedelta(minutes=15)))
print(store.decide(reserve, "seat-2:{gala}", "bob:{gala}", timedelta(milliseconds=100)))
print(store.decide(pay, "seat-1:{gala}", "ada:{gala}"))

stop = threading.Event()
store.work("notices", "worker-1", notify, Filter(names=["SeatExpired"]), stop=stop)

db = sqlite3.connect("seats.db")
db.executescript("""
    CREATE TABLE IF NOT EXISTS seats (seat TEXT PRIMARY KEY, state TEXT);
    CREATE TABLE IF NOT EXISTS checkpoint AS SELECT '' AS token""")
project(db)
for row in db.execute("SELECT seat, state FROM seats ORDER BY seat"):
    print(*row)
