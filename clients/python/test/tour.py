"""The code of the manual's Python page."""

import os
import sqlite3
import threading
from urllib.request import urlopen

from sierradb import AsyncStore, AsyncTransaction, Event, Filter, NewEvent, Store, Transaction, time_left

store = Store.connect("redis://127.0.0.1:9090")


def withdraw(tx: Transaction, account: str, amount: int) -> int:
    balance = sum(event.data for event in tx.read(account))
    if balance < amount:
        raise ValueError("insufficient funds")
    tx.append(account, NewEvent("Booked", -amount))
    return balance - amount


account = "account:{ada}"
store.append(account, NewEvent("Booked", 100), expected=-1)
assert store.decide(withdraw, account, 30) == 70


outcome = store.execute(
    lambda tx: withdraw(tx, account, 20),
    key="request:{ada}:7f3a",
    fingerprint="withdraw 20",
    metadata={"correlation_id": "4bf9"},
)
assert (outcome.result, outcome.versions[account], outcome.repeated) == (50, 2, False)


def add_booking(db: sqlite3.Connection, event: "Event") -> None:
    db.execute("INSERT INTO bookings VALUES (?, ?)", (event.stream, event.data))


def project(db: sqlite3.Connection) -> None:
    store.project("bookings", db, handler=add_booking, filter=Filter(prefixes=["account:"], names=["Booked"]))


def withdraw_and_wait(db: sqlite3.Connection) -> None:
    outcome = store.execute(lambda tx: withdraw(tx, account, 5))
    store.wait_for("bookings", db, outcome, timeout=5)  # the table now has the booking


def notify(event: Event) -> None:
    urlopen(os.environ["WEBHOOK_URL"], event.payload, timeout=time_left()).close()


def run_worker(stop: threading.Event) -> None:
    store.work("webhooks", handler=notify, start="latest", max_deliveries=5, concurrency=16, timeout=60, stop=stop)


async def open_account(tx: AsyncTransaction, account: str) -> None:
    if not await tx.read(account, last=1):
        tx.append(account, NewEvent("Booked", 0))


async def main() -> None:
    async with AsyncStore.connect("redis://127.0.0.1:9090") as store:
        await store.decide(open_account, "account:{bob}")
