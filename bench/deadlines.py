#!/usr/bin/env python3
"""Measures deadlines on one server: memory and startup time, and a burst of due deadlines.

Each figure is compared with the same load without deadlines, in alternating rounds.
Needs the JDK's jcmd on the PATH or in JAVA_HOME.
"""

import argparse
import os
import re
import statistics
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from feed import Connection

BURST = 10_000
ROUNDS = 5
ORDERS_PER_REQUEST = 500


def name_of(thread: Path) -> str:
    try:
        return (thread / "comm").read_text()
    except OSError:  # the thread has ended
        return ""


class Server:
    def __init__(self, process: subprocess.Popen[bytes], port: int) -> None:
        self.process, self.port, self.started = process, port, time.perf_counter()
        while True:
            try:
                self.connection = Connection(port)
                break
            except OSError:
                if process.poll() is not None:
                    raise
                time.sleep(0.005)
        self.call(["EAPPEND", "probe", "Started"])
        self.ready_seconds = time.perf_counter() - self.started

    def call(self, *commands: list[object]) -> bytearray:
        self.connection.send(*commands)
        reply = self.connection.receive()
        if b"\r\n-" in reply:
            raise RuntimeError(reply[:300].decode())
        return reply

    def metric(self, name: str) -> float:
        with urllib.request.urlopen(f"http://127.0.0.1:{self.port + 1}/metrics") as page:
            return float(re.findall(rf"^sierradb_{name} (\S+)", page.read().decode(), re.MULTILINE)[0])

    def await_pending(self, count: int) -> None:
        while self.metric("deadlines_pending") != count:
            time.sleep(0.05)

    def heap_megabytes(self) -> float:
        """Returns the size of all reachable objects."""
        jcmd = Path(os.environ["JAVA_HOME"], "bin/jcmd") if "JAVA_HOME" in os.environ else "jcmd"
        histogram = subprocess.check_output([jcmd, str(self.process.pid), "GC.class_histogram"])
        return int(histogram.split()[-1]) / 1e6

    def processor_seconds(self) -> float:
        """Returns the time that the event loops and bucket threads have used. Needs Linux."""
        threads = Path(f"/proc/{self.process.pid}/task").iterdir()
        own = [each for each in threads if re.match("sierra-(bucket|client)", name_of(each))]
        return sum(int((each / "schedstat").read_text().split()[0]) for each in own) / 1e9

    def place(self, prefix: str, due: list[object]) -> None:
        """Appends one order for each due time, in a transaction with its deadline."""
        for first in range(0, len(due), ORDERS_PER_REQUEST):
            commands: list[list[object]] = []
            for i in range(first, min(first + ORDERS_PER_REQUEST, len(due))):
                stream = f"{prefix}-{i}"
                commands += [["MULTI"], ["EAPPEND", stream, "Placed"], ["ELATER", due[i], stream, "Expired"], ["EXEC"]]
            self.call(*commands)

    def append_p99_millis(self, until: float) -> float:
        latencies: list[float] = []
        while time.time() < until:
            start = time.perf_counter()
            self.call(["EAPPEND", f"other-{len(latencies) % 1000}", "Changed"])
            latencies.append(1000 * (time.perf_counter() - start))
        return statistics.quantiles(latencies, n=100)[98]


@contextmanager
def serve(launcher: str, directory: str, port: int) -> Iterator[Server]:
    command = [launcher, "--dir", directory, "--client-address", f"127.0.0.1:{port}"]
    environment = {**os.environ, "SIERRA_NETWORK_ADMIN_ADDRESS": f"127.0.0.1:{port + 1}"}
    with subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            yield Server(process, port)
        finally:
            process.terminate()


def memory_and_startup(launcher: str, port: int, count: int) -> None:
    """Compares with a store that has as many streams and events, but no deadlines."""
    with tempfile.TemporaryDirectory() as pending, tempfile.TemporaryDirectory() as plain:
        with serve(launcher, pending, port) as server:
            server.place("order", ["+14d"] * count)
        with serve(launcher, plain, port) as server:
            for first in range(0, count, ORDERS_PER_REQUEST):
                commands: list[list[object]] = []
                for i in range(first, min(first + ORDERS_PER_REQUEST, count)):
                    other: list[object] = ["EAPPEND", f"reminders-{{order-{i}}}", "DeadlineSet", "x" * 48]
                    commands += [["MULTI"], ["EAPPEND", f"order-{i}", "Placed"], other, ["EXEC"]]
                server.call(*commands)
        figures: dict[str, list[tuple[float, float, float]]] = {pending: [], plain: []}
        for _ in range(ROUNDS):
            for directory, expected in ((pending, count), (plain, 0)):
                with serve(launcher, directory, port) as server:
                    server.await_pending(expected)
                    loaded = time.perf_counter() - server.started
                    figures[directory].append((server.ready_seconds, loaded, server.heap_megabytes()))
        print(f"{count:,} pending deadlines, compared with none (medians)")
        for column, title in enumerate(("first append after, s", "all deadlines tracked after, s", "live heap, MB")):
            values = [statistics.median(row[column] for row in figures[each]) for each in (pending, plain)]
            print(f"  {title}: {values[0]:.2f} and {values[1]:.2f}, difference {values[0] - values[1]:.2f}")


def burst(server: Server) -> None:
    """Lets deadlines fall due within one second, while one client appends to other streams."""
    print(f"{BURST:,} deadlines due in one second")
    for number in range(-1, ROUNDS):  # the first round warms up
        start = time.time() + 8
        server.place(f"burst{number}", [int(1000 * (start + i / BURST)) for i in range(BURST)])
        server.append_p99_millis(max(start - 1.5, time.time() + 0.1))
        quiet = server.append_p99_millis(max(start, time.time() + 0.1))
        busy = server.append_p99_millis(max(start + 1.5, time.time() + 0.1))
        server.await_pending(0)
        listed = server.call(["ESTREAMS", "PREFIX", f"burst{number}-", "COUNT", BURST, "WITH", "TIME"])
        last = max(int(millis) for millis in re.findall(rb"timestamp\r\n:(\d+)", listed)) / 1000 - start
        if number >= 0:
            print(f"  last fired {last:.2f} s after the first was due; p99 of appends {busy:.2f} ms,"
                  f" {busy / quiet:.2f} times the {quiet:.2f} ms just before")


def append_rate(launchers: list[str], port: int) -> None:
    """Compares the processor time of pipelined appends without deadlines."""
    micros: dict[str, list[float]] = {launcher: [] for launcher in launchers}
    batch: list[list[object]] = [["EAPPEND", f"stream-{i}", "Changed", "x" * 128] for i in range(2000)]
    for launcher in launchers * 4:
        with tempfile.TemporaryDirectory() as directory, serve(launcher, directory, port) as server:
            used = []
            for _ in range(3):  # the first two thirds warm up
                for _ in range(250):
                    server.call(*batch)
                used.append(server.processor_seconds())
            micros[launcher].append(1e6 * (used[2] - used[1]) / (250 * len(batch)))
    for launcher, values in micros.items():
        print(f"processor time per append, µs: {', '.join(f'{value:.2f}' for value in values)} ({launcher})")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", default=str(Path(__file__).parent.parent / "bin/sierradb"))
    parser.add_argument("--baseline", help="launcher of a build without deadlines, to compare appends with")
    parser.add_argument("--port", type=int, default=9390, help="the next port is used too")
    parser.add_argument("--pending", type=int, default=1_000_000, help="0 skips memory and startup")
    options = parser.parse_args()
    if options.pending:
        memory_and_startup(options.server, options.port, options.pending)
    with tempfile.TemporaryDirectory() as directory, serve(options.server, directory, options.port) as server:
        burst(server)
    if options.baseline:
        append_rate([options.server, options.baseline], options.port)


if __name__ == "__main__":
    main()
