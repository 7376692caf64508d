"""Linux control groups (version 1 or 2) for the servers that a benchmark starts. Creating a group needs root."""

import os
import signal
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

MOUNT = Path("/sys/fs/cgroup")
VERSION_2 = (MOUNT / "cgroup.controllers").exists()


def parent_group(controller: str) -> Path:
    """Returns the group of this process, or in version 2 its nearest ancestor whose children have the controller."""
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        own = Path(path.lstrip("/"))
        if controller in controllers.split(","):
            return MOUNT / controller / own
        if VERSION_2 and not controllers:
            for group in (own, *own.parents):
                if controller in (MOUNT / group / "cgroup.subtree_control").read_text().split():
                    return MOUNT / group
    raise RuntimeError(f"the control group controller {controller} is not available")


def disk_of(path: Path) -> Path:
    """Returns the sysfs directory of the whole disk that holds a path."""
    number = path.stat().st_dev
    device = Path(f"/sys/dev/block/{os.major(number)}:{os.minor(number)}").resolve()
    if not device.exists():
        raise RuntimeError(f"{path} must be on a block device, with a file system such as ext4 or XFS")
    return device.parent if (device / "partition").exists() else device


class ControlGroup:
    """A new group for the processes of one server."""

    def __init__(self, controller: str, cleanup: ExitStack) -> None:
        self.path = Path(tempfile.mkdtemp(prefix="sierradb-bench.", dir=parent_group(controller)))
        cleanup.callback(self.remove)

    def remove(self) -> None:
        while self.processes():
            self.send(signal.SIGKILL)
            time.sleep(0.1)
        self.path.rmdir()

    def add(self, pid: int) -> None:
        (self.path / "cgroup.procs").write_text(str(pid))

    def processes(self) -> list[int]:
        return [int(pid) for pid in (self.path / "cgroup.procs").read_text().split()]

    def send(self, number: signal.Signals) -> None:
        for pid in self.processes():
            with suppress(ProcessLookupError):
                os.kill(pid, number)

    def cpu_seconds(self) -> float:
        ticks = 0
        for pid in self.processes():
            with suppress(FileNotFoundError, ProcessLookupError):
                ticks += sum(map(int, Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:13]))
        return ticks / os.sysconf("SC_CLK_TCK")

    def disk_bytes(self) -> tuple[int, int]:
        """Returns the bytes that the processes and their finished children have read and written."""
        read = written = 0
        for pid in self.processes():
            with suppress(FileNotFoundError, ProcessLookupError):
                counters = dict(line.split(": ") for line in Path(f"/proc/{pid}/io").read_text().splitlines())
                read += int(counters["read_bytes"])
                written += int(counters["write_bytes"])
        return read, written


class MemoryGroup(ControlGroup):
    """Limits memory, including the page cache, and forbids swapping. 0 means no limit."""

    def __init__(self, megabytes: int, cleanup: ExitStack) -> None:
        super().__init__("memory", cleanup)
        if megabytes:
            (self.path / ("memory.max" if VERSION_2 else "memory.limit_in_bytes")).write_text(str(megabytes << 20))
        swap = self.path / ("memory.swap.max" if VERSION_2 else "memory.swappiness")
        if swap.exists():
            swap.write_text("0")

    def drop_page_cache(self) -> None:
        """Evicts the pages that the group has read, even if they are mapped."""
        with suppress(BlockingIOError):  # the kernel has freed less than this amount
            (self.path / ("memory.reclaim" if VERSION_2 else "memory.force_empty")).write_text("1T")


class DiskGroup(ControlGroup):
    """Can make the disk reads of its own processes hang."""

    def __init__(self, cleanup: ExitStack) -> None:
        super().__init__("io" if VERSION_2 else "blkio", cleanup)

    @contextmanager
    def reads_hanging(self, directory: Path) -> Iterator[None]:
        disk = (disk_of(directory) / "dev").read_text().strip()
        limit = self.path / ("io.max" if VERSION_2 else "blkio.throttle.read_bps_device")
        limit.write_text(f"{disk} rbps=100" if VERSION_2 else f"{disk} 100")  # 40 seconds for a page
        try:
            yield
        finally:
            limit.write_text(f"{disk} rbps=max" if VERSION_2 else f"{disk} 0")
