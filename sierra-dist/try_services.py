"""Runs the clients' example services on three nodes, while one node is killed and later another is frozen.

    try_services.py SERVER_LAUNCHER DIRECTORY...

Each directory has an executable `serve`, which starts one service. Every request must be stored exactly once.
Needs bench/ on PYTHONPATH.
"""

import json
import os
import random
import signal
import socket
import subprocess
import sys
import threading
import time
import uuid
from collections.abc import Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack, closing
from http import HTTPStatus
from http.client import HTTPConnection
from pathlib import Path
from typing import NamedTuple

from local_cluster import LocalCluster, wait_until
from stores import HOST

NODES = 3
PORTS = 130  # the nodes' failure detection listens about 100 above their cluster ports
FIRST_SERVICE = 10
DEPOSITS_PER_PHASE = 10


class Response(NamedTuple):
    status: int
    etag: str | None
    body: bytes


def require(actual: object, expected: object, subject: str) -> None:
    if actual != expected:
        raise AssertionError(f"{subject}: expected {expected}, got {actual}")


class Service:
    """A running example, and the deposits of 1 that it has accepted for its own account."""

    def __init__(self, directory: Path, program: str, port: int, settings: dict[str, str], cleanup: ExitStack) -> None:
        self.name = directory.name
        self.port = port
        self.account = f"a{port}"
        self.output = directory / f"service-{port}.log"
        self.deposits = 0
        self.slowest_seconds = 0.0
        environment = os.environ | settings | {"PORT": str(port)}
        with self.output.open("w") as output:
            self.process = subprocess.Popen([f"./{program}"], cwd=directory, env=environment, stdout=output)
        cleanup.callback(self.process.kill)

    def request(self, path: str, body: str | None = None, headers: dict[str, str] | None = None) -> Response:
        """Repeats the request while the store is unavailable, as an HTTP client would."""
        deadline = time.monotonic() + 180
        while True:
            with closing(HTTPConnection(HOST, self.port, timeout=120)) as connection:
                connection.request("POST" if body else "GET", path, body, headers or {})
                response = connection.getresponse()
                if response.status != HTTPStatus.SERVICE_UNAVAILABLE or time.monotonic() > deadline:
                    return Response(response.status, response.getheader("ETag"), response.read())

    def post(self, kind: str, amount: int, key: uuid.UUID, etag: str | None = None) -> Response:
        headers = {"Content-Type": "application/json", "Idempotency-Key": str(key)}
        if etag:
            headers["If-Match"] = etag
        return self.request(f"/accounts/{self.account}/{kind}", json.dumps({"amount": amount}), headers)

    def deposit_twice(self, key: uuid.UUID, etag: str | None = None) -> None:
        started = time.monotonic()
        first = self.post("deposits", 1, key, etag)
        require(self.post("deposits", 1, key, etag), first, f"the repeated request to {self.name}")
        self.slowest_seconds = max(self.slowest_seconds, time.monotonic() - started)
        self.require_balance(first, self.deposits + 1)
        self.deposits += 1

    def deposit_until(self, stop: threading.Event) -> None:
        while not stop.wait(0.1):
            self.deposit_twice(uuid.uuid4())

    def require_balance(self, response: Response, balance: int) -> None:
        require((response.status, response.etag), (HTTPStatus.OK, f'"{balance - 1}"'), f"{self.name}, {response}")
        require(json.loads(response.body), {"balance": balance}, f"the response of {self.name}")

    def check_rejections(self) -> None:
        key = uuid.uuid4()
        self.deposit_twice(key)
        self.deposit_twice(uuid.uuid4(), '"0"')
        for response, status in (
            (self.post("deposits", 2, key), HTTPStatus.UNPROCESSABLE_ENTITY),
            (self.post("deposits", 1, uuid.uuid4(), '"0"'), HTTPStatus.PRECONDITION_FAILED),
            (self.post("withdrawals", 3, uuid.uuid4()), HTTPStatus.CONFLICT),
        ):
            require(response.status, status, f"the status of {self.name}")


def free_ports() -> int:
    """Returns the first of PORTS free ports, below the ports that the kernel and the system tests assign."""
    while True:
        first = random.randrange(6_000, 8_000 - PORTS)
        with ExitStack() as probes:
            try:
                for port in range(first, first + PORTS):
                    probes.enter_context(socket.create_server((HOST, port)))
            except OSError:
                continue
        return first


def await_progress(phase: str, writers: dict[Service, Future[None]]) -> None:
    goals = {service: service.deposits + DEPOSITS_PER_PHASE for service in writers}
    wait_until(phase, lambda: all(each.deposits >= goal or writers[each].done() for each, goal in goals.items()))
    for service, writer in writers.items():
        if writer.done():
            writer.result()  # raises the writer's failure
        print(f"{phase}: the slowest request to {service.name} took {service.slowest_seconds:.1f} s")
        service.slowest_seconds = 0


def deposit_through_faults(cluster: LocalCluster, services: Sequence[Service]) -> None:
    """Fails the nodes in the order of the services' addresses. The second node stays frozen."""
    stop = threading.Event()
    with ThreadPoolExecutor(len(services)) as threads:
        writers = {service: threads.submit(service.deposit_until, stop) for service in services}
        try:
            await_progress("no fault", writers)
            cluster.kill(0)
            await_progress("killed node", writers)
            cluster.start([0], NODES)
            wait_until("the node rejoins", lambda: cluster.info(0)["cluster_state"] == "ok")
            await_progress("restarted node", writers)
            cluster.nodes[1].send_signal(signal.SIGSTOP)
            await_progress("frozen node", writers)
        finally:
            stop.set()
    for writer in writers.values():
        writer.result()


def check_results(services: Sequence[Service]) -> None:
    for service in services:
        service.require_balance(service.request(f"/accounts/{service.account}"), service.deposits)

    balances = {service.account: service.deposits for service in services}
    wait_until(
        "each read model has all deposits",
        lambda: all(json.loads(service.request("/balances").body) == balances for service in services),
    )
    expected = {f"notified account:{{{account}}} {i}" for account, count in balances.items() for i in range(count)}
    wait_until(
        "the workers have handled all deposits",
        lambda: expected <= {line for service in services for line in service.output.read_text().splitlines()},
    )


def main() -> None:
    launcher, *directories = map(Path, sys.argv[1:])
    port = free_ports()
    urls = ",".join(f"redis://{HOST}:{port + index}" for index in range(NODES))
    with ExitStack() as cleanup:
        cluster = LocalCluster(launcher, port, partition_count=8, java_opts="-XX:TieredStopAtLevel=1")
        cleanup.enter_context(cluster).start(range(NODES), NODES)
        cluster.settle()
        services = [
            Service(each, "serve", port + FIRST_SERVICE + i, {"STORE_URL": urls}, cleanup)
            for i, each in enumerate(directories)
        ]
        wait_until("the services listen", lambda: all(service.request("/balances") for service in services))
        for service in services:
            service.check_rejections()
        deposit_through_faults(cluster, services)
        check_results(services)
        for service in services:
            service.process.terminate()
        for service in services:
            service.process.wait(timeout=120)


if __name__ == "__main__":
    main()
