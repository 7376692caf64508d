#!/usr/bin/env python3
"""Compares EFEED with EPREAD over all partitions, in alternating rounds on one server.

Measures the catch-up rate, the time from an append to its delivery, and the processor
time of idle pollers. The client only scans each reply for sequences, so the server's
share of the time is larger than with a library that parses every field. Needs Linux.
"""

import argparse
import os
import re
import socket
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Sequence
from pathlib import Path

POSITION = re.compile(rb"partition_id\r\n:(\d+)\r\n.{0,80}?partition_sequence\r\n:(\d+)", re.DOTALL)
TOKEN = re.compile(rb"\+token\r\n\$\d+\r\n(.*?)\r\n")
PAYLOAD = '{"text":"' + "x" * 117 + '"}'
ROUNDS = 5


class Connection:
    """Sends commands followed by a PING, whose reply marks the end of their replies."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.send(["HELLO", 3])
        self.receive()

    def send(self, *commands: Sequence[object]) -> None:
        parts = []
        for command in (*commands, ["PING"]):
            words = [str(word) for word in command]
            parts.append(f"*{len(words)}\r\n" + "".join(f"${len(w)}\r\n{w}\r\n" for w in words))
        self.socket.sendall("".join(parts).encode())

    def receive(self) -> bytearray:
        reply = bytearray()
        while not reply.endswith(b"+PONG\r\n"):
            chunk = self.socket.recv(1 << 20)
            if not chunk:
                raise ConnectionError("the server closed the connection")
            reply += chunk
        if reply.startswith(b"-"):
            raise RuntimeError(reply.decode())
        return reply


class Consumer:
    """Follows all partitions with one of the two commands."""

    def __init__(self, port: int, partitions: int, command: str) -> None:
        self.connection = Connection(port)
        self.command = command
        self.positions = [0] * partitions
        self.token = ""

    def poll(self, *options: object) -> None:
        if self.command == "EFEED":
            self.connection.send(["EFEED", "AFTER", self.token, *options])
        else:
            partitions = range(len(self.positions))
            self.connection.send(["EPREAD", *options, "PARTITIONS", *partitions, *self.positions])

    def count(self, reply: bytearray) -> int:
        events = POSITION.findall(reply)
        for partition, sequence in events:
            self.positions[int(partition)] = int(sequence) + 1
        token = TOKEN.search(reply, max(0, reply.rfind(b"+token\r\n"))) if self.command == "EFEED" else None
        if token:
            self.token = token[1].decode()
        return len(events)

    def catch_up(self) -> float:
        """Reads to the end with the default page size, and returns the events per second."""
        start, total, count = time.perf_counter(), 0, 1
        while count:
            self.poll()
            count = self.count(self.connection.receive())
            total += count
        return total / (time.perf_counter() - start)


def tail_micros(consumer: Consumer, writer: Connection) -> float:
    """Returns the median time from sending an append to receiving it in a blocked poll."""
    consumer.catch_up()
    times = []
    for i in range(500):
        consumer.poll("BLOCK", 1000)
        time.sleep(0.002)
        start = time.perf_counter()
        writer.send(["EAPPEND", f"order-{i}", "Placed", PAYLOAD])
        reply = consumer.connection.receive()
        times.append(time.perf_counter() - start)
        consumer.count(reply)
        writer.receive()
    return statistics.median(times) * 1e6


def compare(title: str, measure: Callable[[str], float]) -> None:
    results: dict[str, list[float]] = {"EFEED": [], "EPREAD": []}
    for _ in range(2 + ROUNDS):  # the first two rounds warm up
        for command, values in results.items():
            values.append(measure(command))
    feed, partitions = (statistics.median(values[-ROUNDS:]) for values in results.values())
    print(f"{title}: EFEED {feed:,.0f}, EPREAD {partitions:,.0f}, ratio {feed / partitions:.2f}", flush=True)


def idle_percent(port: int, pid: int, token: str) -> float:
    """Returns the server's use of one core while 1,000 pollers each renew every 30 seconds."""

    def processor_seconds() -> float:
        fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    pollers = [Connection(port) for _ in range(1000)]
    poll: list[object] = ["EFEED", "AFTER", token, "BLOCK", 30_000]
    for poller in pollers:
        poller.send(poll)
        time.sleep(0.03)
    start, used = time.perf_counter(), processor_seconds()
    for poller in pollers * 2:
        poller.receive()
        poller.send(poll)
    return 100 * (processor_seconds() - used) / (time.perf_counter() - start)


def connect(port: int) -> Connection:
    for _ in range(3000):
        try:
            return Connection(port)
        except OSError:
            time.sleep(0.1)
    raise TimeoutError("the server did not start")


def run(port: int, pid: int, partitions: int, events: int) -> None:
    writer = connect(port)
    for first in range(0, events, 1000):
        writer.send(*(["EAPPEND", f"order-{i % 10_000}", "Placed", PAYLOAD] for i in range(first, first + 1000)))
        writer.receive()
    compare("catch-up, events/s", lambda command: Consumer(port, partitions, command).catch_up())
    consumers = {command: Consumer(port, partitions, command) for command in ("EFEED", "EPREAD")}
    compare("append to delivery, median µs", lambda command: tail_micros(consumers[command], writer))
    consumers["EFEED"].catch_up()
    print(f"1,000 idle pollers: {idle_percent(port, pid, consumers['EFEED'].token):.1f} % of a core")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", default=str(Path(__file__).parent.parent / "bin/sierradb"))
    parser.add_argument("--port", type=int, default=9390)
    parser.add_argument("--partitions", type=int, default=32)
    parser.add_argument("--events", type=int, default=500_000)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        command = [options.server, "--dir", directory, "--client-address", f"127.0.0.1:{options.port}"]
        environment = {**os.environ, "SIERRA_PARTITION_COUNT": str(options.partitions)}
        with subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL) as server:
            try:
                run(options.port, server.pid, options.partitions, options.events)
            finally:
                server.terminate()


if __name__ == "__main__":
    main()
