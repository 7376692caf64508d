"""Atomic decisions over untrimmed streams that share a tag. Needs redis-py 5 or later."""

import json
import os
import random
import time
from collections.abc import Callable
from typing import Any

import redis  # type: ignore[import-not-found, unused-ignore]

client: Any = redis.Redis.from_url(os.environ.get("STORE_URL", "redis://127.0.0.1:9090"), protocol=3, socket_timeout=15)
CODES = ("WRONGVER", "ACTORSTOPPED", "CLUSTERDOWN", "MAILBOXFULL", "TRYAGAIN", "UNKNOWN", "WRITEERR")
FAULTS = (redis.ConnectionError, redis.TimeoutError, redis.exceptions.TryAgainError, redis.exceptions.ClusterDownError)
Queue = Callable[..., object]  # adds a command to the decision's transaction


def read(queue: Queue, stream: str) -> list[Any]:
    version = client.execute_command("ESVER", stream)
    queue("ECHECK", stream, "empty" if version is None else version)
    events: list[Any] = []
    while version is not None and len(events) <= version:
        page = json.loads(client.execute_command("ESCAN", stream, len(events), version, "FORMAT", "JSON"))
        if not page["events"]:
            raise redis.exceptions.TryAgainError("the node lags")
        events += page["events"]
    return events


def decide(rule: Callable[..., str], *arguments: Any) -> str:
    for attempt in range(50):
        try:
            result = rule((transaction := client.pipeline()).execute_command, *arguments)
            if any(command[0] != "ECHECK" for command, _ in transaction.command_stack):
                transaction.execute()
            return result
        except redis.RedisError as error:
            if not isinstance(error, FAULTS) and not str(error).startswith(CODES):
                raise
        time.sleep(random.uniform(0, 0.05 * attempt))
    raise TimeoutError("the outcome is unknown: repeat the request")
