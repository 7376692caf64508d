"""Loads random streams through one connection of redis-py or psycopg, and prints the loads per second.

    load_in_python.py resp|postgres PORT SECONDS STREAMS EVENTS LOAD

LOAD is a statement as in aggregate-client.c. Each load ends with a list of (version, name, payload).
"""

import random
import sys
import time
from collections.abc import Callable
from typing import Any

import psycopg  # type: ignore[import-not-found, unused-ignore]
import redis  # type: ignore[import-not-found, unused-ignore]

Load = Callable[[str], list[Any]]


def connect_resp(port: int, statement: str) -> Load:
    client: Any = redis.Redis("127.0.0.1", port, protocol=3, single_connection_client=True)
    command, _, *options = statement.replace("$2", "0").split()
    # The default callback builds a dictionary for each entry, which would only slow Redis down.
    client.set_response_callback("XRANGE", lambda reply, **_: reply)

    def load(stream: str) -> list[Any]:
        reply = client.execute_command(command, stream, *options)
        if command == "XRANGE":
            return [(version, fields[1], fields[3]) for version, fields in reply]
        if "FIELDS" in options:
            return list(reply[b"events"])
        return [(event[b"stream_version"], event[b"event_name"], event[b"payload"]) for event in reply[b"events"]]

    return load


def connect_postgres(port: int, statement: str) -> Load:
    connection = psycopg.connect(f"postgresql://bench@127.0.0.1:{port}/postgres", autocommit=True)
    cursor: Any = connection.cursor(binary=True)
    query = statement.replace("$1", "%s").replace("$2", "0")
    return lambda stream: list(cursor.execute(query, (stream,), prepare=True).fetchall())


def main() -> None:
    protocol, port, seconds, streams, events, statement = sys.argv[1:]
    load = (connect_postgres if protocol == "postgres" else connect_resp)(int(port), statement)
    stream_count, event_count = int(streams), int(events)
    loads = 0
    started = time.monotonic()
    deadline = started + float(seconds)
    while time.monotonic() < deadline:
        if len(load(f"order-{random.randrange(stream_count)}")) != event_count:
            sys.exit(f"a stream does not have {events} events")
        loads += 1
    print(loads / (time.monotonic() - started))


if __name__ == "__main__":
    main()
