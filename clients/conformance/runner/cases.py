"""Loads the cases, and assigns languages and databases to their roles."""

import itertools
from collections.abc import Iterator
from dataclasses import dataclass
from enum import Enum
from pathlib import Path
from typing import Any

import yaml

Steps = list[dict[str, Any]]

LANGUAGES = {"all": ["python", "typescript", "go", "java"], "untyped": ["python", "typescript", "go"]}
DATABASES = {"all": ["sqlite", "postgres"]}

_CASE_KEYS = {"name", "roles", "also", "distinct", "stage", "steps", "after_backup", "after_restore"}


class Stage(Enum):
    """The runs of a stage overlap only with each other."""

    FIRST = "first"
    MAIN = "main"
    RESTRICTED = "restricted"
    COMPACTING = "compacting"
    SEVERAL_STORES = "several-stores"


@dataclass(frozen=True)
class Run:
    """A case with one language or database in each role."""

    name: str
    roles: dict[str, str]
    steps: Steps
    stage: Stage
    after_backup: Steps
    after_restore: Steps


def load_runs(directory: Path) -> Iterator[Run]:
    for path in sorted(directory.glob("*.yaml")):
        for case in yaml.safe_load(path.read_text(encoding="utf-8")):
            if unknown := case.keys() - _CASE_KEYS:
                raise ValueError(f"{path.name}: {case['name']}: unknown keys {unknown}")
            for roles in _assignments(case):
                assignment = " ".join(f"{role}={value}" for role, value in roles.items())
                yield Run(
                    f"{path.stem}: {case['name']} [{assignment}]",
                    roles,
                    case["steps"],
                    Stage(case.get("stage", "main")),
                    case.get("after_backup", []),
                    case.get("after_restore", []),
                )


def _assignments(case: dict[str, Any]) -> Iterator[dict[str, str]]:
    for roles in filter(None, (case["roles"], case.get("also"))):
        candidates = [_candidates(role, given) for role, given in roles.items()]
        for values in itertools.product(*candidates):
            if not case.get("distinct") or len(set(values)) == len(values):
                yield dict(zip(roles, values, strict=True))


def _candidates(role: str, given: str | list[str]) -> list[str]:
    if isinstance(given, list):
        return given
    return (DATABASES if role == "database" else LANGUAGES)[given]
