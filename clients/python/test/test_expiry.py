import base64
import json
import sqlite3
from contextlib import closing

import pytest
from fake_server import Error, page, row, scan
from sierradb import DivergedError, ExpiredError, Filter, Store

AT_SEQUENCE_9 = base64.urlsafe_b64encode(b"\x01hash\x01\x09hashcrc.").decode().rstrip("=")


def tombstone(name, fields, version=0):
    event = row(version, json.dumps({"first_sequence": 0, "last_sequence": 5, **fields}), sequence=10 + version)
    event[3] = name
    return event


def policy(prefix, *exceptions, version=0):
    return tombstone("PrefixExpired", {"prefix": prefix, "except": exceptions}, version)


def trim(stream):
    return tombstone("StreamTrimmed", {"stream": stream, "first_version": 0, "last_version": 1})


def project(server, prefixes, *scans):
    server.script("EFEED", page() | {"token": AT_SEQUENCE_9, "expired": 1})
    server.script("ESCAN", *scans)
    with Store.connect(server.url) as store, closing(sqlite3.connect(":memory:")) as db:
        store.project("orders", db, print, Filter(prefixes=prefixes), until_caught_up=True)


@pytest.mark.parametrize(
    ("prefixes", "expiry"),
    [
        (["order-"], policy("request:")),
        (["order-"], policy("", "ord*")),
        (["order-"], trim("cart-1")),
        ([], trim("order-1~")),
        ([], trim("$group-mail")),
        ([], policy("$deadline-")),
    ],
)
def test_other_streams_may_expire(server, prefixes, expiry):
    project(server, prefixes, scan(expiry))


@pytest.mark.parametrize(
    ("prefixes", "scans", "message"),
    [
        ([], [scan(policy("request:"))], "request:"),
        (["order-"], [scan(policy("o", "order-1*", "order-"))], r"of o\*"),
        (["order-"], [scan(policy("request:", version=1)), scan(trim("order-1"))], "order-1"),
        (["order-"], [scan()], "no tombstone"),
        (["order-"], [Error("NOPERM no permission")], "no tombstone"),
    ],
)
def test_possibly_needed_events_stop_the_read_model(server, prefixes, scans, message):
    with pytest.raises(ExpiredError, match=message):
        project(server, prefixes, *scans)


def test_restored_store_says_how_to_rebuild(server):
    server.script("EFEED", Error("DIVERGED partition 0"))
    with pytest.raises(DivergedError, match="new name"):
        project(server, [])
