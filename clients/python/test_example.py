"""The unit tests of example.py, which need no server."""

import asyncio
import sqlite3
from contextlib import closing

import example
import pytest
from fastapi import HTTPException
from sierradb.testing import AsyncMemoryStore

ADA = example.stream_of("ada")


@pytest.fixture(autouse=True)
def store(monkeypatch):
    monkeypatch.setattr(example, "store", AsyncMemoryStore())
    return example.store


def book(name, amount, if_match=None):
    return asyncio.run(example.store.decide(example.book, ADA, name, example.Transfer(amount=amount), if_match))


def test_account_shows_its_balance_and_version():
    assert (book("Deposited", 100), book("Withdrawn", 30)) == (100, 70)
    response = asyncio.run(example.get_account("ada"))
    assert (response.body, response.headers["ETag"]) == (b'{"balance":70}', '"1"')


def test_overdraft_is_rejected():
    book("Deposited", 100)
    with pytest.raises(HTTPException, match="insufficient funds"):
        book("Withdrawn", 101)


def test_stale_etag_is_rejected():
    book("Deposited", 100, if_match='"-1"')
    with pytest.raises(HTTPException, match="the account has changed"):
        book("Deposited", 100, if_match='"-1"')


def test_long_account_has_a_snapshot_until_its_erasure(store, monkeypatch):
    monkeypatch.setattr(example, "SNAPSHOTS", example.Snapshots(name="account", every=2))
    assert [book("Deposited", 1) for _ in range(4)] == [1, 2, 3, 4]
    assert [event.data["balance"] for event in asyncio.run(store.read(ADA + "~"))] == [2]
    asyncio.run(store.erase(ADA))
    with pytest.raises(example.ErasedEventError):
        book("Deposited", 1)


def test_read_model_adds_each_event(store):
    book("Deposited", 100)
    book("Withdrawn", 30)
    with closing(sqlite3.connect(":memory:")) as db:
        db.execute(example.CREATE_BALANCES)
        for event in asyncio.run(store.read(ADA)):
            asyncio.run(example.add_to_balance(db, event))
        assert db.execute(example.SELECT_BALANCES).fetchall() == [("ada", 70)]
