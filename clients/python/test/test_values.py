import copy
import dataclasses
import pickle
from datetime import UTC, datetime
from decimal import Decimal
from uuid import UUID

import pytest
from sierradb import Event, RetryTimeoutError
from sierradb._events import decode
from sierradb._json import parse, serialize

ID = UUID(int=7)
TIME = datetime(1970, 1, 1, 0, 0, 1, 500_000, UTC)


def decoded():
    return decode("cart", (str(ID).encode(), 1500, 3, b"Added", b"[1]", b'{"a":2}', 4, 5))


@pytest.mark.parametrize(
    "operation",
    [
        repr,
        hash,
        vars,
        copy.copy,
        copy.deepcopy,
        dataclasses.asdict,
        dataclasses.replace,
        lambda event: pickle.loads(pickle.dumps(event)),
        lambda event: (event.data, event.meta),
    ],
)
def test_decoded_event_behaves_like_a_constructed_event(operation):
    assert operation(decoded()) == operation(Event(ID, "cart", 3, "Added", b"[1]", b'{"a":2}', TIME, 4, 5))


def test_event_is_frozen():
    with pytest.raises(dataclasses.FrozenInstanceError):
        decoded().id = ID


def test_ordinary_values_lose_nothing():
    stored = parse(serialize([TIME, Decimal("0.10"), ID, 2**70, "客户"]))
    assert stored == ["1970-01-01T00:00:01.500000+00:00", "0.10", str(ID), 2**70, "客户"]


@pytest.mark.parametrize("value", [float("nan"), {1}, [b"bytes"], object()])
def test_values_without_a_json_form_are_refused(value):
    with pytest.raises((TypeError, ValueError)):
        serialize(value)


@pytest.mark.parametrize(
    ("key", "text"), [(1, "1"), (-2.5, "-2.5"), (1e30, "1e+30"), (True, "true"), (False, "false"), (None, "null")]
)
def test_keys_that_collide_in_json_are_refused(key, text):
    for value in ({key: "a", text: "b"}, [{"客户": {text: "a", "other": 0, key: "b"}}]):
        with pytest.raises(ValueError, match="two keys"):
            serialize(value)


def test_distinct_keys_become_strings():
    assert serialize({1: {1: 0}, "2": 0, None: 0}) == b'{"1":{"1":0},"2":0,"null":0}'


def test_pydantic_models():
    pydantic = pytest.importorskip("pydantic")

    class Payment(pydantic.BaseModel):
        amount: Decimal = pydantic.Field(alias="sum")
        detail: object = None

    class Refund(Payment):
        reason: str

    class Order(pydantic.BaseModel):
        payment: Payment

    assert parse(serialize(Order(payment=Refund(sum=1, reason="late"))))["payment"]["reason"] == "late"
    payment = Payment(sum="0.10")
    assert Payment.model_validate(parse(serialize(payment))) == payment
    with pytest.raises(ValueError, match="inf"):
        serialize(Payment(sum=1, detail=[float("inf")]))
    with pytest.raises(TypeError, match="asterisks"):
        serialize(Payment(sum=1, detail=pydantic.SecretStr("pin")))


@pytest.mark.parametrize("content", [b"[1]", b" [1]", b"[1]\n", "[1]".encode("utf-16")])
def test_parses_whatever_the_json_module_parses(content):
    assert parse(content) == [1]


def test_trailing_text_is_an_error():
    with pytest.raises(ValueError):
        parse(b"1 apple")


def test_timeout_survives_pickling():
    error = pickle.loads(pickle.dumps(RetryTimeoutError("busy", False)))
    assert (str(error), error.outcome_unknown) == ("TIMEOUT nothing was stored: busy", False)
