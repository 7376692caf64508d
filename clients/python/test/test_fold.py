"""`fold` and its snapshots, against the server at STORE_URL or a scripted server."""

import asyncio
import hashlib
import json
import random
import threading
import weakref
from dataclasses import dataclass, field, replace
from uuid import uuid4

import pytest
from fake_server import SILENCE, Error, row, scan
from sierradb import AsyncStore, ErasedEventError, Filter, NewEvent, Snapshots, Store, TrimmedError
from sierradb._streams.snapshots import SnapshotCache

EVENT = NewEvent("Added", 1)
EVERY_3 = Snapshots(name="log", every=3)


@dataclass
class Log:
    entries: list[tuple[int, int | None]] = field(default_factory=list)


class Recorder:
    """An `evolve` that remembers the versions that it has seen, and runs an action once."""

    def __init__(self, action=None):
        self.versions = []
        self._action = action

    def __call__(self, log, event):
        action, self._action = self._action, None
        if action:
            action()
        self.versions.append(event.version)
        log.entries.append((event.version, event.data))
        return log


def replay(events):
    return Log([(event.version, event.data) for event in events])


def applied(store, stream, snapshots=EVERY_3, **options):
    """Checks a fold against a replay, and returns the versions that `evolve` has seen."""
    evolve = Recorder()
    assert store.fold(stream, Log, evolve, snapshots=snapshots, **options) == replay(store.read(stream))
    return evolve.versions


@pytest.fixture(params=["größe:{%s}", "客户-%s"], ids=["tag", "no tag"])
def stream(request):
    return request.param % uuid4().hex[:12]


@pytest.fixture
def key(command, stream):
    return command("ESCAN", stream, "-", "+", "CONSISTENT")[b"partition_key"]


@pytest.fixture
def stored(command, stream, key):
    """Returns the payloads of the snapshots, with None for an erased one."""
    arguments = (stream + "~", "-", "+", "PARTITION_KEY", key, "FIELDS", 1, "payload")
    return lambda: [payload for (payload,) in command("ESCAN", *arguments)[b"events"]]


@pytest.fixture
def small_pages(monkeypatch):
    monkeypatch.setattr("sierradb._streams.reads._PAGE_EVENTS", 2)


@pytest.fixture
def restricted(command, url):
    """Connects as a new user with the given rules."""
    name = uuid4().hex
    command("ACL", "SETUSER", name, "on", ">secret")

    def connect(*rules):
        command("ACL", "SETUSER", name, *rules)
        return Store.connect(url, username=name, password="secret")

    yield connect
    command("ACL", "DELUSER", name)


def test_snapshot_replaces_the_events_that_it_covers(connect, url, stream, stored, small_pages):
    store = connect(url)
    assert applied(store, stream) == []
    store.append(stream, EVENT, EVENT)
    assert (applied(store, stream), stored()) == ([0, 1], [])
    store.append(stream, EVENT)
    assert (applied(store, stream), stored()) == ([0, 1, 2], [b'{"entries":[[0,1],[1,1],[2,1]]}'])
    assert applied(store, stream) == []
    store.append(stream, EVENT, EVENT)
    assert (applied(store, stream), len(stored())) == ([3, 4], 1)
    assert applied(store, stream, Snapshots(name="log", every=3, version=2)) == [0, 1, 2, 3, 4]
    assert applied(store, stream) == [3, 4]
    assert applied(store, stream, None) == [0, 1, 2, 3, 4]


@pytest.mark.parametrize("seed", range(2))
def test_fold_equals_a_full_replay(store, command, stream, stored, small_pages, seed):
    chance = random.Random(seed)
    version, shortcuts = 1, 0

    def outcome(decision):
        try:
            return store.decide(decision)
        except TrimmedError:
            return "trimmed"
        except ErasedEventError:
            return "erased"

    for step in range(80):
        (action,) = chance.choices(["append", "erase", "trim", "delete", "version"], [20, 2, 1, 2, 2])
        if action == "append":
            store.append(stream, *[NewEvent("Added", step)] * chance.randint(1, 3))
        elif action == "erase":
            store.erase(stream)
            assert not any(stored())
        elif action == "version":
            version = chance.randint(1, 3)
        else:
            command("ETRIM", stream, *(["ALL"] if action == "delete" else ["KEEP", chance.randint(0, 5)]))
        snapshots = Snapshots(name="log", every=chance.randint(1, 4), version=version)
        for allow_trimmed, allow_erased in ((False, False), (False, True), (True, True)):
            evolve = Recorder()
            options = {"stream": stream, "allow_trimmed": allow_trimmed, "allow_erased": allow_erased}
            expected = outcome(lambda tx, o=options: replay(tx.read(**o)))
            fold = {"initial": Log, "evolve": evolve, "snapshots": snapshots, **options}
            assert outcome(lambda tx, o=fold: tx.fold(**o)) == expected
            shortcuts += isinstance(expected, Log) and len(evolve.versions) < len(expected.entries)
    assert shortcuts > 10


@pytest.mark.parametrize("change", ["append", "delete"])
@pytest.mark.parametrize("reads_first", [False, True])
def test_change_after_a_fold_is_a_conflict(store, command, stream, change, reads_first):
    store.append(stream, *[EVENT] * 3)
    lengths = []

    def decision(tx):
        if reads_first:
            tx.read(stream, last=1)
        lengths.append(len(tx.fold(stream, Log, Recorder(), snapshots=EVERY_3).entries))
        if len(lengths) == 1:
            store.append(stream, EVENT) if change == "append" else command("ETRIM", stream, "ALL")
        tx.append(stream, EVENT)

    store.decide(decision)
    assert lengths == [3, 4 if change == "append" else 0]


def test_fold_ends_at_the_version_that_the_decision_has_read(store, stream):
    store.append(stream, *[EVENT] * 3)

    def decision(tx):
        tx.read(stream)
        store.append(stream, EVENT)
        applied(store, stream)  # stores a snapshot beyond the decision's version
        return tx.fold(stream, Log, Recorder(), snapshots=EVERY_3)

    assert len(store.decide(decision).entries) == 3


def test_outcome_has_the_position_of_a_snapshot_without_a_tail(store, stream):
    store.append(stream, *[EVENT] * 3)
    applied(store, stream)
    outcome = store.execute(lambda tx: tx.fold(stream, Log, Recorder(), snapshots=EVERY_3))
    newest = store.read(stream)[-1]
    assert outcome.read_positions == {newest.partition: newest.sequence}


@pytest.mark.parametrize(("trim", "remaining"), [(["KEEP", 1], [(4, 1)]), (["ALL"], [])])
def test_trim_during_a_fold_leaves_no_hole(store, command, stream, small_pages, trim, remaining):
    def trimming():
        return Recorder(lambda: command("ETRIM", stream, *trim))

    store.append(stream, *[EVENT] * 5)
    evolve = trimming()
    assert store.decide(lambda tx: tx.fold(stream, Log, evolve, allow_trimmed=True)) == Log(remaining)
    store.append(stream, *[EVENT] * 5)
    with pytest.raises(TrimmedError, match="during the fold"):
        store.fold(stream, Log, trimming(), allow_trimmed=True)


@pytest.mark.parametrize("appends", [False, True])
def test_erasure_during_a_fold_leaves_no_snapshot(store, stream, stored, small_pages, appends):
    def erase():
        store.erase(stream)
        if appends:
            store.append(stream, EVENT)

    for count in (2, 5):  # with one page and with several
        store.append(stream, *[EVENT] * count)
        store.fold(stream, Log, Recorder(erase), snapshots=Snapshots(name="log", every=2), allow_erased=True)
        assert stored() == []


def test_no_snapshot_is_stored_if_a_restore_has_replaced_the_last_event(store, stream, stored, monkeypatch):
    create = SnapshotCache.__init__

    def create_with_lost_head(cache, call, head, *options):
        head.events = [replace(head.events[0], id=uuid4())]
        create(cache, call, head, *options)

    monkeypatch.setattr(SnapshotCache, "__init__", create_with_lost_head)
    store.append(stream, *[EVENT] * 3)
    assert applied(store, stream) == [0, 1, 2]
    assert stored() == []


@pytest.mark.parametrize("removal", [["EERASE", "-", "+"], ["ETRIM", "ALL"]])
def test_removal_just_before_the_append_erases_the_snapshot(store, command, stream, stored, monkeypatch, removal):
    is_intact = SnapshotCache._is_intact

    async def remove_after_check(*arguments):
        monkeypatch.undo()
        result = await is_intact(*arguments)
        command(removal[0], stream, *removal[1:])
        return result

    monkeypatch.setattr(SnapshotCache, "_is_intact", remove_after_check)
    store.append(stream, *[EVENT] * 3)
    store.fold(stream, Log, Recorder(), snapshots=EVERY_3)
    assert stored() == [None]


def test_canceled_fold_still_erases_its_snapshot(url, store, command, stream, stored, monkeypatch):
    append, is_intact = SnapshotCache._append, SnapshotCache._is_intact

    async def erase_after_check(*arguments):
        result = await is_intact(*arguments)
        command("EERASE", stream, 0, 2)
        return result

    async def erase_and_cancel(*arguments):
        with monkeypatch.context() as patch:
            patch.setattr(SnapshotCache, "_is_intact", erase_after_check)
            await append(*arguments)
        raise asyncio.CancelledError

    async def main():
        async with AsyncStore.connect(url) as async_store:
            with pytest.raises(asyncio.CancelledError):
                await async_store.fold(stream, Log, Recorder(), snapshots=EVERY_3)
            await asyncio.wait(asyncio.all_tasks() - {asyncio.current_task()})

    monkeypatch.setattr(SnapshotCache, "_append", erase_and_cancel)
    store.append(stream, *[EVENT] * 3)
    asyncio.run(main())
    assert stored() == [None]


def store_snapshot_after_erasure(store, command, stream, key):
    """Leaves a snapshot of erased events, as a fold does that an erasure overtakes."""
    store.append(stream, *[EVENT] * 3)
    applied(store, stream, allow_erased=True)
    fields = ("FIELDS", 2, "payload", "metadata")
    ((payload, metadata),) = command("ESCAN", stream + "~", "-", "+", "PARTITION_KEY", key, *fields)[b"events"]
    command("EERASE", stream, 0, 2)
    command("EAPPEND", stream + "~", "Snapshot", "PAYLOAD", payload, "METADATA", metadata, "PARTITION_KEY", key)


def test_snapshot_that_has_survived_an_erasure_is_ignored_and_erased(store, command, stream, key, stored):
    store_snapshot_after_erasure(store, command, stream, key)
    assert any(stored())
    assert applied(store, stream, allow_erased=True) == [0, 1, 2]
    assert stored() == [None, None]


def test_snapshot_of_an_earlier_release_hides_no_erased_event(store, command, stream):
    store.append(stream, *[EVENT] * 4)
    command("EERASE", stream, 0, 0)
    applied(store, stream, allow_erased=True)
    key = ("PARTITION_KEY", command("ESCAN", stream, "-", "+", "CONSISTENT")[b"partition_key"])
    ((payload, metadata),) = command("ESCAN", stream + "~", "-", "+", *key, "FIELDS", 2, "payload", "metadata")[
        b"events"
    ]
    unmarked = {name: value for name, value in json.loads(metadata).items() if name != "allow_erased"}
    command("EAPPEND", stream + "~", "Snapshot", "PAYLOAD", payload, "METADATA", json.dumps(unmarked), *key)
    with pytest.raises(ErasedEventError, match="version 0"):
        applied(store, stream)


def test_foreign_and_unreadable_snapshots_are_ignored(store, command, stream, key, caplog):
    store.append(stream, *[EVENT] * 4)
    applied(store, stream)
    ((own,),) = command("ESCAN", stream + "~", 0, 0, "PARTITION_KEY", key, "FIELDS", 1, "metadata")[b"events"]
    empty = b'{"entries":[]}'
    for payload, metadata in [
        (empty, b'{"stream_version":3,"event_version":1}'),
        (empty, b"\xff"),
        (empty, b"[]"),
        (empty, own.replace(b'"last_version":3', b'"last_version":"3"')),
        (b"{", own),
        (b'{"entries":[],"removed":1}', own),
        (b'{"entries":[["0",1]]}', own),
    ]:
        command("EAPPEND", stream + "~", "Snapshot", "PAYLOAD", payload, "METADATA", metadata, "PARTITION_KEY", key)
    assert applied(store, stream) == []
    other_event = own.replace(b'"last_version":3', b'"last_version":2')
    command("EAPPEND", stream + "~", "Snapshot", "PAYLOAD", empty, "METADATA", other_event, "PARTITION_KEY", key)
    assert applied(store, stream) == [0, 1, 2, 3]
    assert not caplog.records


def test_snapshot_has_the_shared_metadata_and_no_older_form_is_used(store, command, stream, key):
    store.append(stream, *[EVENT] * 3)
    position = {"last_version": 2, "last_event_id": str(store.read(stream)[-1].id)}
    older = json.dumps({"fold": "python:0123456789abcdef", "fold_version": 1, **position})
    command("EAPPEND", stream + "~", "Snapshot", "PAYLOAD", '{"entries":[]}', "METADATA", older, "PARTITION_KEY", key)
    assert applied(store, stream) == [0, 1, 2]
    ((metadata,),) = command("ESCAN", stream + "~", 1, 1, "PARTITION_KEY", key, "FIELDS", 1, "metadata")[b"events"]
    initial = hashlib.sha256(b'{"entries":[]}').hexdigest()
    assert json.loads(metadata) == {
        "fold": "python/log",
        "fold_version": 1,
        "fold_initial": initial,
        "allow_erased": False,
        **position,
    }


def test_concurrent_folds_store_one_snapshot(store, stream, stored, caplog):
    store.append(stream, *[EVENT] * 3)
    store.fold(stream, Log, Recorder(lambda: applied(store, stream)), snapshots=EVERY_3)
    assert len(stored()) == 1
    assert not caplog.records


def test_state_that_does_not_read_back_warns_once(store, stream, stored, caplog):
    store.append(stream, *[EVENT] * 3)
    for _ in range(2):
        assert store.fold(stream, dict, lambda _, event: {"ada": (1,)}, snapshots=EVERY_3) == {"ada": (1,)}
    (warning,) = caplog.messages
    assert "state[...] changes from tuple to list" in warning
    assert stored() == []


def test_oversized_state_is_not_sent(store, stream, stored, monkeypatch, caplog):
    monkeypatch.setattr("sierradb._streams.snapshots._MAX_BYTES", 10)
    store.append(stream, *[EVENT] * 3)
    assert (applied(store, stream), stored()) == ([0, 1, 2], [])
    assert "larger than" in caplog.text


def test_missing_permission_fails_no_decision(restricted, stream, stored, caplog):
    def decision(tx):
        tx.append(stream, *[EVENT] * 3)
        return len(tx.fold(stream, Log, Recorder(), snapshots=EVERY_3).entries)

    with restricted("+@read", "+@write", "+@transaction", "+@connection", f"~{stream}") as store:
        assert [store.decide(decision) for _ in range(3)] == [0, 3, 6]
    assert sum("NOPERM" in warning for warning in caplog.messages) == 1
    assert stored() == []


def test_user_who_cannot_erase_a_surviving_snapshot_is_warned(store, restricted, command, stream, key, stored, caplog):
    store_snapshot_after_erasure(store, command, stream, key)
    with restricted("+@read", "+@write", "+@connection", f"~{stream}*") as user:
        assert applied(user, stream, allow_erased=True) == [0, 1, 2]
    assert "may hold erased data" in caplog.text
    store.erase(stream)
    assert stored() == [None, None]


def test_memory_does_not_grow_with_the_stream(store, stream, small_pages):
    alive = []

    def evolve(most, event):
        event.__dict__["marker"] = marker = Recorder()
        alive.append(weakref.ref(marker))
        return max(most, sum(reference() is not None for reference in alive))

    store.append(stream, *[EVENT] * 20)
    assert store.decide(lambda tx: tx.fold(stream, 0, evolve)) <= 4


def test_stream_id_without_space_for_the_suffix(store, caplog):
    stream = uuid4().hex.ljust(255, "x")
    store.append(stream, *[EVENT] * 3)
    assert applied(store, stream) == applied(store, stream) == [0, 1, 2]
    assert len(caplog.messages) == 1


def test_worker_skips_the_snapshots_of_all_clients(connect, url, store, stream, key, command, monkeypatch):
    monkeypatch.setattr("sierradb._consumers.member.BLOCK_MILLIS", 20)
    store.append(stream, *[EVENT] * 3)
    applied(store, stream)
    command("EAPPEND", stream + "~", "Snapshot", "METADATA", '{"stream_version":2}', "PARTITION_KEY", key)
    command("EAPPEND", stream + "~", "Other", "PARTITION_KEY", key)
    stop, handled = threading.Event(), []

    def handle(event):
        if event.stream.endswith("~"):
            handled.append(event.name)
            stop.set()

    connect(url).work(uuid4().hex, handler=handle, filter=Filter(prefixes=[stream]), stop=stop)
    assert handled == ["Other"]


def test_async_decision_must_await_its_fold(url, stream):
    async def count(tx):
        tx.append(stream, *[EVENT] * 3)
        return await tx.fold(stream, 0, lambda total, _: total + 1, snapshots=EVERY_3)

    async def forget(tx):
        tx.fold(stream, Log, Recorder())

    async def main():
        async with AsyncStore.connect(url) as store:
            assert sorted(await asyncio.gather(*[store.decide(count) for _ in range(4)])) == [0, 3, 6, 9]
            with pytest.raises(TypeError, match="not awaited"):
                await store.decide(forget)

    asyncio.run(main())


def test_fold_waits_for_missing_events_and_ends_at_its_first_version(server):
    stale = scan(first_version=0, last_version=2)
    server.script("ESCAN", scan(row(0, "1"), has_more=1, last_version=2), stale, scan(row(1, "1"), row(2, "1"), row(3)))
    with Store.connect(server.url) as store:
        assert store.fold("cart", Log, Recorder()) == Log([(0, 1), (1, 1), (2, 1)])


@pytest.mark.parametrize("failure", [SILENCE, Error("DBOPFAILED the disk is full; appends resume when it has space")])
def test_failed_snapshot_costs_the_decision_no_time(server, monkeypatch, caplog, failure):
    def reply_to_scan(command):
        return scan() | {"last_version": None} if command[1] == "cart~" else whole_stream

    def decision(tx):
        tx.append("cart", EVENT)
        return tx.fold("cart", 0, lambda total, _: total + 1, snapshots=Snapshots(name="log", every=1))

    monkeypatch.setattr("sierradb._streams.snapshots._REQUEST_SECONDS", 0.6)
    whole_stream, server.defaults["ESCAN"] = server.defaults["ESCAN"], reply_to_scan
    server.script("EAPPEND", failure)
    with Store.connect(server.url, timeout=0.5) as store:
        assert store.decide(decision) == 1
    assert "cannot store a snapshot" in caplog.text


def test_mistakes(server):
    async def later(state, event):
        return state

    with Store.connect(server.url) as store:
        for evolve, message in [
            (later, "must not be async"),
            (lambda *arguments: later(*arguments), "must not be async"),
            (lambda state, event: state.append(event), "returned None for Added, version 0"),
            (0, "must be a function"),
        ]:
            with pytest.raises(TypeError, match=message):
                store.fold("cart", list, evolve)
        assert store.fold("cart", None, lambda state, event: None) is None
        with pytest.raises(TypeError, match="snapshots must be like"):
            store.fold("cart", Log, Recorder(), snapshots=1000)
    with pytest.raises(ValueError, match="every must be at least 1"):
        Snapshots(name="log", every=0)
    with pytest.raises(TypeError, match="version must be an integer"):
        Snapshots(name="log", version="1")


def test_trim_past_the_version_of_the_lookup_leaves_the_remaining_events(store, command, stream, monkeypatch):
    store.append(stream, EVENT, EVENT, EVENT)

    async def overtake(*_, **__):
        command("EAPPEND", stream, "Added", "2")
        command("ETRIM", stream, "KEEP", 1)

    monkeypatch.setattr(SnapshotCache, "find", overtake)
    assert store.fold(stream, Log, Recorder(), snapshots=EVERY_3, allow_trimmed=True) == Log([(3, 2)])
