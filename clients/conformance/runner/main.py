"""Runs the cases on an empty server. The script `clients/conformance/run` builds the drivers and calls this program."""

import argparse
import os
import re
import shlex
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, ExitStack, closing, contextmanager, nullcontext
from itertools import compress, repeat
from pathlib import Path

from cases import Run, Stage, Steps, load_runs
from database import Database, Postgres, in_sqlite
from drivers import Driver
from launcher import Launcher
from network import Network
from steps import Execution, Site, StepFailure
from store import Store

_CASES = Path(__file__).parent.parent / "cases"
_CONCURRENT_RUNS = 12  # most steps wait for a sync or a poll
_LOG_LINES = 20
_SHORT_DELAY = {"SIERRA_ERASE_DELAY_MS": "100"}


class Suite:
    def __init__(self, commands: dict[str, str], postgres: Postgres, launcher: str, directory: Path) -> None:
        self._commands = commands
        self._postgres = postgres
        self._launcher = Launcher(launcher, directory)
        self._directory = directory

    def run(self, runs: list[Run], url: str) -> int:
        """Returns the number of failures."""
        # The ids have one length, so that none is a prefix of another.
        by_id = {f"run{number:04}": run for number, run in enumerate(runs)}
        restoring = {run_id: run for run_id, run in by_id.items() if run.after_restore}
        others = {run_id: run for run_id, run in by_id.items() if run_id not in restoring}
        stages = {run.stage for run in runs}
        with ExitStack() as stack:
            site = stack.enter_context(self._connect(url, "original"))
            failures = self._run_stage(Stage.FIRST, others, site)
            failures += self._run_stage(Stage.MAIN, others, site)
            with site.store.restricting_drivers():
                failures += self._run_stage(Stage.RESTRICTED, others, site)
            urls = {"original": url}
            if restoring or Stage.SEVERAL_STORES in stages:
                restore_failures, urls["restored"] = self._run_with_restore(restoring, site, url, stack)
                failures += restore_failures
            if stages & {Stage.COMPACTING, Stage.SEVERAL_STORES}:
                urls["foreign"] = stack.enter_context(self._launcher.serving("compacting", _SHORT_DELAY))
            if Stage.SEVERAL_STORES in stages:
                with closing(Network(urls)) as network:
                    failures += self._run_stage(Stage.SEVERAL_STORES, others, site._replace(network=network))
            if Stage.COMPACTING in stages:
                with self._connect(urls["foreign"], "compacting") as compacting:
                    failures += self._run_stage(Stage.COMPACTING, others, compacting)
        return failures

    def _run_stage(self, stage: Stage, runs: dict[str, Run], site: Site) -> int:
        """Returns the number of failures."""
        selected = {run_id: run for run_id, run in runs.items() if run.stage is stage}
        with ThreadPoolExecutor(_CONCURRENT_RUNS) as executor:
            return sum(not passed for passed in executor.map(self._passes, selected, selected.values(), repeat(site)))

    def _passes(self, run_id: str, run: Run, site: Site) -> bool:
        with self._database(run_id, run.roles.get("database")) as database:
            return passes(Execution(run, run_id, database), run.steps, site)

    def _run_with_restore(self, runs: dict[str, Run], original: Site, url: str, servers: ExitStack) -> tuple[int, str]:
        """Returns the number of failures, and the URL of the restored store. All runs share one backup and restore."""
        with ExitStack() as stack:
            passing = [
                Execution(run, run_id, stack.enter_context(self._database(run_id, run.roles.get("database"))))
                for run_id, run in runs.items()
            ]
            passing = run_phase(passing, lambda run: run.steps, original)
            self._launcher.back_up(url)
            passing = run_phase(passing, lambda run: run.after_backup, original)
            self._launcher.restore("restored")
            restored_url = servers.enter_context(self._launcher.serving("restored", {}))
            if passing:
                with self._connect(restored_url, "restored") as restored:
                    passing = run_phase(passing, lambda run: run.after_restore, restored)
        return len(runs) - len(passing), restored_url

    @contextmanager
    def _connect(self, url: str, name: str) -> Iterator[Site]:
        with ExitStack() as stack:
            drivers = {}
            for language, command in self._commands.items():
                driver = Driver([*shlex.split(command), url], self._directory / f"{name}-{language}.driver.log")
                drivers[language] = stack.enter_context(closing(driver))
            yield Site(Store(url), drivers)

    def _database(self, run_id: str, kind: str | None) -> AbstractContextManager[Database | None]:
        if kind == "postgres":
            return self._postgres.lend(run_id)
        return in_sqlite(self._directory, run_id) if kind else nullcontext()


def passes(execution: Execution, steps: Steps, site: Site) -> bool:
    try:
        execution.run_steps(steps, site)
        return True
    except StepFailure as failure:
        print(f"FAILED: {execution.run.name}\n  {failure}\n", end="", flush=True)
        return False


def run_phase(executions: list[Execution], steps_of: Callable[[Run], Steps], site: Site) -> list[Execution]:
    """Returns the executions that have passed."""
    with ThreadPoolExecutor(_CONCURRENT_RUNS) as executor:
        return list(compress(executions, executor.map(lambda each: passes(each, steps_of(each.run), site), executions)))


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--store", required=True, help="the URL of an empty server")
    parser.add_argument("--server", required=True, help="the launcher of the server and its tools")
    parser.add_argument("--directory", required=True, type=Path, help="for logs, SQLite files and further stores")
    parser.add_argument("--driver", nargs=2, action="append", required=True, metavar=("LANGUAGE", "COMMAND"))
    parser.add_argument("--match", default="", help="a regular expression for the names of the runs")
    return parser.parse_args()


def select_runs(pattern: str, available: set[str]) -> list[Run]:
    runs = [run for run in load_runs(_CASES) if re.search(pattern, run.name)]
    for missing in sorted({value for run in runs for value in run.roles.values()} - available):
        print(f"SKIPPED: the conformance cases with {missing}")
    return [run for run in runs if available.issuperset(run.roles.values())]


def print_logs(directory: Path) -> None:
    for log in sorted(directory.glob("*.driver.log")):
        if lines := log.read_text(errors="replace").splitlines()[-_LOG_LINES:]:
            print(f"The end of {log.name}:", *lines, sep="\n  ")


def main() -> int:
    arguments = parse_arguments()
    commands = dict(arguments.driver)
    postgres_url = os.environ.get("POSTGRES_URL", "")
    runs = select_runs(arguments.match, {*commands, "sqlite", *(["postgres"] if postgres_url else [])})
    start = time.monotonic()
    with closing(Postgres(postgres_url)) as postgres:
        failures = Suite(commands, postgres, arguments.server, arguments.directory).run(runs, arguments.store)
    if failures:
        print_logs(arguments.directory)
    print(f"conformance: {len(runs) - failures} of {len(runs)} runs passed in {time.monotonic() - start:.0f} seconds")
    return 1 if failures or not runs else 0


if __name__ == "__main__":
    sys.exit(main())
