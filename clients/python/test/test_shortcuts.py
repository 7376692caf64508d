"""Decisions in two commands, and their fallbacks."""

import math
import re
import time
from datetime import timedelta
from uuid import UUID

import pytest
from fake_server import DISCONNECT, Error
from sierradb import NewEvent, RetryTimeoutError, Store

EVENT = NewEvent("Added")
DENIED = Error("NOPERM User ada has no permissions to run the 'emappend' command")


@pytest.fixture
def store(server, second_server):
    with Store.connect(server.url, second_server.url) as store:
        store.read("cart")
        server.commands.clear()
        yield store


def add(tx):
    tx.append("cart", EVENT)
    return len(tx.read("cart"))


def event_id(command):
    return UUID(re.search(r"EVENT_ID (\S+)", command)[1])


def test_decision_on_one_stream_is_two_commands(store, server):
    assert store.execute(add).versions == {"cart": 1}
    assert [command[0] for command in server.commands] == ["ESCAN", "EMAPPEND"]
    assert re.fullmatch("EMAPPEND key cart Added .* EXPECTED_VERSION 0 IF_EXISTS", server.received("EMAPPEND")[0])


@pytest.mark.parametrize(
    "step",
    [
        lambda tx: tx.read("other"),
        lambda tx: tx.append("other", EVENT),
        lambda tx: tx.append("cart", *[EVENT] * 100),
        lambda tx: tx.set_deadline("cart", timedelta(1), EVENT),
    ],
)
def test_other_decisions_use_a_transaction(store, server, step):
    store.decide(lambda tx: (add(tx), step(tx)))
    assert server.received("EXEC") and not server.received("EMAPPEND")


def test_denied_append_many_is_suspended_for_a_while(store, server, monkeypatch):
    server.script("EMAPPEND", DENIED)
    assert store.decide(add) == store.decide(add) == 1
    assert len(server.received("EMAPPEND")) == 1

    monkeypatch.setattr("sierradb._routing.shortcut.monotonic", lambda: math.inf)
    store.decide(add)
    assert len(server.received("EMAPPEND")) == 2


def test_fallback_after_a_lost_reply_keeps_the_event_id(store, server, second_server):
    server.script("EMAPPEND", DISCONNECT)
    second_server.script("EMAPPEND", DENIED)
    store.decide(add)
    store.decide(add)
    assert event_id(second_server.received("EAPPEND")[0]) == event_id(server.received("EMAPPEND")[0])
    assert len(second_server.received("EMAPPEND")) == 1


def test_rejected_fallback_leaves_the_outcome_unknown(store, server, second_server):
    server.script("EMAPPEND", DISCONNECT)
    second_server.script("EMAPPEND", DENIED)
    second_server.script("EXEC", Error("NOPERM no permission"))
    with pytest.raises(RetryTimeoutError, match="unknown: NOPERM no permission"):
        store.decide(add)


def test_generated_id_is_a_uuid_v7(store, server):
    before = time.time_ns() // 1_000_000
    store.append("cart", EVENT)
    generated = event_id(server.received("EAPPEND")[0])
    assert generated.version == 7
    assert before <= generated.int >> 80 <= time.time_ns() // 1_000_000
