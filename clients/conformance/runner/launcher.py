"""Runs the server's launcher for a backup, a restore and further servers."""

import os
import re
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from urllib.parse import urlsplit

from drivers import TIMEOUT_SECONDS

_READY = re.compile(r"ready to receive connections on ([0-9.]+:\d+):")
_POLL_SECONDS = 0.1


class Launcher:
    def __init__(self, launcher: str, directory: Path) -> None:
        self._launcher = launcher
        self._directory = directory
        self._backup = directory / "backup"
        options = f"-XX:TieredStopAtLevel=1 {os.environ.get('SIERRA_JAVA_OPTS', '')}"
        self._environment = {**os.environ, "SIERRA_JAVA_OPTS": options}

    def back_up(self, url: str) -> None:
        self._run_tool("backup", self._backup, "--address", urlsplit(url).netloc)

    def restore(self, name: str) -> None:
        self._run_tool("restore", self._backup, "--dir", self._directory / name)

    @contextmanager
    def serving(self, name: str, settings: dict[str, str]) -> Iterator[str]:
        """Yields the URL of a server for the store of that name. The settings are environment variables."""
        log = self._directory / f"{name}.log"
        command = [self._launcher, "--dir", str(self._directory / name), "--client-address", "127.0.0.1:0"]
        with (
            log.open("wb") as output,
            subprocess.Popen(command, stdout=output, stderr=output, env=self._environment | settings) as server,
        ):
            try:
                yield f"redis://{_await_address(server, log)}"
            finally:
                server.terminate()

    def _run_tool(self, *arguments: str | Path) -> None:
        subprocess.run([self._launcher, *arguments], stdout=subprocess.DEVNULL, env=self._environment, check=True)


def _await_address(server: subprocess.Popen[bytes], log: Path) -> str:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not (ready := _READY.search(log.read_text(errors="replace"))):
        if server.poll() is not None or time.monotonic() > deadline:
            raise RuntimeError(f"the server has not started: {log.read_text(errors='replace')}")
        time.sleep(_POLL_SECONDS)
    return ready[1]
