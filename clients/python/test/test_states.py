"""Which states a snapshot can hold."""

import os
import subprocess
import sys
from collections import defaultdict, namedtuple
from dataclasses import dataclass, field
from datetime import UTC, date, datetime, timedelta, tzinfo
from decimal import Decimal
from enum import Enum
from typing import Any, Literal, NamedTuple, NewType, TypedDict
from uuid import UUID

import pytest
from pydantic import BaseModel, Field, PrivateAttr, SecretStr
from sierradb._streams.state_json import StateFormat, UnsupportedState

NOON = datetime(2030, 1, 1, 12, tzinfo=UTC)
Name = NewType("Name", str)
Pair = namedtuple("Pair", "left right")


class Status(Enum):
    OPEN = "open"


class Hold(NamedTuple):
    amount: Decimal
    until: date


class Totals(TypedDict):
    größe: Decimal


@dataclass(frozen=True, slots=True)
class Owner:
    name: Name
    parent: Owner | None = None


@dataclass
class Account:
    balance: Decimal = Decimal("1.50")
    rate: float = 0
    status: Status = Status.OPEN
    kind: Literal["a", 1] = 1
    owner: Owner | None = Owner(Name("客户"), Owner(Name("ada")))
    opened: datetime = NOON
    term: timedelta = timedelta(days=1, microseconds=1)
    secret: bytes = b"\xff"
    holds: dict[UUID, Hold] = field(default_factory=lambda: {UUID(int=1): Hold(Decimal(2), NOON.date())})
    by_year: dict[int, tuple[str, ...]] = field(default_factory=lambda: {2031: ("b",), 2030: ()})
    tags: set[str] = field(default_factory=lambda: {"a", "b"})
    totals: Totals = field(default_factory=lambda: {"größe": Decimal(1)})
    runs: int = field(default=0, init=False)

    def __post_init__(self):
        self.runs += 1


class Model(BaseModel):
    balance: Decimal = Field(Decimal("1.50"), alias="Balance")
    opened: datetime = NOON
    owners: list[Owner] = [Owner(Name("ada"))]


class Private(BaseModel):
    _cache: int = PrivateAttr(0)


class Login(BaseModel):
    password: SecretStr


class Seasonal(tzinfo):
    def utcoffset(self, moment):
        return moment and timedelta(hours=1)


@dataclass
class Special(Account):
    pass


def changed(state, **attributes):
    for name, value in attributes.items():
        setattr(state, name, value)
    return state


def format_of(initial, declared=Any):
    def evolve(state, event) -> declared: ...

    return StateFormat(initial, evolve)


@pytest.mark.parametrize(
    ("initial", "declared", "state"),
    [
        (0, Any, 2**80),
        (Decimal(0), Any, Decimal("1.10")),
        ({}, Any, {"b": [1, 1.0, None, True], "a": {}}),
        (Account(), Any, Account()),
        (Model(), Any, Model()),
        (Pair(0, 0), Any, Pair(1, "2")),
        (None, Account | None, Account()),
        (None, Account | None, None),
        (Owner(Name("")), Owner | Model | Account, Account()),
        ({}, dict[str, Decimal], {"1": Decimal(1)}),
        ([], list[Owner], [Owner(Name("ada"))] * 2),
    ],
)
def test_state_reads_back(initial, declared, state):
    state_format = format_of(initial, declared)
    _, copy = state_format.round_trip(state)
    assert (copy, type(copy)) == (state, type(state))


@pytest.mark.parametrize(
    ("initial", "state"),
    [
        (0, Decimal(1)),
        (0.0, float("nan")),
        ("", "\ud800"),
        ({}, {"ada": Decimal(1)}),
        ({}, {1: "ada"}),
        ({}, defaultdict(int)),
        (defaultdict(int), defaultdict(int)),
        ([], [("ada",)]),
        ([], [["ada"]] * 2),
        ([], [object()]),
        (None, Account()),
        (Account(), Special()),
        (Account(), Account(balance=1)),
        (Account(), Account(opened=NOON.replace(tzinfo=Seasonal()))),
        (Account(), changed(Account(), undeclared="ada")),
        ([], [changed(Private(), _cache=1)]),
        (Model(), changed(Model(), balance="ada")),
        (Login(password=""), Login(password="ada")),
    ],
)
def test_state_that_would_change_is_refused_without_quoting_it(initial, state):
    with pytest.raises(UnsupportedState) as refusal:
        format_of(initial).round_trip(state)
    assert "ada" not in str(refusal.value)


def test_state_that_contains_itself_is_refused():
    state = []
    state.append(state)
    with pytest.raises(UnsupportedState):
        format_of([]).round_trip(state)


@pytest.mark.parametrize(
    ("declared", "expected"),
    [
        (Owner | Hold | Totals | dict[str, Any], False),
        (Account, True),
        (list[Login], True),
        (dict[str, NewType("Tags", frozenset[str])], True),
        (tuple[datetime, ...] | None, True),
    ],
)
def test_only_sets_times_and_models_differ_from_their_equal_copies(declared, expected):
    assert format_of(None, declared).has_distinguishable_copies == expected


class Cached:
    def __init__(self):
        self._total = 0


@dataclass
class Holder:
    parts: dict[str, list[Private | None]] = field(default_factory=dict)


@pytest.mark.parametrize(
    ("initial", "declared"),
    [(Private(), Any), (None, Private | None), (Holder(), Any), (Cached(), Any), (changed(Account(), _total=1), Any)],
)
def test_private_fields_are_rejected_before_they_hold_a_value(initial, declared):
    with pytest.raises(TypeError, match=r"has (Private._cache|\w+._total): make the field public"):
        format_of(initial, declared)


def test_every_process_computes_the_same_initial_state():
    program = "from sierradb._streams.state_json import to_json; print(to_json({'tags': set('abcd')}))"
    environment = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}
    command = [sys.executable, "-B", "-c", program]
    forms = {subprocess.check_output(command, env=environment | {"PYTHONHASHSEED": seed}) for seed in "12"}
    assert len(forms) == 1
