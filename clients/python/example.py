"""An account service with idempotent requests, ETags, a read model and a worker.

    pip install fastapi uvicorn
    STORE_URL=redis://127.0.0.1:9090 PORT=8000 python example.py
    curl -i 127.0.0.1:8000/accounts/ada/deposits -H 'Idempotency-Key: 1' --json '{"amount": 100}'

For a cluster, separate the URLs of the nodes with commas.
"""

import asyncio
import os
import signal
from collections import Counter
from typing import Annotated, Literal

import uvicorn
from fastapi import FastAPI, Header, HTTPException, Path, Request
from fastapi.responses import JSONResponse
from pydantic import BaseModel, Field
from sierradb import (
    AsyncStore,
    AsyncTransaction,
    DiskFullError,
    Event,
    Filter,
    KeyReusedError,
    NewEvent,
    RetryTimeoutError,
)

ACCOUNTS = Filter(prefixes=["account:"])
SIGNS = {"Deposited": 1, "Withdrawn": -1}

# Braces would change the tag of a stream.
AccountId = Annotated[str, Path(pattern="^[^{}]+$", max_length=24)]
RequestKey = Annotated[str, Header(pattern="^[^{}]+$", max_length=64)]

store = AsyncStore.connect(*os.environ.get("STORE_URL", "redis://127.0.0.1:9090").split(","))
app = FastAPI()
balances: Counter[str] = Counter()


class Transfer(BaseModel):
    amount: int = Field(gt=0, strict=True)


def stream_of(account: str) -> str:
    return f"account:{{{account}}}"


def balance_of(events: list[Event]) -> int:
    return sum(SIGNS[event.name] * event.data["amount"] for event in events if event.name in SIGNS)


def etag_of(events: list[Event]) -> str:
    return f'"{events[-1].version if events else -1}"'


async def book(tx: AsyncTransaction, stream: str, name: str, transfer: Transfer, if_match: str | None) -> int:
    events = await tx.read(stream)
    if if_match not in (None, etag_of(events)):
        raise HTTPException(412, "the account has changed")
    balance = balance_of(events) + SIGNS[name] * transfer.amount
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
    return JSONResponse({"balance": outcome.result}, headers={"ETag": f'"{outcome.versions[stream]}"'})


@app.get("/accounts/{account}")
async def get_account(account: AccountId) -> JSONResponse:
    events = await store.read(stream_of(account))
    return JSONResponse({"balance": balance_of(events)}, headers={"ETag": etag_of(events)})


@app.get("/balances")
async def get_balances() -> dict[str, int]:
    return balances


@app.exception_handler(KeyReusedError)
async def report_reused_key(request: Request, error: Exception) -> JSONResponse:
    return JSONResponse({"detail": "the key belongs to another request"}, 422)


@app.exception_handler(DiskFullError)
@app.exception_handler(RetryTimeoutError)
async def report_outage(request: Request, error: Exception) -> JSONResponse:
    return JSONResponse({"detail": "the store is unavailable: repeat the request with the same key"}, 503)


async def project_balances() -> None:
    async for page in store.follow(filter=ACCOUNTS, name="balances"):
        for event in page.events:
            account = event.stream.removeprefix("account:").strip("{}")
            balances[account] += balance_of([event])


async def notify(event: Event) -> None:
    print("notified", event.stream, event.version, flush=True)


async def serve() -> None:
    server = uvicorn.Server(uvicorn.Config(app, port=int(os.environ.get("PORT", "8000")), access_log=False))
    signal.signal(signal.SIGTERM, server.handle_exit)  # otherwise uvicorn ends the process before the worker has left
    async with store:  # closing the store stops the read model and the worker
        await server.serve()


async def main() -> None:
    worker = store.work("notifications", handler=notify, filter=ACCOUNTS, concurrency=16, timeout=60)
    await asyncio.gather(serve(), project_balances(), worker)


if __name__ == "__main__":
    asyncio.run(main())
