"""Gaps in reads, followers, read models and workers."""

import sqlite3
import threading
from contextlib import closing
from datetime import UTC, datetime

import pytest
from bookings import BOOKED, CREATE, TABLES, clear
from fake_server import Error, page
from sierradb import DivergedError, ExpiredError, Filter, ProjectionError, Store, TrimmedError

TIME = "2027-01-09T18:29:56.123Z"
CAUSE = "events of stream 'order-2' have expired before this consumer handled them"
GAP = Error(f"EXPIRED {CAUSE}; to accept this gap, pass ALLOWEXPIRED {TIME}")
OLD_GAP = Error(f"EXPIRED {CAUSE}; to skip them, poll without COMPLETE")
OLD_NODE = Error("INVALIDARG unexpected string: expected an option, but got 'SINCE'")
ACCEPTED = datetime.fromisoformat(TIME)


def project(store, prefixes, **options):
    with closing(sqlite3.connect(":memory:")) as db:
        db.execute(CREATE)
        selection = Filter(prefixes=prefixes, names=["Added"])
        store.project("orders", db, print, selection, tables=TABLES, until_caught_up=True, **options)


def follow(store, prefixes, **options):
    return next(store.follow(filter=Filter(prefixes=prefixes), **options))


def reset(store, prefixes, **options):
    with closing(sqlite3.connect(":memory:")) as db:
        db.execute(CREATE)
        store.reset("orders", db, clear, tables=TABLES, filter=Filter(prefixes=prefixes, names=["Added"]), **options)


def page_with_erased(stream, former_name):
    reply = page(stream)
    reply["events"][0][4], reply["events"][0][-1] = "$erased", former_name
    return reply


@pytest.fixture
def store(server):
    with Store.connect(server.url) as store:
        yield store


@pytest.mark.parametrize(
    ("consume", "options", "words"),
    [
        (follow, {}, "COMPLETE"),
        (follow, {"allow_expired": True}, ""),
        (follow, {"allow_expired": ACCEPTED}, "COMPLETE ALLOWEXPIRED 2027-01-09T18:29:56.123+00:00"),
        (project, {}, "COMPLETE HISTORY"),
        (project, {"allow_expired": True}, ""),
        (project, {"on_deletion": print}, "COMPLETE STREAMS"),
        (reset, {}, "COMPLETE HISTORY DRYRUN"),
    ],
)
def test_consumer_tells_the_server_what_it_needs(server, store, consume, options, words):
    consume(store, ["order-"], **options)
    (poll,) = server.received("EFEED")
    assert poll.partition(" SINCE FIRST")[2].partition(" FIELDS")[0].strip() == words
    assert not server.received("ESCAN")


@pytest.mark.parametrize("consume", [project, follow, reset])
def test_error_says_how_to_accept_the_gap(server, store, consume):
    server.script("EFEED", GAP)
    with pytest.raises(ExpiredError) as raised:
        consume(store, [])
    assert f'{CAUSE}. To accept this gap, pass allow_expired=datetime.fromisoformat("{TIME}")' in str(raised.value)


@pytest.mark.parametrize("consume", [project, follow, reset])
@pytest.mark.parametrize("time", [TIME, 1799519396123, datetime(2027, 1, 9, tzinfo=UTC).replace(tzinfo=None)])
def test_time_of_another_type_does_not_accept_every_gap(store, consume, time):
    with pytest.raises(ValueError, match="a datetime with a time zone"):
        consume(store, [], allow_expired=time)


@pytest.mark.parametrize("reply", [page(), page_with_erased("order-1", "Paid"), page_with_erased("order-1~", "Added")])
def test_older_node_gets_a_plain_complete_poll(server, store, reply):
    server.script("EFEED", OLD_NODE, reply)
    project(store, [])
    assert " NAME orders BLOCK 500 COMPLETE FIELDS" in server.received("EFEED")[1]


@pytest.mark.parametrize(
    ("consume", "options", "replies"),
    [
        (follow, {}, [OLD_GAP]),
        (follow, {"allow_expired": ACCEPTED}, []),
        (project, {}, [page_with_erased("order-1", "Added")]),
        (reset, {}, []),
    ],
)
def test_older_node_cannot_judge_a_gap(server, store, consume, options, replies):
    server.script("EFEED", OLD_NODE, *replies)
    with pytest.raises(ExpiredError, match=r"needs SierraDB 0\.12\.0 on every node"):
        consume(store, [], **options)


def test_on_deletion_without_prefixes_needs_the_permission_to_read_the_tombstones(server, store):
    no_stream = Error("NOPERM this user may not read the stream $erased")
    server.script("ESCAN", no_stream, Error("NOPERM this user may not run ESCAN"), no_stream)
    with pytest.raises(ProjectionError, match=r"let the user read the stream \$erased"):
        project(store, [], on_deletion=print, allow_expired=True)
    project(store, [], on_deletion=print, allow_expired=True)
    project(store, ["order-"], on_deletion=print, allow_expired=True)


def test_restored_store_says_how_to_rebuild(server, store):
    server.script("EFEED", Error("DIVERGED partition 0"))
    with pytest.raises(DivergedError, match="new name"):
        project(store, [])


def test_worker_stops_at_a_gap_and_leaves(connect, server):
    server.script("EFEED", page("order-1"), GAP)
    handled = []
    with pytest.raises(ExpiredError, match=f"'mail' .*{CAUSE}.* pass allow_expired=.*{TIME}"):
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
