"""Executes the steps of one run."""

import itertools
import re
import time
from collections.abc import Mapping
from typing import Any, NamedTuple

from cases import Run, Steps
from database import Database
from drivers import TIMEOUT_SECONDS, Driver
from expectations import difference
from network import Network
from store import Store

_POLL_SECONDS = 0.02
_ISO_TIME = re.compile(r"\d{4}-\d\d-\d\dT[\d:.]+Z")


class StepFailure(Exception):
    """A step has not had the expected result."""


class Site(NamedTuple):
    """A server, and the drivers that are connected to it."""

    store: Store
    drivers: Mapping[str, Driver]
    network: Network | None = None


class Execution:
    def __init__(self, run: Run, run_id: str, database: Database | None) -> None:
        self.run = run
        self._run_id = run_id
        self._database = database
        self._step_numbers = itertools.count(1)
        self._variables = {role.upper(): value for role, value in run.roles.items()}
        self._variables |= {"RUN": run_id, "TAG": f"{{{run_id}}}"}

    def run_steps(self, steps: Steps, site: Site) -> None:
        for step in steps:
            number = next(self._step_numbers)
            try:
                self._run_step(self._substitute(step), site)
            except Exception as error:
                raise StepFailure(f"step {number}, {next(iter(step))}: {error}") from error

    def _run_step(self, step: dict[str, Any], site: Site) -> None:
        (action,) = step.keys() - {"expect", "await", "save"}
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while True:
            result = self._perform(action, step[action], site)
            problem = difference(step.get("await") or step.get("expect", {}), result)
            if problem is None:
                break
            if "await" not in step or time.monotonic() > deadline:
                raise StepFailure(problem)
            time.sleep(_POLL_SECONDS)
        for variable, path in step.get("save", {}).items():
            self._variables[variable] = _select(result, path)

    def _perform(self, action: str, arguments: Any, site: Site) -> dict[str, Any]:
        role, operation = action.split(".")
        result: dict[str, Any]
        if role == "store":
            result = getattr(site.store, operation)(arguments)
        elif role == "network":
            result = getattr(site.network, operation)(arguments)
        elif role == "database":
            result = getattr(self._database, operation)(arguments)
        else:
            request = _with_events(arguments)
            if "append" in request:
                request["append"] = [_with_events(append) for append in request["append"]]
            if self._database:
                request["database"] = self._database.url
            result = site.drivers[self.run.roles[role]].call(operation, request)
        if "events" in result:
            # A consumer without prefixes also receives the events of other runs.
            result["events"] = [event for event in result["events"] if self._run_id in event["stream"]]
            result["values"] = [_value_of(event) for event in result["events"]]
        if named := _ISO_TIME.search(result.get("message") or ""):
            result["time"] = named[0]
        return result

    def _substitute(self, value: Any) -> Any:
        if isinstance(value, str):
            return re.sub(r"\b[A-Z]+\b", lambda word: self._variables.get(word[0], word[0]), value)
        if isinstance(value, list):
            return [self._substitute(item) for item in value]
        if isinstance(value, dict):
            return {self._substitute(key): self._substitute(item) for key, item in value.items()}
        return value


def _with_events(arguments: dict[str, Any]) -> dict[str, Any]:
    """Expands `values`, the short form of events with the name Added."""
    request = dict(arguments)
    if "values" in request:
        request["events"] = [{"name": "Added", "data": {"value": value}} for value in request.pop("values")]
    return request


def _value_of(event: dict[str, Any]) -> Any:
    data = event.get("data")
    return data["value"] if isinstance(data, dict) and "value" in data else event["name"]


def _select(result: Any, path: str) -> str:
    for key in path.split("."):
        result = result[int(key) if key.isdigit() else key]
    return str(result)
