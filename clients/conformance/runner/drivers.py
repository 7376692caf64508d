"""The connection to a driver: requests and replies are lines of JSON, and replies arrive in any order."""

import itertools
import json
import subprocess
import threading
from collections.abc import Sequence
from concurrent.futures import Future
from pathlib import Path
from typing import Any

# Only ends a case that would otherwise hang.
TIMEOUT_SECONDS = 90


class Driver:
    def __init__(self, command: Sequence[str], log: Path) -> None:
        with log.open("wb") as errors:
            self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors)
        self._ids = itertools.count()
        self._lock = threading.Lock()
        self._pending: dict[int, Future[dict[str, Any]]] = {}
        self._failure: Exception | None = None
        threading.Thread(target=self._read_replies, daemon=True).start()

    def call(self, operation: str, arguments: dict[str, Any]) -> dict[str, Any]:
        assert self._process.stdin
        reply: Future[dict[str, Any]] = Future()
        with self._lock:
            if self._failure:
                raise self._failure
            number = next(self._ids)
            self._pending[number] = reply
            self._process.stdin.write(json.dumps({**arguments, "id": number, "operation": operation}).encode() + b"\n")
            self._process.stdin.flush()
        try:
            return reply.result(TIMEOUT_SECONDS)
        except TimeoutError:
            raise TimeoutError(f"no reply within {TIMEOUT_SECONDS} seconds") from None

    def close(self) -> None:
        self._process.kill()
        self._process.wait()

    def _read_replies(self) -> None:
        assert self._process.stdout
        failure: Exception = EOFError("the driver has ended")
        try:
            for line in self._process.stdout:
                reply = json.loads(line)
                self._pending.pop(reply.pop("id")).set_result(reply)
        except (ValueError, KeyError) as error:
            failure = ValueError(f"the driver has written an invalid reply: {error!r}")
        with self._lock:
            self._failure = failure
            for pending in self._pending.values():
                pending.set_exception(failure)
