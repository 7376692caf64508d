"""Runs the cases on an empty server. The script `clients/conformance/run` builds the drivers and calls this program."""

import argparse
import os
import re
import shlex
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, ExitStack, closing, nullcontext
from pathlib import Path

from cases import Run, load_runs
from database import Database, Postgres, in_sqlite
from drivers import Driver
from steps import Execution, StepFailure
from store import Store

_CASES = Path(__file__).parent.parent / "cases"
_CONCURRENT_RUNS = 12  # most steps wait for a sync or a poll
_LOG_LINES = 20


class Suite:
    def __init__(self, drivers: dict[str, Driver], store: Store, postgres: Postgres, directory: Path) -> None:
        self._drivers = drivers
        self._store = store
        self._postgres = postgres
        self._directory = directory

    def run(self, runs: list[Run]) -> int:
        """Returns the number of failures."""
        # The ids have one length, so that none is a prefix of another.
        by_id = {f"run{number:04}": run for number, run in enumerate(runs)}
        failures = 0
        for is_first in (True, False):
            stage = {run_id: run for run_id, run in by_id.items() if run.is_first == is_first}
            with ThreadPoolExecutor(_CONCURRENT_RUNS) as executor:
                failures += sum(not passed for passed in executor.map(self._passes, stage, stage.values()))
        return failures

    def _passes(self, run_id: str, run: Run) -> bool:
        try:
            with self._database(run_id, run.roles.get("database")) as database:
                Execution(run, run_id, self._drivers, self._store, database).run()
            return True
        except StepFailure as failure:
            print(f"FAILED: {run.name}\n  {failure}\n", end="", flush=True)
            return False

    def _database(self, run_id: str, kind: str | None) -> AbstractContextManager[Database | None]:
        if kind == "postgres":
            return self._postgres.lend(run_id)
        return in_sqlite(self._directory, run_id) if kind else nullcontext()


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--store", required=True, help="the URL of an empty server")
    parser.add_argument("--directory", required=True, type=Path, help="for logs and SQLite files")
    parser.add_argument("--driver", nargs=2, action="append", required=True, metavar=("LANGUAGE", "COMMAND"))
    parser.add_argument("--match", default="", help="a regular expression for the names of the runs")
    return parser.parse_args()


def select_runs(pattern: str, available: set[str]) -> list[Run]:
    runs = [run for run in load_runs(_CASES) if re.search(pattern, run.name)]
    for missing in sorted({value for run in runs for value in run.roles.values()} - available):
        print(f"SKIPPED: the conformance cases with {missing}")
    return [run for run in runs if available.issuperset(run.roles.values())]


def print_logs(drivers: dict[str, Driver]) -> None:
    for language, driver in drivers.items():
        if lines := driver.log.read_text(errors="replace").splitlines()[-_LOG_LINES:]:
            print(f"The end of the log of the {language} driver:", *lines, sep="\n  ")


def main() -> int:
    arguments = parse_arguments()
    commands = dict(arguments.driver)
    postgres_url = os.environ.get("POSTGRES_URL", "")
    runs = select_runs(arguments.match, {*commands, "sqlite", *(["postgres"] if postgres_url else [])})
    start = time.monotonic()
    with ExitStack() as stack:
        drivers = {}
        for language, command in commands.items():
            driver = Driver([*shlex.split(command), arguments.store], arguments.directory / f"{language}.log")
            drivers[language] = stack.enter_context(closing(driver))
        postgres = stack.enter_context(closing(Postgres(postgres_url)))
        failures = Suite(drivers, Store(arguments.store), postgres, arguments.directory).run(runs)
    if failures:
        print_logs(drivers)
    print(f"conformance: {len(runs) - failures} of {len(runs)} runs passed in {time.monotonic() - start:.0f} seconds")
    return 1 if failures or not runs else 0


if __name__ == "__main__":
    sys.exit(main())
