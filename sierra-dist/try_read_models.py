"""Runs two instances of each example service on a PostgreSQL primary with a standby.

    try_read_models.py SERVER_LAUNCHER POSTGRES_PROGRAMS DIRECTORY...

Through two switchovers, a deployment with a new event type and a reset, each request must read its own write or get
the status 503, and the totals must end exact. Each directory has the executables `serve` and `serve-next`. The next
release has the filter version 9, and counts the event Refunded as a deposit. Needs bench/ on PYTHONPATH.
"""

import itertools
import json
import os
import subprocess
import sys
import threading
import time
import uuid
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from http import HTTPStatus
from pathlib import Path

from local_cluster import LocalCluster, wait_until
from postgres_pair import PostgresPair
from stores import HOST
from try_services import Service, free_ports, require

FIRST_DATABASE_PORT = 10
FIRST_SERVICE_PORT = 20
DEPOSITS_PER_PHASE = 10
REFUNDS = 40
REFUNDED_ACCOUNT = "refunded"


class Deployment:
    """The instances of one example, their database, and a client that deposits 1 at a time."""

    def __init__(
        self, directory: Path, store: str, postgres: PostgresPair, ports: Iterator[int], cleanup: ExitStack
    ) -> None:
        self.name = directory.name.replace("-", "")
        self.deposits = 0
        self._directory = directory
        self._postgres = postgres
        self._ports = ports
        self._cleanup = cleanup
        self._environment = {"STORE_URL": store, "DATABASE_URL": postgres.url(self.name)}
        self._instances: list[Service] = []
        self._in_use = threading.Lock()  # lets a request end before its instance stops
        self._reset_ended_at = 0.0
        postgres.query(f"CREATE DATABASE {self.name}")

    def start_instance(self, program: str) -> None:
        instance = Service(self._directory, program, next(self._ports), self._environment, self._cleanup)
        wait_until(f"{self.name} listens", lambda: instance.request("/balances"))
        self._instances = [*self._instances, instance]

    def stop_oldest_instance(self) -> None:
        with self._in_use:
            oldest, *self._instances = self._instances
        require(oldest.process.poll(), None, f"the exit status of {self.name} before its stop")
        oldest.process.terminate()
        oldest.process.wait(timeout=120)

    def has_stored_next_version(self) -> bool:
        query = "SELECT token FROM sierradb_read_models WHERE name = 'balances'"
        return self._postgres.query(query, self.name).partition("@")[0].endswith(".9")

    def reset(self) -> None:
        self._reset_ended_at = float("inf")
        environment = os.environ | self._environment
        subprocess.run(["./serve-next", "reset"], cwd=self._directory, env=environment, check=True, timeout=120)
        self._reset_ended_at = time.monotonic()

    def double_balances(self) -> None:
        """Makes the totals wrong, so that only a reset can make them exact."""
        self._postgres.query("UPDATE balances SET balance = 2 * balance", self.name)

    def deposit_until(self, stop: threading.Event) -> None:
        while not stop.wait(0.02):
            with self._in_use:
                self._deposit_and_read()

    def _deposit_and_read(self) -> None:
        """Writes through one instance, and reads through another."""
        instances = self._instances
        writer, reader = (instances[(self.deposits + offset) % len(instances)] for offset in (0, 1))
        started = time.monotonic()
        headers = {"Content-Type": "application/json", "Idempotency-Key": str(uuid.uuid4())}
        response = writer.request(f"/accounts/{self.name}/deposits", '{"amount": 1}', headers)
        require(response.status, HTTPStatus.OK, f"the status of a deposit to {self.name}")
        self.deposits += 1
        balance = self._balances_at(reader).get(self.name, 0)
        if balance < self.deposits and self._reset_ended_at < started:  # a later reset may remove the write
            raise AssertionError(f"{self.name} has not read its own write: {balance} of {self.deposits} deposits")

    def _balances_at(self, instance: Service) -> dict[str, int]:
        response = instance.request("/balances")
        require(response.status, HTTPStatus.OK, f"the status of a query to {self.name}")
        balances: dict[str, int] = json.loads(response.body)
        return balances

    def await_totals(self, expected: Callable[[], dict[str, int]]) -> None:
        wait_until(
            f"the totals of {self.name} are exact",
            lambda: all(self._balances_at(instance) == expected() for instance in self._instances),
            seconds=60,
        )


class Load:
    """Runs the client of each deployment."""

    def __init__(self, deployments: Sequence[Deployment]) -> None:
        self._stop = threading.Event()
        self._threads = ThreadPoolExecutor(len(deployments))
        self._clients = {each: self._threads.submit(each.deposit_until, self._stop) for each in deployments}

    def __enter__(self) -> Load:
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        self._threads.shutdown()
        for client in self._clients.values():
            client.result()

    def await_progress(self, phase: str) -> None:
        started = time.monotonic()
        goals = {each: each.deposits + DEPOSITS_PER_PHASE for each in self._clients}
        wait_until(phase, lambda: all(each.deposits >= goals[each] or self._clients[each].done() for each in goals))
        for client in self._clients.values():
            if client.done():
                client.result()  # raises the client's failure
        print(f"{phase}: {DEPOSITS_PER_PHASE} further deposits took {time.monotonic() - started:.1f} s", flush=True)


def deploy_new_event_type(store: LocalCluster, deployments: Sequence[Deployment]) -> None:
    """Follows the manual. An old instance still runs when the first refunds arrive."""
    for each in deployments:
        each.start_instance("serve-next")
        each.stop_oldest_instance()
        wait_until(f"{each.name} has stored the new version", each.has_stored_next_version)
    for _ in range(REFUNDS):
        store.call(0, ("EAPPEND", f"account:{{{REFUNDED_ACCOUNT}}}", "Refunded", '{"amount": 1}'))
        time.sleep(0.02)  # many pages give an old instance many chances
    for each in deployments:
        each.start_instance("serve-next")
        each.stop_oldest_instance()


def run(store: LocalCluster, postgres: PostgresPair, deployments: Sequence[Deployment]) -> None:
    def totals() -> dict[str, int]:
        return {each.name: each.deposits for each in deployments} | {REFUNDED_ACCOUNT: REFUNDS}

    with Load(deployments) as load:
        load.await_progress("no fault")
        postgres.switch_over()
        load.await_progress("first switchover")
        deploy_new_event_type(store, deployments)
        load.await_progress("deployment")
    for each in deployments:
        each.await_totals(totals)  # before a reset can hide a fault
        each.double_balances()

    with Load(deployments) as load:
        for each in deployments:
            each.reset()
        load.await_progress("reset")
        postgres.switch_over()
        load.await_progress("second switchover")
    for each in deployments:
        each.await_totals(totals)


def main() -> None:
    launcher, programs, *directories = map(Path, sys.argv[1:])
    port = free_ports()
    ports = itertools.count(port + FIRST_SERVICE_PORT)
    with ExitStack() as cleanup:
        store = cleanup.enter_context(LocalCluster(launcher, port, java_opts="-XX:TieredStopAtLevel=1"))
        store.start([0], 1)
        postgres = cleanup.enter_context(PostgresPair(programs, port + FIRST_DATABASE_PORT))
        postgres.start()
        deployments = [Deployment(each, f"redis://{HOST}:{port}", postgres, ports, cleanup) for each in directories]
        for each in 2 * deployments:
            each.start_instance("serve")
        run(store, postgres, deployments)


if __name__ == "__main__":
    main()
