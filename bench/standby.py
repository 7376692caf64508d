"""The section of bench/backup that compares the promotion of a standby with a restore into an empty directory."""

import argparse
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import suppress

from local_cluster import LocalCluster, wait_until
from orders import evict, files_in
from scale_out import report
from stores import EVENT_PAYLOAD, HOST, extract, run

EVENTS_PER_ORDER = 20
ORDERS_PER_BATCH = 1_000
BATCH_EVENTS = EVENTS_PER_ORDER * ORDERS_PER_BATCH
BATCH = "".join(
    f"EAPPEND order-$1-{order:03} ItemAdded {EVENT_PAYLOAD}\r\n"
    for _ in range(EVENTS_PER_ORDER)
    for order in range(ORDERS_PER_BATCH)
)
SETTINGS = {"heap": "1g", "bucket_count": 2}
MEGABYTE = 1_000_000


class Region:
    """A server with a continuous backup, and a standby of that backup."""

    def __init__(self, source: LocalCluster, target: str) -> None:
        self.source = source
        self.target = target
        self.standby = source.directory / "standby"
        self.batches = 0

    def tool(self, *arguments: object) -> str:
        return run("env", f"SIERRA_HEAP={SETTINGS['heap']}", self.source.launcher, *arguments, timeout=None)

    def append(self, batches: int) -> None:
        for _ in range(batches):
            run("redis-cli", "-p", self.source.port, "--pipe", stdin=BATCH.replace("$1", f"{self.batches:05}"))
            self.batches += 1

    def back_up(self, fold_bytes: str = "1000GB") -> str:
        """Returns the recovery point. The takeover only makes the first backup continuous."""
        flags = f"--address {HOST}:{self.source.port} --take-over --skip-checksums --fold-bytes {fold_bytes}"
        output = self.tool("backup", self.target, *flags.split())
        return extract(r"recovery point (\S+):", output)

    def prepare(self) -> int:
        """Returns the size of the deltas."""
        output = self.tool("restore", self.target, "--dir", self.standby, "--prepare")
        return int(extract(r"apply ([\d,]+) bytes", output).replace(",", ""))

    def fold(self) -> None:
        self.back_up(fold_bytes="1")
        self.prepare()

    def add_deltas(self, megabytes: int) -> str:
        """Returns the recovery point."""
        self.append(1)
        self.back_up()
        self.append(round(megabytes * MEGABYTE / self.prepare()) - 1)
        return self.back_up()

    def grow(self, events: int) -> Iterator[None]:
        """Yields with a tenth of the events, and with about all, each time right after a fold."""
        small = events // 10 // BATCH_EVENTS
        self.append(small)
        self.fold()
        megabytes_per_batch = self.stored_megabytes() / small
        yield
        # Adds whole segments to each bucket, so that the open segments are as full as before.
        batches_per_round = 2 * 256 * 2**20 / MEGABYTE / megabytes_per_batch
        self.append(small + round(round(9 * small / batches_per_round) * batches_per_round) - self.batches)
        self.fold()
        yield

    def open_megabytes(self) -> float:
        buckets = self.standby.glob("buckets/*")
        return sum(max(bucket.glob("segments/*/data.evts")).stat().st_size for bucket in buckets) / MEGABYTE

    def stored_megabytes(self) -> float:
        return sum(file.stat().st_size for file in self.standby.rglob("data.evts")) / MEGABYTE


def await_success(action: Callable[[], object]) -> None:
    """Polls faster than wait_until, because the caller measures the time."""
    deadline = time.monotonic() + 600
    while time.monotonic() < deadline:
        with suppress(OSError, RuntimeError):
            if action():
                return
        time.sleep(0.02)
    raise TimeoutError("the restored server is not ready")


def recover(region: Region, flags: list[str], *, promotes: bool, awaits_catalog: bool) -> dict[str, float]:
    """Returns the seconds from the start of the restore to each milestone."""
    source = region.source
    with LocalCluster(source.launcher, source.port + 1, source.directory, **SETTINGS) as restored:
        directory = restored.directory / "node0"
        if promotes:  # the promotion replaces each file that it changes
            run("cp", "-al", region.standby, directory)
            (directory / "LOCK").unlink()
        evict(files_in(source.directory))
        started = time.monotonic()
        region.tool("restore", region.target, "--dir", directory, *flags)
        seconds = {"restored": time.monotonic() - started}
        restored.launch([0], 1)
        await_success(lambda: restored.call(0, ["EAPPEND", "first", "Appended"]))
        seconds["first append"] = time.monotonic() - started
        if awaits_catalog:
            restored.call(0, ["ERESTORE", "DEADLINES"])
            await_success(lambda: "Expired" in restored.call(0, ["ESCAN", "unpaid", "-", "+"]))
            seconds["oldest deadline"] = time.monotonic() - started
            await_success(lambda: restored.call(0, ["ECOUNT"]))
            seconds["catalog"] = time.monotonic() - started
        return seconds


def compare(region: Region, case: str, options: argparse.Namespace, *flags: str) -> None:
    """Alternates promotions and full restores, while the source server is stopped."""
    deltas = region.prepare() / MEGABYTE
    print(
        f"{case}: {region.batches * BATCH_EVENTS:,} events, base {region.stored_megabytes():,.0f} MB,",
        f"open segments {region.open_megabytes():,.0f} MB, deltas {deltas:,.0f} MB",
    )
    region.source.kill(0)
    figures: dict[str, list[float]] = defaultdict(list)
    for number in range(options.rounds):
        for kind in ("promotion", "full restore") if case == "plain" else ("promotion",):
            found = recover(region, list(flags), promotes=kind == "promotion", awaits_catalog=number == 0)
            for milestone, seconds in found.items():
                figures[f"  {kind}, seconds until {milestone}"].append(seconds)
    for name, each in figures.items():
        report(name, each)
    region.source.start([0], 1)


def expire_oldest(region: Region) -> None:
    """Trims a thirtieth of the orders to one event, as a day of a month's retention would delete them."""
    prefixes = [f"order-{batch:05}-" for batch in range(region.batches // 30)]
    region.source.call(0, *(["ERETAIN", prefix + "*", "EVENTS", 1] for prefix in prefixes))
    trims = len(prefixes) * ORDERS_PER_BATCH
    wait_until(
        "the policies apply",
        lambda: int(extract(r"waiting\r\n:(\d+)", region.source.call(0, ["EERASED"]))) >= trims,
    )


def measure(options: argparse.Namespace) -> None:
    settings = SETTINGS | {"deadlines_enabled": "false"}
    with LocalCluster(options.launcher, options.port, options.target_parent, **settings) as source:
        region = Region(source, options.s3_target or str(source.directory / "target"))
        source.start([0], 1)
        source.call(0, ["EAPPEND", "unpaid", "Placed"], ["ELATER", "+1s", "unpaid", "Expired"])
        point = ""
        for _ in region.grow(options.standby_events):
            point = region.add_deltas(50)
            compare(region, "plain", options)

        # The oldest and the newest segment have events of this stream.
        source.call(0, ["EAPPEND", "order-00000-000", "Returned"], ["EERASE", "order-00000-000", "-", "+"])
        region.back_up()
        compare(region, "erasure of an old stream", options)
        compare(region, "--to-time before that erasure", options, "--to-time", point)

        region.fold()
        expire_oldest(region)
        region.add_deltas(50)
        compare(region, "retention", options)

        region.fold()
        region.add_deltas(1_000)
        compare(region, "large deltas", options)
