"""A cluster on loopback for bench/scale-out."""

import os
import re
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterable, Sequence
from contextlib import closing, suppress
from pathlib import Path
from urllib.request import urlopen

from feed import Connection
from stores import HOST, extract, run

MAX_NODES = 20
PORTS_PER_CLUSTER = 200  # for clients, other nodes, metrics and failure detection


def wait_until(what: str, condition: Callable[[], object], seconds: float = 180) -> None:
    """Polls a condition, which counts as false while a node is unreachable or returns an error."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        with suppress(OSError, RuntimeError):
            if condition():
                return
        time.sleep(0.5)
    raise TimeoutError(f"not within {seconds} s: {what}")


class LocalCluster:
    """Nodes with 256 MB of heap each. Leaving the context kills the nodes and deletes their data."""

    def __init__(self, launcher: Path, port: int, parent: Path | None = None, /, **settings: object) -> None:
        """Each setting names an environment variable, such as partition_count for SIERRA_PARTITION_COUNT."""
        self.launcher = launcher
        self.port = port
        self.temporary = tempfile.TemporaryDirectory(prefix="sierra-scale-out-", dir=parent)
        self.directory = Path(self.temporary.name)
        self.environment = os.environ | {"SIERRA_HEAP": "256m"}
        self.environment |= {f"SIERRA_{name.upper()}": str(value) for name, value in settings.items()}
        self.nodes: dict[int, subprocess.Popen[bytes]] = {}

    def __enter__(self) -> LocalCluster:
        return self

    def __exit__(self, *_: object) -> None:
        for index in list(self.nodes):
            self.kill(index)
        self.temporary.cleanup()

    def start(self, indexes: Iterable[int], count: int) -> None:
        """Starts nodes of a cluster of `count` nodes at once, and returns when all nodes listen."""
        self.launch(indexes, count)
        wait_until("all nodes listen", lambda: all(self.answers_ping(index) for index in self.nodes))

    def launch(self, indexes: Iterable[int], count: int) -> None:
        peers = [f"{HOST}:{self.port + MAX_NODES + index}" for index in range(count)]
        for index in indexes:
            flags = f"--dir node{index} --client-address {HOST}:{self.port + index}"
            flags += f" --admin-address {self.admin_address(index)}"
            if count > 1:
                flags += f" --node-index {index} --node-count {count}"
                flags += f" --cluster-address {peers[index]} --peers {','.join(peers)}"
            with (self.directory / f"node{index}.log").open("a") as log:
                self.nodes[index] = subprocess.Popen(
                    [self.launcher, *flags.split()], cwd=self.directory, env=self.environment, stdout=log, stderr=log
                )

    def admin_address(self, index: int) -> str:
        return f"{HOST}:{self.port + 2 * MAX_NODES + index}"

    def answers_ping(self, index: int) -> bool:
        with socket.create_connection((HOST, self.port + index)) as connection:
            connection.sendall(b"PING\r\n")
            return connection.recv(7) == b"+PONG\r\n"

    def kill(self, index: int) -> None:
        self.nodes[index].kill()
        self.nodes.pop(index).wait()

    def call(self, index: int, *commands: Sequence[object]) -> str:
        """Returns the raw replies. Raises RuntimeError if any reply is an error."""
        connection = Connection(self.port + index)
        with closing(connection.socket):
            connection.send(*commands)
            return checked(connection)

    def info(self, index: int) -> dict[str, str]:
        return dict(re.findall(r"^(\w+):(.*?)\r?$", self.call(index, ["INFO", "cluster"]), re.MULTILINE))

    def leaders(self) -> list[int]:
        """Returns the leader of each partition."""
        partitions = (value for name, value in self.info(0).items() if name.startswith("cluster_partition_"))
        return [int(extract(r"leader=(\d+)", partition)) for partition in partitions] or [0]

    def settle(self) -> None:
        """Waits until all replicas are in place, and the leaders are balanced."""
        if len(self.nodes) == 1:
            return
        goal = {"cluster_state": "ok", "cluster_size": str(len(self.nodes)), "cluster_partitions_to_move": "0"}

        def is_settled() -> bool:
            if not all(goal.items() <= self.info(index).items() for index in self.nodes):
                return False
            leaders = [int(self.info(index)["cluster_leaders_here"]) for index in self.nodes]
            return max(leaders) - min(leaders) <= 1

        wait_until("the cluster settles", is_settled)

    def cpu_seconds(self) -> float:
        """Returns the CPU time of all threads but the JIT compilers, whose work is temporary."""
        ticks = 0
        for node in self.nodes.values():
            ticks += cpu_ticks(Path(f"/proc/{node.pid}"))
            for thread in Path(f"/proc/{node.pid}/task").iterdir():
                with suppress(OSError):
                    if "Compiler" in (thread / "comm").read_text():
                        ticks -= cpu_ticks(thread)
        return ticks / os.sysconf("SC_CLK_TCK")

    def syncs(self) -> float:
        total = 0.0
        for index in self.nodes:
            with urlopen(f"http://{self.admin_address(index)}/metrics") as metrics:
                total += float(extract(r"\nsierradb_sync_duration_seconds_count (\S+)", metrics.read().decode()))
        return total

    def frames(self) -> int:
        """Returns the number of TCP segments with data that the nodes have sent to each other."""
        first = self.port + MAX_NODES
        ports = " or ".join(f"( {end} >= {first} and {end} < {first + MAX_NODES} )" for end in ("sport", "dport"))
        return sum(map(int, re.findall(r"data_segs_out:(\d+)", run("ss", "-tinOH", ports))))


def cpu_ticks(task: Path) -> int:
    """Returns the user and system time of a thread, or of a process including its finished threads."""
    fields = (task / "stat").read_text().rpartition(")")[2].split()
    return int(fields[11]) + int(fields[12])


def checked(connection: Connection) -> str:
    """Receives the raw replies. Raises RuntimeError if any reply is an error."""
    replies = connection.receive().decode(errors="replace")
    if error := re.search(r"\r\n-[A-Z]+ .*", replies):
        raise RuntimeError(error[0].strip())
    return replies
