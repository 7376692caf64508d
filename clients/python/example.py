"""An account service with idempotent requests, ETags, snapshots, tracing, a read model and a worker.

    pip install 'fastapi>=0.170' uvicorn opentelemetry-sdk opentelemetry-exporter-otlp-proto-http
    STORE_URL=redis://127.0.0.1:9090 PORT=8000 python example.py
    curl -i 127.0.0.1:8000/accounts/ada/deposits -H 'Idempotency-Key: 1' --json '{"amount": 100}'

For a cluster, separate the URLs of the nodes with commas. DATABASE_URL selects the database of the read model: the path
of a SQLite file, or postgres://... after `pip install 'psycopg[binary,pool]'`. The default is a temporary file.
If OTEL_EXPORTER_OTLP_ENDPOINT is set, the service exports its traces to that address.

`python example.py reset` empties the read model, which the running instances then rebuild.
`pytest test_example.py` runs the unit tests, which need no server.
"""

import asyncio
import logging
import os
import signal
import sqlite3
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, closing
from dataclasses import dataclass
from tempfile import TemporaryDirectory
from typing import Annotated, Any, Literal

import uvicorn
from fastapi import FastAPI, Header, HTTPException, Path, Request
from fastapi.responses import JSONResponse
from pydantic import BaseModel, Field
from sierradb import (
    AsyncStore,
    AsyncTransaction,
    DiskFullError,
    DivergedError,
    ErasedEventError,
    Event,
    Filter,
    KeyReusedError,
    NewEvent,
    ReadModelTimeoutError,
    RetryTimeoutError,
    SierraError,
    Snapshots,
)

# Raise this version whenever the handler or the filter of the read model changes, also for a rollback.
BALANCES_VERSION = 1

# Raise this version whenever `evolve` changes.
SNAPSHOTS = Snapshots(name="account", every=1000, version=1)

SIGNS = {"Deposited": 1, "Withdrawn": -1}
BALANCE_EVENTS = Filter(prefixes=["account:"], names=list(SIGNS), version=BALANCES_VERSION)
ACCOUNTS = Filter(prefixes=["account:"])

DATABASE_URL = os.environ.get("DATABASE_URL", "")

CREATE_BALANCES = "CREATE TABLE IF NOT EXISTS balances (account TEXT PRIMARY KEY, balance BIGINT NOT NULL)"
SELECT_BALANCES = "SELECT account, balance FROM balances"
ADD_TO_BALANCE = """
    INSERT INTO balances VALUES (%s, %s)
    ON CONFLICT (account) DO UPDATE SET balance = balances.balance + excluded.balance"""

# Braces would change the tag of a stream, and PostgreSQL cannot store a null character.
AccountId = Annotated[str, Path(pattern=r"^[^{}\x00]+$", max_length=24)]
RequestKey = Annotated[str, Header(pattern="^[^{}]+$", max_length=64)]

store = AsyncStore.connect(*os.environ.get("STORE_URL", "redis://127.0.0.1:9090").split(","), tracing=True)
app = FastAPI()  # runs each request in a span


class Transfer(BaseModel):
    amount: int = Field(gt=0, le=10**12, strict=True)  # the balance must fit into a BIGINT


@dataclass(frozen=True)
class Account:
    balance: int = 0
    etag: str = '"-1"'


def stream_of(account: str) -> str:
    return f"account:{{{account}}}"


def amount_of(event: Event) -> int:
    return SIGNS[event.name] * int(event.data["amount"]) if event.name in SIGNS else 0


def evolve(account: Account, event: Event) -> Account:
    return Account(account.balance + amount_of(event), etag=f'"{event.version}"')


async def book(tx: AsyncTransaction, stream: str, name: str, transfer: Transfer, if_match: str | None) -> int:
    account = await tx.fold(stream, Account, evolve, snapshots=SNAPSHOTS)
    if if_match not in (None, account.etag):
        raise HTTPException(412, "the account has changed")
    balance = account.balance + SIGNS[name] * transfer.amount
    if balance < 0:
        raise HTTPException(409, "insufficient funds")
    tx.append(stream, NewEvent(name, transfer))
    return balance


@app.post("/accounts/{account}/{kind}")
async def post_transfer(
    account: AccountId,
    kind: Literal["deposits", "withdrawals"],
    transfer: Transfer,
    idempotency_key: RequestKey,
    if_match: Annotated[str | None, Header()] = None,
) -> JSONResponse:
    stream = stream_of(account)
    name = "Deposited" if kind == "deposits" else "Withdrawn"
    outcome = await store.execute(
        lambda tx: book(tx, stream, name, transfer, if_match),
        key=f"request:{{{account}}}:{idempotency_key}",
        fingerprint=f"{name} {transfer.amount}",
    )
    await store.wait_for("balances", app.state.db, outcome)
    return JSONResponse({"balance": outcome.result}, headers={"ETag": f'"{outcome.versions[stream]}"'})


@app.get("/accounts/{account}")
async def get_account(account: AccountId) -> JSONResponse:
    state = await store.fold(stream_of(account), Account, evolve, snapshots=SNAPSHOTS)
    return JSONResponse({"balance": state.balance}, headers={"ETag": state.etag})


@app.get("/balances")
async def get_balances() -> dict[str, int]:
    if isinstance(app.state.db, sqlite3.Connection):
        return dict(app.state.db.execute(SELECT_BALANCES))
    async with app.state.db.connection() as db:
        cursor = await db.execute(SELECT_BALANCES)
        return dict(await cursor.fetchall())


@app.exception_handler(KeyReusedError)
async def report_reused_key(request: Request, error: Exception) -> JSONResponse:
    return JSONResponse({"detail": "the key belongs to another request"}, 422)


@app.exception_handler(SierraError)
async def report_erasure(request: Request, error: SierraError) -> JSONResponse:
    if not isinstance(error, ErasedEventError) and error.code != "ERASED":  # the code of an erased receipt
        raise error
    return JSONResponse({"detail": "the account is erased"}, 410)


@app.exception_handler(DiskFullError)
@app.exception_handler(DivergedError)
@app.exception_handler(ReadModelTimeoutError)
@app.exception_handler(RetryTimeoutError)
async def report_outage(request: Request, error: Exception) -> JSONResponse:
    return JSONResponse({"detail": "the service is unavailable: repeat the request with the same key"}, 503)


async def add_to_balance(db: Any, event: Event) -> None:
    row = (event.stream.removeprefix("account:").strip("{}"), amount_of(event))
    if isinstance(db, sqlite3.Connection):
        db.execute(ADD_TO_BALANCE.replace("%s", "?"), row)
    else:
        await db.execute(ADD_TO_BALANCE, row)


def clear_balances(db: Any) -> object:
    return db.execute("DELETE FROM balances")  # the client awaits the result of an async connection


async def notify(event: Event) -> None:
    print("notified", event.stream, event.version, flush=True)


@asynccontextmanager
async def open_sqlite() -> AsyncIterator[object]:
    """Requests can share this connection with the read model, because its handler never suspends."""
    with TemporaryDirectory() as directory, closing(sqlite3.connect(DATABASE_URL or f"{directory}/balances.db")) as db:
        db.execute(CREATE_BALANCES)
        yield db


@asynccontextmanager
async def open_postgres() -> AsyncIterator[object]:
    from psycopg import OperationalError  # type: ignore[import-not-found, unused-ignore]
    from psycopg_pool import AsyncConnectionPool  # type: ignore[import-not-found, unused-ignore]

    app.add_exception_handler(OperationalError, report_outage)
    # After a failover, the address can still lead to the old primary, whose balances would be stale.
    settings = {"target_session_attrs": "read-write", "connect_timeout": 5}
    async with AsyncConnectionPool(DATABASE_URL, kwargs=settings, open=False, timeout=10, reconnect_timeout=5) as pool:
        async with pool.connection() as db:
            await db.execute("SELECT pg_advisory_xact_lock(hashtext('balances'))")  # instances can start together
            await db.execute(CREATE_BALANCES)
        yield pool


def export_traces() -> None:
    from opentelemetry.exporter.otlp.proto.http.trace_exporter import OTLPSpanExporter
    from opentelemetry.sdk.trace import TracerProvider
    from opentelemetry.sdk.trace.export import BatchSpanProcessor
    from opentelemetry.trace import set_tracer_provider

    provider = TracerProvider()  # flushes its spans when the process exits
    provider.add_span_processor(BatchSpanProcessor(OTLPSpanExporter()))
    set_tracer_provider(provider)


async def serve() -> None:
    server = uvicorn.Server(uvicorn.Config(app, port=int(os.environ.get("PORT", "8000")), access_log=False))
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, server.handle_exit)  # otherwise uvicorn ends the process before the worker has left
    await server.serve()
    await store.close()  # stops the read model and the worker, and lets running handlers finish


async def main() -> None:
    database = open_postgres() if DATABASE_URL.startswith(("postgres://", "postgresql://")) else open_sqlite()
    async with database as app.state.db, store:
        if sys.argv[1:] == ["reset"]:
            await store.reset("balances", app.state.db, clear_balances, tables=["balances"], filter=BALANCE_EVENTS)
            return
        await asyncio.gather(
            serve(),
            store.project("balances", app.state.db, add_to_balance, BALANCE_EVENTS, tables=["balances"]),
            store.work("notifications", handler=notify, filter=ACCOUNTS, concurrency=16, timeout=60),
        )


if __name__ == "__main__":
    logging.basicConfig()
    logging.getLogger("sierradb").setLevel(logging.INFO)  # reports when a new version is stored
    if os.environ.get("OTEL_EXPORTER_OTLP_ENDPOINT"):
        export_traces()
    asyncio.run(main())
