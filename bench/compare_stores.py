"""Compares SierraDB with Redis, PostgreSQL, NATS and UmaDB, and prints the tables of
docs/internals/benchmarks.md. Needs Linux. The first run installs the other stores with
bench/install-peers."""

import argparse
import os
import platform
import statistics
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import TypeVar

from stores import ROOT, Nats, PostgreSql, Redis, RespStore, Sierra, Store, UmaDb, extract, run

S = TypeVar("S", bound=Store)

# Takes a store and a number of operations, and returns operations per second.
Workload = Callable[[S, int], float]

APPENDS: dict[str, Workload[Store]] = {
    "1 client": lambda store, count: store.append(1, 1, count),
    "50 clients": lambda store, count: store.append(50, 1, count),
    "50 clients, 16 in flight each": lambda store, count: store.append(50, 16, count),
}
LOADS: dict[str, Workload[Store]] = {
    "1 client": lambda store, count: store.load(1, count),
    "50 clients": lambda store, count: store.load(50, count),
}
CONSUMERS: dict[str, Workload[RespStore]] = {
    "50 consumers, 1 entry at a time": lambda store, count: store.consume(50, 1, count),
    "50 consumers, 100 at a time": lambda store, count: store.consume(50, 100, count),
}

MIN_OPERATIONS = 1_600
WARM_UP_RUNS = 3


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


def warm_up(workload: Callable[[int], float], seconds: float) -> int:
    """Returns the number of operations that take the given time once the store is warm."""
    count = MIN_OPERATIONS
    for _ in range(WARM_UP_RUNS):
        count = max(MIN_OPERATIONS, int(workload(count) * seconds))
    return count


def compare(
    title: str,
    stores: Sequence[S],
    workloads: Mapping[str, Workload[S]],
    options: argparse.Namespace,
    *,
    writes: bool = True,
) -> None:
    """Measures the stores in alternating rounds, and prints a table of medians."""
    counts: dict[tuple[str, S], int] = {}
    rates: dict[tuple[str, S], list[float]] = defaultdict(list)
    for _ in range(options.rounds):
        for store in stores:
            for row, workload in workloads.items():
                if (row, store) not in counts:
                    counts[row, store] = warm_up(partial(workload, store), options.seconds)
                rate = workload(store, counts[row, store])
                rates[row, store].append(rate)
                print(f"{title}, {store.name}, {row}: {rate:,.0f}", file=sys.stderr)
            if options.wait:
                time.sleep(store.background_delay_seconds if writes else 0)
                wait_until_idle()

    print(f"\n| {title} | {' | '.join(store.name for store in stores)} |")
    print("|---|" + "---:|" * len(stores))
    for row in workloads:
        print(f"| {row} | {' | '.join(summarize(rates[row, store]) for store in stores)} |")
    sys.stdout.flush()


def summarize(rates: list[float]) -> str:
    """Formats the median to three digits, and half the range as a percentage of the median."""
    median = statistics.median(rates)
    return f"{float(f'{median:.3g}'):,.0f} ±{(max(rates) - min(rates)) / 2 / median:.0%}"


def measure(work: Path, options: argparse.Namespace) -> None:
    port = options.port
    with ExitStack() as cleanup:
        sierra = Sierra(work / "sierra", port, cleanup, nodes=1)
        redis = Redis(work / "redis", port + 10, cleanup)
        postgres = PostgreSql(work / "postgres", port + 20, cleanup)
        nats = Nats(work / "nats", port + 30, cleanup, nodes=1)
        umadb = UmaDb(work / "umadb", port + 40, cleanup)
        compare("Appends/s, one node", [sierra, redis, postgres, nats, umadb], APPENDS, options)
        for store in sierra, redis, postgres:
            store.fill()
        compare("Streams loaded/s", [sierra, redis, postgres], LOADS, options, writes=False)
        compare("Entries consumed/s", [sierra, redis], CONSUMERS, options)
    with ExitStack() as cleanup:
        sierra = Sierra(work / "sierra-cluster", port, cleanup, nodes=3)
        nats = Nats(work / "nats-cluster", port + 30, cleanup, nodes=3)
        compare("Appends/s, three nodes", [sierra, nats], APPENDS, options)


def prepare(peers: Path) -> None:
    """Installs the other stores, builds the load generator, and sets PATH and JAVA_HOME."""
    if not (peers / "installed").exists():
        subprocess.run([ROOT / "bench/install-peers", peers], stdout=sys.stderr, check=True)
    os.environ["PATH"] = f"{peers}/bin:{peers}/conda/bin:{os.environ['PATH']}"
    run(ROOT / "mvnw", "-f", ROOT / "pom.xml", "-Dquick", "-pl", "sierra-bench", "package")
    find_jdk = '. "$0" && find_jdk java && printf %s "$JAVA_HOME"'
    os.environ["JAVA_HOME"] = run("sh", "-c", find_jdk, ROOT / "bin/find-jdk.sh")


def describe_machine(work: Path) -> str:
    cpu = extract(r"Model name:\s*(.*)", run("env", "LC_ALL=C", "lscpu"))
    disk = run("df", "--output=fstype", work).split()[-1]
    return f"{cpu}, {os.cpu_count()} cores, Linux {platform.release()}, {disk}"


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="bench/run", description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter
    )
    add = parser.add_argument
    add("--rounds", type=int, default=5, help="measurements of each figure")
    add("--seconds", type=float, default=3, help="length of one measurement")
    add("--dir", type=Path, default=ROOT / "target", help="a directory on the disk to measure")
    add("--peers", type=Path, default=ROOT / "target/peers", help="where to install the stores")
    add("--port", type=int, default=19100, help="first of 50 loopback ports")
    add("--no-wait", dest="wait", action="store_false", help="do not wait for background work")
    options = parser.parse_args()
    if options.rounds < 1 or options.seconds <= 0:
        parser.error("--rounds and --seconds must be positive")

    prepare(options.peers.resolve())
    started = time.monotonic()
    options.dir.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="bench.", dir=options.dir.resolve()) as name:
        work = Path(name)
        work.chmod(0o755)  # PostgreSQL may run as another user
        print(describe_machine(work))
        measure(work, options)
    print(f"\n{(time.monotonic() - started) / 60:.0f} minutes")


if __name__ == "__main__":
    try:
        main()
    except (OSError, RuntimeError, subprocess.SubprocessError) as error:
        sys.exit(f"bench/run: {error}")
