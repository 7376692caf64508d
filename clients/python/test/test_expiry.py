"""Gaps in reads, followers, read models and workers."""

import base64
import json
import sqlite3
import threading
from contextlib import closing
from datetime import UTC, datetime

import pytest
from bookings import BOOKED, CREATE, TABLES, clear
from fake_server import Error, page, row, scan
from sierradb import DivergedError, ExpiredError, Filter, ProjectionError, Store, TrimmedError

AT_SEQUENCE_9 = base64.urlsafe_b64encode(b"\x01hash\x01\x09hashcrc.").decode().rstrip("=")


def tombstone(name, fields, version=0):
    event = row(version, json.dumps({"first_sequence": 0, "last_sequence": 5, **fields}), sequence=10 + version)
    event[3] = name
    return event


def policy(prefix, *exceptions, version=0):
    return tombstone("PrefixExpired", {"prefix": prefix, "except": exceptions}, version)


def trim(stream):
    return tombstone("StreamTrimmed", {"stream": stream, "first_version": 0, "last_version": 1})


def project(store, prefixes, **options):
    with closing(sqlite3.connect(":memory:")) as db:
        db.execute(CREATE)
        selection = Filter(prefixes=prefixes, names=["Added"])
        store.project("orders", db, print, selection, tables=TABLES, until_caught_up=True, **options)


def follow(store, prefixes, **options):
    return next(store.follow(filter=Filter(prefixes=prefixes), **options))


def reset(store, prefixes):
    with closing(sqlite3.connect(":memory:")) as db:
        db.execute(CREATE)
        store.reset("orders", db, clear, tables=TABLES, filter=Filter(prefixes=prefixes, names=["Added"]))


@pytest.fixture
def store(server):
    server.defaults["EFEED"] = page() | {"token": AT_SEQUENCE_9, "expired": 1}
    with Store.connect(server.url) as store:
        yield store


@pytest.mark.parametrize("consume", [project, follow, reset])
@pytest.mark.parametrize(
    ("prefixes", "expiry"),
    [
        (["order-"], policy("cart-")),
        (["order-"], policy("", "ord*")),
        (["order-"], trim("cart-1")),
        ([], trim("order-1~")),
        ([], trim("$group-mail")),
        ([], trim("$deadline-order-1")),
        ([], policy("$deadline-")),
        ([], policy("request:")),
        ([], tombstone("PrefixExpired", {"prefix": "", "events_end": 0})),
        ([], trim("request:{1}:a")),
    ],
)
def test_other_streams_may_expire(server, store, consume, prefixes, expiry):
    server.script("ESCAN", scan(expiry))
    consume(store, prefixes)


@pytest.mark.parametrize("consume", [project, follow, reset])
@pytest.mark.parametrize(
    ("prefixes", "scans", "message"),
    [
        ([], [scan(policy("re"))], r"of re\*"),
        (["order-"], [scan(policy("o", "order-1*", "order-"))], r"of o\*"),
        (["order-"], [scan(policy("request:", version=1)), scan(trim("order-1"))], "order-1"),
        (["order-"], [scan()], "no tombstone"),
        (["order-"], [Error("NOPERM no permission")], "no tombstone"),
    ],
)
def test_possibly_needed_events_stop_the_consumer(server, store, consume, prefixes, scans, message):
    server.script("ESCAN", *scans)
    with pytest.raises(ExpiredError, match=message):
        consume(store, prefixes)


def test_on_deletion_without_prefixes_needs_the_permission_to_read_the_tombstones(server, store):
    no_stream = Error("NOPERM this user may not read the stream $erased")
    server.script("ESCAN", no_stream, Error("NOPERM this user may not run ESCAN"), no_stream)
    with pytest.raises(ProjectionError, match=r"let the user read the stream \$erased"):
        project(store, [], on_deletion=print, allow_expired=True)
    project(store, [], on_deletion=print, allow_expired=True)
    project(store, ["order-"], on_deletion=print, allow_expired=True)


def test_follower_can_accept_gaps(server, store):
    assert follow(store, [], allow_expired=True).expired
    assert not server.received("ESCAN")


def test_follower_needs_no_events_before_its_start_time(server, store):
    server.defaults["ESCAN"] = scan(tombstone("PrefixExpired", {"prefix": "order-", "latest_time": 1000}))
    follow(store, [], start=datetime.fromtimestamp(1.25, UTC))
    with pytest.raises(ExpiredError):
        follow(store, [], start=datetime.fromtimestamp(1, UTC))


def test_restored_store_says_how_to_rebuild(server, store):
    server.script("EFEED", Error("DIVERGED partition 0"))
    with pytest.raises(DivergedError, match="new name"):
        project(store, [])


def test_worker_stops_at_a_gap_and_leaves(connect, server):
    server.script("EFEED", page("order-1"), Error("EXPIRED events of order-2 have expired; to skip them, poll again"))
    handled = []
    with pytest.raises(ExpiredError, match=r"'mail' .*order-2 have expired\).* pass allow_expired=True"):
        connect(server.url).work("mail", handler=handled.append)
    *polls, leave = server.received("EFEED")
    assert [poll.endswith(" COMPLETE") for poll in polls] == [True, True]
    assert (len(handled), leave.endswith("ACK token LEAVE")) == (1, True)


def test_worker_can_accept_gaps(connect, server):
    server.script("EFEED", page("order-1") | {"expired": 1})
    stop = threading.Event()
    connect(server.url).work("mail", handler=lambda event: stop.set(), allow_expired=True, stop=stop)
    assert not any("COMPLETE" in poll for poll in server.received("EFEED"))


def test_read_fails_only_if_its_range_lacks_events(connect, url, command, stream):
    store = connect(url)
    store.append(stream, *[BOOKED] * 4)
    command("ETRIM", stream, "KEEP", 2)
    for options in ({}, {"after": 0}, {"last": 3}):
        with pytest.raises(TrimmedError, match="allow_trimmed=True"):
            store.read(stream, **options)
        assert len(store.read(stream, allow_trimmed=True, **options)) == 2
    with pytest.raises(TrimmedError):
        store.read_many(stream + "other", stream)
    assert list(map(len, store.read_many(stream + "other", stream, allow_trimmed=True))) == [0, 2]
    assert [len(store.read(stream, **options)) for options in ({"after": 1}, {"last": 2}, {"after": 9})] == [2, 2, 0]

    command("ETRIM", stream, "ALL")
    assert store.read(stream) == store.read(stream, last=1) == []
    store.append(stream, BOOKED)
    assert [len(store.read(stream, **options)) for options in ({}, {"after": 3}, {"last": 9})] == [1, 1, 1]
    with pytest.raises(TrimmedError):
        store.read(stream, after=2)
