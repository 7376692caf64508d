"""Every test runs against an in-memory store and against the server at STORE_URL."""

import time
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from uuid import UUID, uuid4

import pytest
from sierradb import KeyReusedError, NewEvent, Outcome, SierraError, Snapshots, Store, WrongVersionError
from sierradb.testing import MemoryStore

EVENT = NewEvent("Added", 1)
DUE = NewEvent("Due", {"größe": 1}, metadata={"by": "timer"})
HOUR = timedelta(hours=1)
SOON = timedelta(milliseconds=400)


@pytest.fixture(params=["memory", "server"])
def store(request):
    with MemoryStore() if request.param == "memory" else Store.connect(request.getfixturevalue("url")) as store:
        yield store


def names(store, stream):
    return [event.name for event in store.read(stream)]


def code_of(operation, *arguments, **options):
    """Returns the code of the error, or None."""
    try:
        operation(*arguments, **options)
    except SierraError as error:
        return error.code
    return None


def wait_for_deadline(store, stream):
    if isinstance(store, MemoryStore):
        store.advance(SOON)
    give_up = time.monotonic() + 30
    while "Due" not in names(store, stream):
        assert time.monotonic() < give_up
        time.sleep(0.02)


def test_events_read_back(store, stream):
    identified = NewEvent("客户", {"total": Decimal("1.50")}, metadata=b"\xff", id=uuid4())
    assert store.append(stream, identified, NewEvent(""), expected=-1) == 1
    first, second = store.read(stream)
    assert (first.id, first.stream, first.version, first.name) == (identified.id, stream, 0, "客户")
    assert (first.data, first.metadata, second.data, second.meta) == ({"total": "1.50"}, b"\xff", None, None)
    assert (second.partition, second.sequence) == (first.partition, first.sequence + 1)
    assert abs(first.time - datetime.now(UTC)) < timedelta(minutes=1)
    first.data.clear()
    assert store.read_many(stream + "other", stream) == [[], [first, second]]
    assert store.read(stream)[0].data


def test_ranges(store, stream):
    assert store.read(stream, last=1) == []
    store.append(stream, *[EVENT] * 1200)
    for after in (-1, 0, 1197, 1199, 5000):
        for last in (None, 1, 10, 1100):
            versions = [event.version for event in store.read(stream, after=after, last=last)]
            assert versions == list(range(after + 1, 1200))[-(last or 1200) :]


@pytest.mark.parametrize(("stream", "partition"), [("contract:{1}", 5), ("{1}}{2}", 5), ("$other", 20)])
def test_partitions(store, stream, partition):
    outcome = store.execute(lambda tx: tx.append(stream, EVENT))
    assert outcome.partition == store.read(stream)[0].partition == partition


@pytest.mark.parametrize("count", [1, 2])
def test_expected_version(store, stream, count):
    for current, wrong in [(-1, 0), (count - 1, -1), (2 * count - 1, 9)]:
        with pytest.raises(WrongVersionError) as conflict:
            store.append(stream, *[EVENT] * count, expected=wrong)
        assert (conflict.value.current, conflict.value.stream) == (current, stream)
        assert store.append(stream, *[EVENT] * count, expected=current) == current + count
    assert code_of(store.append, stream, *[EVENT] * count, expected=1.5) == "INVALIDARG"


@pytest.mark.parametrize("stream", ["", "ö" * 128, "a\0b", b"\xff"])
def test_invalid_stream_ids(store, stream):
    assert code_of(store.append, stream, EVENT) == code_of(store.append, stream, EVENT, EVENT) == "INVALIDARG"
    assert code_of(store.read, stream) == code_of(store.erase, stream) == "INVALIDARG"
    assert code_of(store.fold, stream, 0, max, snapshots=Snapshots(name="test")) == "INVALIDARG"


def test_invalid_events(store, stream):
    assert code_of(store.append, stream, EVENT, NewEvent("ö" * 128)) == "INVALIDARG"
    assert code_of(store.append, stream, NewEvent('{"total":12}')) == "INVALIDARG"
    assert code_of(store.append, stream, NewEvent("EXPECTED_VERSION")) == "INVALIDARG"
    assert code_of(store.append, stream, NewEvent("Added", id="1")) == "INVALIDARG"
    assert code_of(store.append, stream, NewEvent("Added", bytes(2**25 + 1))) == "ERR"
    with pytest.raises(SierraError):  # the message depends on the version of redis-py
        store.append(None, EVENT)
    with pytest.raises(TypeError, match="cannot store a set"):
        store.append(stream, NewEvent("Added", {1}))
    assert store.read(stream) == []


def test_system_streams(store):
    for stream, name in [("$erased", "Added"), ("$group-a", "GroupChanged"), ("$pending-a", "Snapshot")]:
        assert code_of(store.append, stream, NewEvent(name)) == "INVALIDARG"
    for stream in ("$erased", "$users", "$pending-a"):
        assert code_of(store.erase, stream) == "INVALIDARG"


def test_repeated_event_ids(store, stream):
    a, b, c, new = (NewEvent("Added", 1, id=uuid4()) for _ in range(4))
    assert store.append(stream, a, b, c) == store.append(stream, a, b, c, expected=7) == 2
    assert store.append(stream, b) == store.execute(lambda tx: tx.append(stream, b)).versions[stream] == 1
    for events in [(a, b), (b, c), (a, new), (new, a), (b, a), (a, c), (NewEvent("Added", 2, id=a.id),)]:
        assert code_of(store.append, stream, *events) == "IDCONFLICT"
    assert code_of(store.append, stream + "other", a) == "IDCONFLICT"
    assert code_of(store.append, stream, new, new) == "INVALIDARG"
    store.erase(stream)
    assert store.append(stream, NewEvent("Added", 2, id=a.id)) == 0
    assert code_of(store.append, stream, NewEvent("Removed", id=a.id)) == "IDCONFLICT"


@pytest.mark.parametrize(
    ("first", "second", "code"),
    [("a{%s}", "{%s}b{c}", None), ("a%s", "b%s", "INVALIDARG"), ("a{}{%s}", "b{}{%s}", "INVALIDARG")],
)
def test_streams_of_a_decision_need_one_tag(store, first, second, code):
    tag = uuid4().hex
    assert code_of(store.decide, lambda tx: (tx.read(first % tag), tx.append(second % tag, EVENT))) == code
    assert len(store.read(second % tag)) == (code is None)


def test_decision_runs_again_after_a_change_of_any_stream_that_it_has_read(store, stream):
    seen = []

    def decision(tx):
        seen.append(len(tx.read(stream + "other")))
        if len(seen) < 3:
            store.append(stream + "other", EVENT)
        tx.append(stream, EVENT)

    store.decide(decision)
    assert (seen, names(store, stream)) == ([0, 1, 2], ["Added"])


def test_concurrent_decisions(store, stream):
    def count(tx):
        tx.append(stream, EVENT)
        return tx.fold(stream, 0, lambda total, event: total + event.data, snapshots=Snapshots(name="test", every=5))

    with ThreadPoolExecutor(4) as threads:
        assert sorted(threads.map(lambda _: store.decide(count), range(24))) == list(range(24))


def test_receipts(store, stream):
    def decision(tx):
        tx.append(stream, EVENT)
        return (UUID(int=0),)

    key, result = stream + "request", [str(UUID(int=0))]
    assert store.execute(decision, key=key, fingerprint="a") == Outcome(result, {stream: 0})
    assert store.execute(decision, key=key, fingerprint="a") == Outcome(result, {stream: 0}, repeated=True)
    with pytest.raises(KeyReusedError):
        store.execute(decision, key=key, fingerprint="b")
    store.erase(key)
    assert code_of(store.execute, decision, key=key, fingerprint="a") == "ERASED"
    assert names(store, stream) == ["Added"]


def test_erase_includes_the_receipts_of_its_events(store, stream):
    def request(suffix):
        key = f"request:{stream}{suffix}"
        return code_of(store.execute, lambda tx: tx.append(stream + suffix, EVENT), key=key, fingerprint="a")

    assert (request("erased"), request("kept")) == (None, None)
    assert store.erase(stream + "erased") == 1
    assert (request("erased"), request("kept")) == ("ERASED", None)


@pytest.mark.parametrize(
    "read",
    [
        lambda tx, stream, **options: tx.read(stream, **options),
        lambda tx, stream, **options: tx.read(stream, last=2, **options),
        lambda tx, stream, **options: tx.read(stream, after=0, **options),
        lambda tx, stream, **options: tx.read_many(stream + "other", stream, **options),
        lambda tx, stream, **options: tx.fold(stream, 0, lambda count, _: count + 1, **options),
    ],
)
def test_decision_fails_at_an_erased_event_unless_that_read_allows_it(store, stream, read):
    def decision(tx, **options):
        read(tx, stream, allow_erased=True)
        read(tx, stream, **options)
        tx.append(stream + "other", EVENT)

    store.append(stream, EVENT, EVENT)
    store.erase(stream)
    store.append(stream, EVENT)
    assert code_of(store.decide, decision, allow_trimmed=True) == "ERASEDEVENT"
    assert names(store, stream + "other") == []
    store.decide(decision, allow_erased=True)
    assert len(store.decide(lambda tx: tx.read(stream, last=1))) == 1


def test_erase_includes_the_snapshots(store, stream):
    def contents():
        return store.fold(
            stream,
            list,
            lambda seen, event: [*seen, event.data],
            snapshots=Snapshots(name="test", every=2),
            allow_erased=True,
        )

    assert store.erase(stream) == 0
    store.append(stream, DUE, EVENT)
    assert contents() == contents() == [{"größe": 1}, 1]
    assert names(store, stream + "~") == ["Snapshot"]
    assert store.erase(stream) == store.erase(stream) == 2
    erased = store.read(stream) + store.read(stream + "~")
    assert {(event.name, event.payload, event.metadata) for event in erased} == {("$erased", b"", b"")}
    assert contents() == [None, None]


def test_snapshots_of_a_stream_without_a_tag_have_its_key(store):
    stream, seen = uuid4().hex, []
    store.append(stream, EVENT)
    for _ in range(2):
        assert (
            store.fold(stream, 0, lambda _, event: seen.append(event) or 1, snapshots=Snapshots(name="test", every=1))
            == 1
        )
    assert len(seen) == 1


def test_deadline_fires_unless_its_stream_changes(store, stream):
    def set_deadlines(tx):
        for suffix in ("appended", "canceled", "replaced", "erased", "kept"):
            tx.set_deadline(stream + suffix, SOON, DUE)
        tx.append(stream + "kept", EVENT)

    def change(tx):
        tx.append(stream + "appended", EVENT)
        tx.cancel_deadline(stream + "canceled")
        tx.set_deadline(stream + "replaced", HOUR, DUE)
        tx.set_deadline(stream + "last", SOON, DUE)

    store.decide(set_deadlines)
    store.decide(change)
    assert store.erase(stream + "erased") == 0
    wait_for_deadline(store, stream + "last")
    streams = [stream + suffix for suffix in ("appended", "canceled", "replaced", "erased", "kept")]
    assert [names(store, each) for each in streams] == [["Added"], [], [], [], ["Added", "Due"]]
    added, due = store.read(stream + "kept")
    assert (due.data, due.meta) == (DUE.data, DUE.metadata)
    assert due.time >= added.time + SOON - timedelta(milliseconds=50)


def test_overdue_deadline_precedes_the_next_append(store, stream):
    taken = NewEvent("Due", id=uuid4())
    store.append(stream, NewEvent("Added", id=taken.id))
    store.decide(lambda tx: tx.set_deadline(stream, datetime.now(UTC) - HOUR, taken))
    assert store.append(stream, EVENT) == 2
    first, due, _ = store.read(stream)
    assert due.id != first.id
    assert due.time >= first.time


def test_repeated_deadline(store, stream):
    due, added = NewEvent("Due", id=uuid4()), NewEvent("Added", id=uuid4())
    codes = [code_of(store.decide, lambda tx, h=hours: tx.set_deadline(stream, h * HOUR, due)) for hours in (1, 1, 2)]
    assert codes == [None, None, "IDCONFLICT"]
    codes = [code_of(store.decide, lambda tx: (tx.append(stream, added), tx.cancel_deadline(stream))) for _ in range(2)]
    assert codes == [None, "IDCONFLICT"]


def test_invalid_deadlines(store, stream):
    for arguments in [
        ("$" + stream, HOUR, DUE),
        ("x" * 246, HOUR, DUE),
        (stream, timedelta(days=3654), DUE),
        (stream, datetime.now(UTC) + timedelta(days=3654), DUE),
        (stream, datetime(1972, 1, 1, tzinfo=UTC), DUE),
        (stream, HOUR, NewEvent("Due", bytes(2**20), metadata=1)),
    ]:
        assert code_of(store.decide, lambda tx, each=arguments: tx.set_deadline(*each)) == "INVALIDARG"


def test_closed_store(store, stream):
    store.close()
    assert code_of(store.read, stream) == "CLOSED"


def test_each_fold_starts_from_a_new_state(store, stream):
    def collect(seen, event):
        seen.append(event.data)
        return seen

    store.append(stream, EVENT)
    calls = []
    assert [store.fold(stream, lambda: calls.append(1) or [], collect) for _ in range(2)] == [[1], [1]]
    assert len(calls) == 2
    for fold in (
        lambda: store.fold(stream, [], collect),
        lambda: store.decide(lambda tx: tx.fold(stream, [], collect)),
    ):
        with pytest.raises(TypeError, match=r"pass list instead of list\(\)"):
            fold()
    for scalar in (0, 1.5, Decimal(1), "text", False, None):
        assert store.fold(stream, scalar, lambda state, event: state) is scalar


def test_state_does_not_depend_on_whether_a_snapshot_exists(store, stream):
    def tag(tags, event) -> set[int]:
        tags.add(event.data)
        return tags

    store.append(stream, *[NewEvent("Tagged", number) for number in (16, 8, 0)])
    orders = [list(store.fold(stream, set, tag, snapshots=Snapshots(name="tags", every=n))) for n in (9, 2, 2)]
    assert orders[0] == orders[1] == orders[2] != list(store.fold(stream, set, tag))


def test_key_needs_a_fingerprint_but_an_older_receipt_has_none(store, stream):
    with pytest.raises(TypeError, match="a key needs a fingerprint"):
        store.execute(pytest.fail, key=stream)
    store.append(stream, NewEvent("RequestCompleted", {"fingerprint": None, "result": 7, "versions": {}}))
    assert store.execute(pytest.fail, key=stream, fingerprint="any") == Outcome(7, {}, repeated=True)


def test_event_version_is_merged_into_the_metadata(store, stream):
    def decision(tx):
        tx.append(stream, EVENT, NewEvent("A", event_version=2), NewEvent("A", metadata=b"{}", event_version=3))
        tx.append(stream, NewEvent("A", metadata={"event_version": "2"}, id=uuid4(), event_version=4))
        tx.append(stream, NewEvent("A", metadata=b"\xff"), NewEvent("A", metadata={"event_version": "two"}))

    store.execute(decision, metadata={"user": "ada"})
    *events, invalid = store.read(stream)
    assert [event.event_version for event in events] == [1, 2, 3, 4, 1]
    assert [event.meta for event in events[:2]] == [{"user": "ada"}, {"user": "ada", "event_version": "2"}]
    with pytest.raises(ValueError, match="invalid event_version"):
        _ = invalid.event_version
    for metadata, version in ((None, 0), (None, "2"), (b"\xff", 2), ([], 2)):
        with pytest.raises((TypeError, ValueError), match="event_version"):
            store.append(stream, NewEvent("A", metadata=metadata, event_version=version))
