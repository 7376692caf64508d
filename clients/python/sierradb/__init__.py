"""Decisions, feeds and workers for SierraDB. Start with `Store.connect` or `AsyncStore.connect`."""

from ._async_store import AsyncStore
from ._consumers.base_worker import time_left
from ._decision import Outcome
from ._errors import (
    DiskFullError,
    DivergedError,
    ErasedEventError,
    ExpiredError,
    KeyReusedError,
    MissedEventsError,
    ProjectionError,
    ReadModelTimeoutError,
    RetryTimeoutError,
    SierraError,
    SupersededError,
    TrimmedError,
    WrongVersionError,
)
from ._events import Event, NewEvent
from ._feed import Delay, Filter, Page, Park
from ._store import Store
from ._streams.snapshots import Snapshots
from ._transaction import AsyncTransaction, Transaction

__all__ = [
    "AsyncStore",
    "AsyncTransaction",
    "Delay",
    "DiskFullError",
    "DivergedError",
    "ErasedEventError",
    "Event",
    "ExpiredError",
    "Filter",
    "KeyReusedError",
    "MissedEventsError",
    "NewEvent",
    "Outcome",
    "Page",
    "Park",
    "ProjectionError",
    "ReadModelTimeoutError",
    "RetryTimeoutError",
    "SierraError",
    "Snapshots",
    "Store",
    "SupersededError",
    "Transaction",
    "TrimmedError",
    "WrongVersionError",
    "time_left",
]
