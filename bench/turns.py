"""Measures stores in alternating turns, and prints tables."""

import argparse
import os
import statistics
import sys
import time
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Protocol


class Contender(Protocol):
    name: str
    background_delay_seconds: int


MAX_WARM_UP_SECONDS = 120

# A store is warm once the JIT compilers use less than this share of a core during a turn.
MAX_COMPILER_LOAD = 0.08


# Measures a store once, and returns the figure of each row.
type Workload[S: Contender] = Callable[[S], Mapping[str, float]]


def wait_until_idle() -> None:
    """Waits up to a minute for background work to end, so that it does not slow the next store."""

    def busy_ticks() -> int:
        user, nice, system = Path("/proc/stat").read_text().split()[1:4]
        return int(user) + int(nice) + int(system)

    for _ in range(60):
        before = busy_ticks()
        time.sleep(1)
        if busy_ticks() - before < os.sysconf("SC_CLK_TCK") / 4:
            return
    print("warning: the machine is busy, so the figures are unreliable", file=sys.stderr)


def settle(seconds: float, options: argparse.Namespace) -> None:
    if options.wait:
        time.sleep(seconds)
        wait_until_idle()


def compiler_seconds() -> float:
    """Returns the CPU time that the JIT compilers of all running JVMs have used."""
    nanos = 0
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):  # the process or a thread has ended
            for thread in (process / "task").iterdir():
                if b"CompilerThre" in (thread / "comm").read_bytes():
                    nanos += int((thread / "schedstat").read_text().split()[0])
    return nanos / 1e9


def warm_up[S: Contender](store: S, workloads: Sequence[Workload[S]], awaits_jit: bool) -> None:
    deadline = time.monotonic() + MAX_WARM_UP_SECONDS
    while (started := time.monotonic()) < deadline:
        before = compiler_seconds()
        for workload in workloads:
            workload(store)
        if not awaits_jit or 0 <= compiler_seconds() - before < MAX_COMPILER_LOAD * (time.monotonic() - started):
            return
    print(f"warning: the figures of {store.name} include some JIT warm-up", file=sys.stderr)


def compare[S: Contender](
    title: str,
    stores: Sequence[S],
    workloads: Sequence[Workload[S]],
    options: argparse.Namespace,
    awaits_jit: bool = True,
) -> None:
    """Measures the stores in alternating rounds, after a warm-up, and prints a table of medians."""
    for store in stores:
        warm_up(store, workloads, awaits_jit)
    settle(max((store.background_delay_seconds for store in stores), default=0), options)

    figures: dict[str, dict[S, list[float]]] = defaultdict(lambda: defaultdict(list))
    for number in range(1, options.rounds + 1):
        for store in stores:
            for workload in workloads:
                for row, figure in workload(store).items():
                    print(f"{title}, round {number}, {store.name}, {row}: {figure:,.0f}", file=sys.stderr)
                    figures[row][store].append(figure)
            settle(store.background_delay_seconds, options)

    print_table(title, [(store.name, {row: summarize(figures[row][store]) for row in figures}) for store in stores])


def print_table(title: str, columns: Sequence[tuple[str, Mapping[str, str]]]) -> None:
    if not columns:
        return
    print(f"\n| {title} | {' | '.join(name for name, _ in columns)} |")
    print("|---|" + "---:|" * len(columns))
    for row in columns[0][1]:
        print(f"| {row} | {' | '.join(cells[row] for _, cells in columns)} |")
    sys.stdout.flush()


def summarize(rates: list[float]) -> str:
    """Formats the median to three digits, and half the range as a percentage of the median."""
    median = statistics.median(rates)
    if median == 0:
        return "0"
    return f"{float(f'{median:.3g}'):,.0f} ±{(max(rates) - min(rates)) / 2 / median:.0%}"
