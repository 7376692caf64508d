"""The code of the manual's Python page."""

import os
import sqlite3
import threading
from dataclasses import dataclass
from decimal import Decimal
from urllib.request import urlopen

from opentelemetry import trace
from pydantic import AliasChoices, BaseModel, Field
from sierradb import AsyncStore, AsyncTransaction, Event, Filter, NewEvent, Snapshots, Store, Transaction, time_left
from sierradb.testing import MemoryStore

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


@dataclass
class Wallet:
    balance: Decimal = Decimal(0)


def evolve(wallet: Wallet, event: Event) -> Wallet:
    if event.name == "Deposited":
        wallet.balance += Decimal(event.data["amount"])
    return wallet


def deposit(tx: Transaction, stream: str, amount: Decimal) -> Decimal:
    wallet = tx.fold(stream, Wallet, evolve, snapshots=Snapshots(name="wallet", every=1000, version=1))
    tx.append(stream, NewEvent("Deposited", {"amount": amount}))
    return wallet.balance + amount


class Deposited(BaseModel):
    amount: Decimal = Field(validation_alias=AliasChoices("amount", "sum"))  # older events have "sum"
    currency: str = "EUR"  # older events have no currency


def add_deposit(totals: dict[str, Decimal], event: Event) -> dict[str, Decimal]:
    if event.name == "Deposited":
        data = Deposited.model_validate(event.data)
        totals[data.currency] = totals.get(data.currency, Decimal(0)) + data.amount
    return totals


store.append("wallet:{ada}", NewEvent("Deposited", Deposited(amount=Decimal(5), currency="CHF")))


def add_booking(db: sqlite3.Connection, event: Event) -> None:
    db.execute("INSERT INTO bookings VALUES (?, ?)", (event.stream, event.data))


def project(db: sqlite3.Connection) -> None:
    booked = Filter(prefixes=["account:"], names=["Booked"])
    store.project("bookings", db, handler=add_booking, filter=booked, tables=["bookings"])


def withdraw_and_wait(db: sqlite3.Connection) -> None:
    outcome = store.execute(lambda tx: withdraw(tx, account, 5))
    store.wait_for("bookings", db, outcome, timeout=5)  # the table now has the booking


def notify(event: Event) -> None:
    urlopen(os.environ["WEBHOOK_URL"], event.payload, timeout=time_left()).close()


def run_worker(stop: threading.Event) -> None:
    accounts = Filter(prefixes=["account:"])
    store.work("webhooks", handler=notify, filter=accounts, max_deliveries=5, concurrency=16, timeout=60, stop=stop)


def test_deposits_add_up() -> None:
    store = MemoryStore()
    store.decide(deposit, "wallet:{ada}", Decimal("1.50"))
    assert store.decide(deposit, "wallet:{ada}", Decimal(2)) == Decimal("3.50")
    assert store.fold("wallet:{ada}", Wallet, evolve) == Wallet(Decimal("3.50"))


def deposit_in_a_trace() -> None:
    with Store.connect("redis://127.0.0.1:9090", tracing=True) as store:
        with trace.get_tracer("wallet").start_as_current_span("deposit"):
            store.decide(deposit, "wallet:{bob}", Decimal(5))


async def open_account(tx: AsyncTransaction, account: str) -> None:
    if not await tx.read(account, last=1, allow_erased=True):
        tx.append(account, NewEvent("Booked", 0))


async def main() -> None:
    async with AsyncStore.connect("redis://127.0.0.1:9090") as store:
        await store.decide(open_account, "account:{bob}")
