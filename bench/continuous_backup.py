"""Measures a continuous backup into a local directory. All processes share this machine, which must run Linux."""

import argparse
import os
import signal
import subprocess
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from datetime import datetime
from pathlib import Path

import restored_cluster
import standby
from local_cluster import LocalCluster, wait_until
from scale_out import absolute, append, report
from stores import HOST, ROOT, STREAMS, extract, run

LOAD_JAR = ROOT / "sierra-bench/target/unchecked/sierra-bench.jar"
INTERVAL_SECONDS = 5


def recovery_point(cluster: LocalCluster) -> float:
    """Returns the time that the server's metric rounds to seconds."""
    return datetime.fromisoformat((cluster.directory / "node0/last-backup").read_text().strip()).timestamp()


def await_backup(cluster: LocalCluster) -> None:
    now = time.time()
    wait_until("the backup catches up", lambda: recovery_point(cluster) > now)


@contextmanager
def following(cluster: LocalCluster, target: str, *flags: str) -> Iterator[subprocess.Popen[bytes]]:
    """Runs a backup that makes no base after the first."""
    arguments = f"backup --address {HOST}:{cluster.port} --follow --keep-days 14 --fold-bytes 1000GB".split()
    command = [str(cluster.launcher), *arguments, target, *flags]
    with subprocess.Popen(command, cwd=cluster.directory, env=cluster.environment, stdout=subprocess.DEVNULL) as backup:
        try:
            await_backup(cluster)
            yield backup
        finally:
            backup.kill()


def p99_micros(options: argparse.Namespace, action: Callable[[], object], period: float) -> float:
    """Appends at a fixed rate, and repeats an action meanwhile."""
    java = [f"{os.environ['JAVA_HOME']}/bin/java", f"@{ROOT}/bin/jvm.options", "-XX:TieredStopAtLevel=1"]
    flags = f"--port {options.port} --rate {options.rate} --seconds {options.seconds} --streams {STREAMS}".split()
    with ThreadPoolExecutor() as pool:
        load = pool.submit(
            run, *java, "-cp", LOAD_JAR, "io.sierra.bench.load.LoadMain", "latency", *flags
        )
        while True:
            try:
                return float(extract(r"reply \d+ (\d+)", load.result(period)))
            except TimeoutError:
                action()


def latency(options: argparse.Namespace, nodes: int) -> None:
    """The first round warms up. The backup is suspended during the other two measurements of a round."""
    figures: dict[str, list[float]] = defaultdict(list)
    ages: list[float] = []
    with (
        LocalCluster(options.launcher, options.port) as cluster,
        tempfile.TemporaryDirectory(dir=options.target_parent) as target,
    ):
        cluster.start(range(nodes), nodes)
        if nodes > 1:
            cluster.settle()
        with following(cluster, target) as backup:
            for number in range(1 + options.rounds):
                await_backup(cluster)
                ages.clear()
                p99 = p99_micros(options, lambda: ages.append(time.time() - recovery_point(cluster)), 0.1)
                if number == 0:
                    continue
                figures["oldest recovery point in s"].append(max(ages))
                figures["p99 in µs with the backup"].append(p99)
                await_backup(cluster)
                backup.send_signal(signal.SIGSTOP)
                cuts = p99_micros(options, lambda: cluster.call(0, ["ECUT"]), INTERVAL_SECONDS)
                figures["p99 in µs with cuts only"].append(cuts)
                figures["p99 in µs without a backup"].append(p99_micros(options, lambda: None, INTERVAL_SECONDS))
                backup.send_signal(signal.SIGCONT)
    for name, each in figures.items():
        report(f"{nodes} nodes, {name}", each)


def size_of(directory: Path) -> int:
    return sum(file.stat().st_size for file in directory.rglob("*") if file.is_file())


def write_deltas(cluster: LocalCluster, options: argparse.Namespace) -> None:
    """Suspends the backup during each batch of appends, so that a batch becomes about one delta."""
    size = options.events // options.deltas
    with following(cluster, "target", "--interval", "0.002") as backup:
        for first in range(0, size * options.deltas, size):
            backup.send_signal(signal.SIGSTOP)
            cluster.call(0, *(append(f"order-{number % STREAMS}") for number in range(first, first + size)))
            appended = time.time()
            backup.send_signal(signal.SIGCONT)
            while recovery_point(cluster) < appended and backup.poll() is None:
                time.sleep(0.002)
        await_backup(cluster)
        before = size_of(cluster.directory / "target")
        time.sleep(2)
        report("bytes uploaded while idle", [size_of(cluster.directory / "target") - before])


def restore_seconds(cluster: LocalCluster, target: str, events: int) -> float:
    with tempfile.TemporaryDirectory(dir=cluster.directory) as restored:
        started = time.monotonic()
        output = run("env", "SIERRA_HEAP=256m", cluster.launcher, "restore", cluster.directory / target, "-d", restored)
        extract(f": ({events:,}) events", output)
        return time.monotonic() - started


def restore(options: argparse.Namespace) -> None:
    """The base is empty, so all events are in deltas."""
    with LocalCluster(options.launcher, options.port) as cluster:
        cluster.start([0], 1)
        write_deltas(cluster, options)
        run(cluster.launcher, "backup", cluster.directory / "plain", "--dir", cluster.directory / "node0")
        cluster.kill(0)
        log = cluster.directory / "target/log"
        report("objects in the log", [len(list(log.iterdir()))])
        report("uploaded bytes per stored byte", [size_of(log) / size_of(cluster.directory / "plain")])
        events = options.events - options.events % options.deltas
        targets = ("plain", "target")
        rounds = [[restore_seconds(cluster, name, events) for name in targets] for _ in range(options.rounds)]
        report("seconds for a plain restore", [seconds[0] for seconds in rounds])
        report("seconds for a restore of the deltas", [seconds[1] for seconds in rounds])


SECTIONS: dict[str, Callable[[argparse.Namespace], None]] = {
    "one-node": lambda options: latency(options, 1),
    "three-nodes": lambda options: latency(options, 3),
    "restore": restore,
    "standby": standby.measure,
    "cluster": restored_cluster.measure,
}


def main() -> None:
    parser = argparse.ArgumentParser(prog="bench/backup", description=__doc__)
    parser.add_argument("--only", action="append", choices=SECTIONS, help="a section to run; default: all")
    parser.add_argument("--launcher", type=absolute, default=ROOT / "bin/sierradb")
    parser.add_argument("--port", type=int, default=24600, help="the first of 40 free ports")
    parser.add_argument("--target-parent", type=absolute, help="directory for the target of the latency sections")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--rate", type=int, default=10_000, help="appends per second")
    parser.add_argument("--seconds", type=int, default=25, help="length of each latency measurement")
    parser.add_argument("--events", type=int, default=10_000_000, help="events to restore")
    parser.add_argument("--deltas", type=int, default=10_000, help="deltas to restore")
    parser.add_argument("--standby-events", type=int, default=20_000_000, help="events of the larger standby")
    parser.add_argument("--s3-target", help="an empty s3://BUCKET/PREFIX for the standby section; default: a directory")
    options = parser.parse_args()
    if not LOAD_JAR.exists() and not set(options.only or SECTIONS) <= {"standby", "cluster"}:
        run(ROOT / "mvnw", "-q", "-f", ROOT / "pom.xml", "-Dquick", "-pl", "sierra-bench", "-am", "package")
    for name in options.only or SECTIONS:
        SECTIONS[name](options)


if __name__ == "__main__":
    main()
