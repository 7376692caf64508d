"""Compares SierraDB with Redis, PostgreSQL, NATS, UmaDB and Tephra, and prints the tables of
docs/internals/benchmarks.md. Needs Linux. The first run installs the other stores with
bench/install-peers."""

import argparse
import os
import platform
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack
from pathlib import Path

import compressed_stores
import decisions
import group_outage
import large_stores
import rebuilds
import recovery
import transactions
import transfers
from aggregates import Aggregates, Build
from stores import ROOT, STREAMS, Nats, PostgreSql, Redis, RespStore, Sierra, Store, UmaDb, extract, run
from turns import Contender, Workload, compare, settle

EVENTS_PER_STREAM = 20
MIN_OPERATIONS = 1_600
CALIBRATION_RUNS = 2
ENROLLING_CLIENTS = 16


def counted[S: Contender](row: str, operations: Callable[[S, int], float], seconds: float) -> Workload[S]:
    """Adapts a load generator that takes a number of operations, so that it runs for about the given time."""
    counts: dict[S, int] = {}

    def workload(store: S) -> Mapping[str, float]:
        if store not in counts:
            counts[store] = MIN_OPERATIONS
            for _ in range(CALIBRATION_RUNS):
                counts[store] = max(MIN_OPERATIONS, int(operations(store, counts[store]) * seconds))
        rate = operations(store, counts[store])
        counts[store] = max(MIN_OPERATIONS, int(rate * seconds))  # the rate grows during the warm-up
        return {row: rate}

    return workload


def appends(seconds: float) -> list[Workload[Store]]:
    return [
        counted("1 client", lambda store, count: store.append(1, 1, count), seconds),
        counted("50 clients", lambda store, count: store.append(50, 1, count), seconds),
        counted("50 clients, 16 in flight each", lambda store, count: store.append(50, 16, count), seconds),
    ]


def measure_appends(work: Path, cleanup: ExitStack, options: argparse.Namespace) -> None:
    stores = [
        Sierra(work / "sierra", options.port, cleanup, options.launcher),
        Redis(work / "redis", options.port + 10, cleanup),
        PostgreSql(work / "postgres", options.port + 20, cleanup),
        Nats(work / "nats", options.port + 30, cleanup, nodes=1),
        UmaDb(work / "umadb", options.port + 40, cleanup),
    ]
    compare("Appends/s, one node", stores, appends(options.seconds), options)


def measure_loads(work: Path, cleanup: ExitStack, options: argparse.Namespace) -> None:
    stores = [
        Sierra(work / "sierra", options.port, cleanup, options.launcher),
        Redis(work / "redis", options.port + 10, cleanup),
        PostgreSql(work / "postgres", options.port + 20, cleanup),
    ]
    for store in stores:
        store.fill(STREAMS, EVENTS_PER_STREAM)
    settle(0, options)
    sierra, redis, postgres = (Aggregates(store, STREAMS, EVENTS_PER_STREAM, options.seconds) for store in stores)
    loads: list[Workload[Aggregates]] = [
        lambda streams: {"1 client": streams.load(1).rate},
        lambda streams: {"50 clients": streams.load(50).rate},
        lambda streams: {"1 Python client": streams.load_in_python()},
    ]
    compare("Streams loaded/s", [sierra.with_fields(), sierra, redis, postgres], loads, options)
    commands: list[Workload[Aggregates]] = [lambda streams: {"50 clients": streams.load_and_append(50).rate}]
    compare("Commands/s", [sierra.with_fields(), redis, postgres], commands, options)


def measure_consumers(work: Path, cleanup: ExitStack, options: argparse.Namespace) -> None:
    run(ROOT / "mvnw", "-f", ROOT / "pom.xml", "-Dquick", "-pl", "sierra-bench", "package")
    find_jdk = '. "$0" && find_jdk java && printf %s "$JAVA_HOME"'
    os.environ["JAVA_HOME"] = run("sh", "-c", find_jdk, ROOT / "bin/find-jdk.sh")
    stores = [
        Sierra(work / "sierra", options.port, cleanup, options.launcher),
        Redis(work / "redis", options.port + 10, cleanup),
    ]
    consumers: list[Workload[RespStore]] = [
        counted("50 consumers, 1 entry at a time", lambda store, count: store.consume(50, 1, count), options.seconds),
        counted("50 consumers, 100 at a time", lambda store, count: store.consume(50, 100, count), options.seconds),
    ]
    compare("Entries consumed/s", stores, consumers, options)


def measure_follow(work: Path, cleanup: ExitStack, options: argparse.Namespace) -> None:
    def delay(store: Store) -> Mapping[str, float]:
        client = ("env", f"PYTHONPATH={ROOT}/clients/python", "python3", "-B", ROOT / "bench/follow_in_python.py")
        median, p99 = run(*client, store.name.split()[0], store.port, options.seconds).split()
        return {"Median": float(median), "p99": float(p99)}

    sierra = Sierra(work / "sierra", options.port, cleanup, options.launcher)
    sierra.background_delay_seconds = 0  # too few appends to seal a segment
    stores = [sierra, Redis(work / "redis", options.port + 10, cleanup)]
    compare("Delay from an append to a waiting consumer, in µs", stores, [delay], options)


def measure_enrollment(work: Path, cleanup: ExitStack, options: argparse.Namespace) -> None:
    def enroll(store: Store) -> Mapping[str, float]:
        client = ("python3", ROOT / "bench/enroll_in_python.py", store.name.split()[0], store.port, options.seconds)
        return {f"{courses:,} courses": float(run(*client, ENROLLING_CLIENTS, courses)) for courses in (1_000, 10)}

    stores = [
        Sierra(work / "sierra", options.port, cleanup, options.launcher),
        PostgreSql(work / "postgres", options.port + 20, cleanup),
        UmaDb(work / "umadb", options.port + 40, cleanup),
    ]
    compare("Enrollments/s", stores, [enroll], options)


def measure_cluster(work: Path, cleanup: ExitStack, options: argparse.Namespace) -> None:
    stores = [
        Sierra(work / "sierra", options.port, cleanup, options.launcher, nodes=3),
        Nats(work / "nats", options.port + 30, cleanup, nodes=3),
    ]
    compare("Appends/s, three nodes", stores, appends(options.seconds), options)


def start_builds(work: Path, cleanup: ExitStack, options: argparse.Namespace, streams: int, events: int) -> list[Build]:
    """Starts this build and the baseline on copies of the same data."""
    sizes = (streams, events, options.seconds)
    this = Build(Sierra(work / "this", options.port, cleanup, options.launcher), *sizes)
    baseline = Build(Sierra(work / "baseline", options.port + 10, cleanup, options.baseline), *sizes)
    this.name, baseline.name = "This build", "Baseline"
    baseline.store.fill(streams, events)
    this.copy_from(baseline)
    return [this, baseline]


def measure_flood(work: Path, cleanup: ExitStack, options: argparse.Namespace) -> None:
    def alone(build: Build) -> Mapping[str, float]:
        one, many = build.append(1), build.append(50)
        return {"Appends/s, 1 client": one.rate, "p99 in µs": one.p99_micros, "Appends/s, 50 clients": many.rate}

    def beside_loads(build: Build) -> Mapping[str, float]:
        one, loads = build.append_beside_loads()
        return {
            "Appends/s, 1 client beside 50 that load": one.rate,
            "p99 in µs beside the loads": one.p99_micros,
            "Loads/s meanwhile": loads.rate,
        }

    builds = start_builds(work, cleanup, options, STREAMS, EVENTS_PER_STREAM)
    compare("Appends with an expected version", builds, [alone, beside_loads], options)


def measure_million(work: Path, cleanup: ExitStack, options: argparse.Namespace) -> None:
    builds = start_builds(work, cleanup, options, streams=1_000_000, events=4)
    settle(Sierra.background_delay_seconds, options)
    warm: list[Workload[Build]] = [
        lambda build: {"1 client": build.load(1).rate, "50 clients": build.load(50).rate}
    ]
    compare("Loads/s from a million streams", builds, warm, options)
    cold: list[Workload[Build]] = [lambda build: {"50 clients": build.load_cold(50).rate}]
    compare("Loads/s with a cold page cache", builds, cold, options, awaits_jit=False)


def measure_outage(work: Path, cleanup: ExitStack, options: argparse.Namespace) -> None:
    for nodes in (1, 3):
        for measure in (group_outage.measure_healthy, group_outage.measure_recovery):
            print(f"\nConsumer group, cluster of {nodes}", flush=True)
            with ExitStack() as stack:
                cluster = group_outage.start_cluster(stack, options.launcher, options.port, nodes, work)
                measure(cluster, group_outage.PAGE_EVENTS, options.rounds + 1)


def measure_kafka(work: Path, _: ExitStack, options: argparse.Namespace) -> None:
    settings = {"BENCH_DIR": work, "SIERRADB": options.launcher, "SIERRA_PORT": options.port, "ROUNDS": options.rounds}
    environment = [f"{name}={value}" for name, value in settings.items()]
    print("\nPublishing to Kafka")
    print(run("env", *environment, ROOT / "bench/kafka.sh", timeout=None), flush=True)


PEER_SECTIONS = {
    "appends": measure_appends,
    "loads": measure_loads,
    "consumers": measure_consumers,
    "enrollment": measure_enrollment,
    "cluster": measure_cluster,
}
BASELINE_SECTIONS = {"flood": measure_flood, "million": measure_million}
SECTIONS: dict[str, Callable[[Path, ExitStack, argparse.Namespace], None]] = {
    **PEER_SECTIONS,
    **BASELINE_SECTIONS,
    **large_stores.SECTIONS,
    **compressed_stores.SECTIONS,
    **rebuilds.SECTIONS,
    **transfers.SECTIONS,
    **recovery.SECTIONS,
    **decisions.SECTIONS,
    "tephra": transactions.measure_tephra,
    "builds": transactions.measure_builds,
    "follow": measure_follow,
    "outage": measure_outage,
    "kafka": measure_kafka,
}
PAGE_SECTIONS = ["sustained", "large-loads", "large-ids", "large-commands", *compressed_stores.SECTIONS, *PEER_SECTIONS]
PAGE_SECTIONS += [*rebuilds.SECTIONS, *transfers.SECTIONS, *recovery.SECTIONS, *decisions.SECTIONS, "outage", "kafka"]
PAGE_SECTIONS += ["tephra", "follow"]

# The group of bench/install-peers that a section needs in addition to "loads".
PEER_GROUPS = {"appends": "appends", "cluster": "appends", "tephra": "tephra", "builds": "tephra"}


def prepare(peers: Path, sections: Sequence[str]) -> None:
    """Installs the stores that the sections need, builds the load generator, and sets PATH."""
    for group in ["loads", *sorted({PEER_GROUPS[section] for section in sections if section in PEER_GROUPS})]:
        sources = [ROOT / "bench/install-peers"]
        if group == "tephra":
            sources += [*ROOT.glob("bench/load/Cargo.*"), *ROOT.glob("bench/load/src/*.rs")]
        installed = peers / f"installed-{group}"
        if not installed.exists() or installed.stat().st_mtime < max(source.stat().st_mtime for source in sources):
            subprocess.run([ROOT / "bench/install-peers", peers, group], stdout=sys.stderr, check=True)
    run("cc", "-O2", "-o", peers / "bin/aggregate-client", ROOT / "bench/aggregate-client.c")
    os.environ["PATH"] = f"{peers}/bin:{peers}/python/bin:{peers}/conda/bin:{os.environ['PATH']}"


def describe_machine(work: Path) -> str:
    cpu = extract(r"Model name:\s*(.*)", run("env", "LC_ALL=C", "lscpu"))
    disk = run("df", "--output=fstype", work).split()[-1]
    return f"{cpu}, {os.cpu_count()} cores, Linux {platform.release()}, {disk}"


def temporary_directory(parent: Path, cleanup: ExitStack) -> Path:
    directory = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="bench.", dir=parent.resolve())))
    directory.chmod(0o755)  # PostgreSQL may run as another user
    return directory


def absolute(path: str) -> Path:
    return Path(path).absolute()


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="bench/run", description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter
    )
    add = parser.add_argument
    add("--only", nargs="+", choices=SECTIONS, metavar="SECTION", help=f"any of {', '.join(SECTIONS)}")
    add("--large", dest="only", action="store_const", const=list(large_stores.SECTIONS), help="the sections below")
    add("--page", dest="only", action="store_const", const=PAGE_SECTIONS, help="the sections of the benchmark page")
    add("--launcher", type=absolute, default=ROOT / "bin/sierradb", help="the build to measure")
    add("--baseline", type=absolute, help="the launcher of an earlier build to compare with")
    add("--rounds", type=int, default=5, help="measurements of each figure")
    add("--seconds", type=float, default=3, help="length of one measurement")
    add("--dir", type=Path, default=ROOT / "target", help="a directory on the disk to measure")
    add("--peers", type=Path, default=ROOT / "target/peers", help="where to install the stores")
    add("--port", type=int, default=19100, help="first of 50 loopback ports")
    add("--no-wait", dest="wait", action="store_false", help="do not wait for background work")
    add("--events", type=int, default=2_000_000, help="events that the sections rebuild and tephra read")
    add("--history", type=int, default=5_000_000, help="events of the sections transfer and recovery")
    large_stores.add_options(parser)
    options = parser.parse_args()
    for name in ("rounds", "seconds", "events", "history", "memory", "orders", "open_orders", "appends", "warm_up"):
        if getattr(options, name) <= 0:
            parser.error(f"--{name.replace('_', '-')} must be positive")

    sections = options.only or list(PEER_SECTIONS | BASELINE_SECTIONS if options.baseline else PEER_SECTIONS)
    for section in (*BASELINE_SECTIONS, "builds"):
        if section in sections and not options.baseline:
            parser.error(f"the section {section} needs --baseline")

    prepare(options.peers.resolve(), sections)
    started = time.monotonic()
    options.dir.mkdir(parents=True, exist_ok=True)
    print(describe_machine(options.dir))
    with ExitStack() as whole_run:
        options.data = (options.data or temporary_directory(options.dir, whole_run)).resolve()
        for section in sections:
            print(f"section {section}, after {(time.monotonic() - started) / 60:.0f} minutes", file=sys.stderr)
            with ExitStack() as cleanup:
                SECTIONS[section](temporary_directory(options.dir, cleanup), cleanup, options)
    print(f"\n{(time.monotonic() - started) / 60:.0f} minutes")


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # stops the servers, too
    try:
        main()
    except (OSError, RuntimeError, subprocess.SubprocessError) as error:
        sys.exit(f"bench/run: {error}")
