import asyncio
from types import SimpleNamespace

import pytest
from sierradb._concurrency.deadline import Deadline
from sierradb._concurrency.signal import AsyncSignal
from sierradb._concurrency.turns import Contender, Turns


@pytest.fixture
def turns():
    return Turns(AsyncSignal)


async def enqueue(turns, deadline):
    contender = Contender(turns)
    waiting = asyncio.create_task(contender.queue_for("show", deadline))
    await asyncio.sleep(0)
    return contender, waiting


def test_hanging_decision_loses_its_turn(turns, monkeypatch):
    monkeypatch.setattr("sierradb._concurrency.turns._TURN_SECONDS", 0.01)

    async def main():
        deadline = Deadline(30)
        hanging, _ = await enqueue(turns, deadline)
        second, waiting = await enqueue(turns, deadline)
        assert await waiting and deadline.remaining()
        second.leave(has_decided=True)
        hanging.leave(has_decided=True)

    asyncio.run(main())
    assert not turns.queues


@pytest.mark.parametrize(("has_decided", "seconds_left"), [(True, 30), (False, 10)])
def test_waiting_is_free_while_decisions_complete(turns, monkeypatch, has_decided, seconds_left):
    clock = SimpleNamespace(now=0)
    for module in ("turns", "deadline"):
        monkeypatch.setattr(f"sierradb._concurrency.{module}.monotonic", lambda: clock.now)
    deadline = Deadline(30)

    async def main():
        first, _ = await enqueue(turns, Deadline(30))
        _, waiting = await enqueue(turns, deadline)
        clock.now = 20
        first.leave(has_decided=has_decided)
        await waiting

    asyncio.run(main())
    assert deadline.remaining() == seconds_left


def test_nested_decision_takes_no_turn(turns):
    async def main():
        await Contender(turns).queue_for("show", Deadline(30))
        nested = Contender(turns)
        assert not nested.must_yield("show")
        assert not await nested.queue_for("show", Deadline(30))

    asyncio.run(main())
    assert Contender(turns).must_yield("show")
