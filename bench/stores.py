"""The stores that bench/run compares. Each store syncs every append before it replies."""

import os
import re
import socket
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path

from control_group import ControlGroup

ROOT = Path(__file__).resolve().parent.parent
STREAMS = 10_000
PAYLOAD = "0" * 128
EVENT_PAYLOAD = "0" * 135  # of the streams that fill() creates
HOST = "127.0.0.1"


def run(*command: object, stdin: str = "", user: str | None = None, timeout: float | None = 900) -> str:
    """Runs a command and returns its output. Raises RuntimeError if the command fails."""
    words = [str(word) for word in command]
    done = subprocess.run(
        words, input=stdin, user=user, capture_output=True, text=True, timeout=timeout, check=False
    )
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(words)} failed:\n{done.stdout}{done.stderr}")
    return done.stdout


def extract(pattern: str, text: str) -> str:
    """Returns the first group of the first match."""
    match = re.search(pattern, text)
    if not match:
        raise RuntimeError(f"expected {pattern} in: {text}")
    return match[1]


def retry(action: Callable[[], object]) -> None:
    """Repeats an action for up to a minute, until a starting server lets it succeed."""
    deadline = time.monotonic() + 60
    while True:
        try:
            action()
        except RuntimeError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.5)
        else:
            return


class Store:
    """Server processes on loopback, with their files in one directory. Rates are per second."""

    name = ""

    # How long after the last append the store may still start background work.
    background_delay_seconds = 0

    def __init__(self, directory: Path, port: int, cleanup: ExitStack, group: ControlGroup | None = None) -> None:
        self.directory = directory
        self.port = port
        self.cleanup = cleanup
        self.group = group
        directory.mkdir(parents=True, exist_ok=True)

    def launch(self, port: int, *command: object, user: str | None = None) -> None:
        """Starts a server that will listen on a port, which must be free."""
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            probe.bind((HOST, port))
        with (self.directory / f"{port}.log").open("w") as log:
            # The shell waits until it is in the control group.
            words = ["sh", "-c", 'read -r _; exec "$@"', "sh", *map(str, command)]
            server = subprocess.Popen(
                words, cwd=self.directory, stdin=subprocess.PIPE, stdout=log, stderr=log, user=user
            )
        self.cleanup.callback(server.wait)
        self.cleanup.callback(server.terminate)
        if self.group:
            self.group.add(server.pid)
        if server.stdin:
            server.stdin.close()

    def append(self, clients: int, in_flight: int, count: int) -> float:
        """Appends events to random streams, and returns the rate."""
        raise NotImplementedError


class AggregateStore(Store):
    """A store that can load a stream and append with an expected version."""

    # The arguments of aggregate-client.c.
    protocol = ""
    load_statement = ""
    append_statement = ""

    def fill(self, streams: int, events: int) -> None:
        """Appends to all streams in turn, so that the events of one stream are scattered."""
        raise NotImplementedError


class RespStore(AggregateStore):
    """A store that redis-benchmark can drive. The command has a placeholder for the stream."""

    protocol = "resp"
    append_command = ""

    def append(self, clients: int, in_flight: int, count: int) -> float:
        command = self.append_command.format("a-__rand_int__")
        return self.benchmark(command, clients, in_flight, count)

    def fill(self, streams: int, events: int) -> None:
        for version in range(events):
            command = self.append_statement.replace("$3", str(version - 1) if version else "EMPTY")
            command = command.replace("$4", str(version)) + "\r\n"
            one_each = "".join(command.replace("$1", f"order-{n}") for n in range(streams))
            run("redis-cli", "-p", self.port, "--pipe", stdin=one_each)

    def consume(self, consumers: int, batch: int, count: int) -> float:
        """Reads and acknowledges a new stream in a consumer group, and returns the rate."""
        options = f"--workers {consumers} --count {batch} --entries {count}".split()
        stream = f"c-{time.time_ns()}"
        java = Path(os.environ["JAVA_HOME"], "bin/java")
        jar = ROOT / "sierra-bench/target/unchecked/sierra-bench.jar"
        main = (java, f"@{ROOT}/bin/jvm.options", "-cp", jar, "io.sierra.bench.load.LoadMain")
        return float(run(*main, "workers", "--port", self.port, "--stream", stream, *options))

    def call(self, command: str) -> str:
        return run("redis-cli", "-e", "-p", self.port, *command.split())

    def benchmark(self, command: str, clients: int, in_flight: int, count: int) -> float:
        options = f"-p {self.port} -c {clients} -P {in_flight} -n {count} -r {STREAMS} --csv"
        output = run("redis-benchmark", *options.split(), *command.split())
        return float(extract(r'","([\d.]+)"', output))


class Sierra(RespStore):
    background_delay_seconds = 21  # index merges start up to 20 s after a segment is sealed
    append_command = "EAPPEND {} UserCreated PAYLOAD " + PAYLOAD
    load_statement = "ESCAN $1 $2 +"
    append_statement = "EAPPEND $1 ItemAdded EXPECTED_VERSION $3 PAYLOAD " + EVENT_PAYLOAD

    def __init__(
        self,
        directory: Path,
        port: int,
        cleanup: ExitStack,
        launcher: Path,
        nodes: int = 1,
        group: ControlGroup | None = None,
        environment: Sequence[str] = (),
    ) -> None:
        super().__init__(directory, port, cleanup.enter_context(ExitStack()), group)
        self.environment = environment
        self.name = "SierraDB " + extract(r"(\d+\.\d+\.\d+)", run(launcher, "--version"))
        self.launcher = launcher
        self.nodes = nodes
        self.data = directory / "node0"
        self.start()
        if not group:  # a store in a control group has a warm-up of its own
            retry(lambda: self.append(1, 1, 1_000))

    def start(self) -> None:
        peers = [f"{HOST}:{self.port + 5 + index}" for index in range(self.nodes)]
        for index in range(self.nodes):
            flags = f"--dir node{index} --client-address {HOST}:{self.port + index}"
            if self.nodes > 1:
                flags += f" --node-index {index} --node-count {self.nodes}"
                flags += f" --cluster-address {peers[index]} --peers {','.join(peers)}"
            self.launch(self.port + index, "env", *self.environment, self.launcher, *flags.split())
        retry(lambda: self.call("ESVER a-0"))

    @contextmanager
    def stopped(self) -> Iterator[None]:
        self.cleanup.close()
        yield
        self.start()


class Redis(RespStore):
    append_command = "XADD {} * name UserCreated payload " + PAYLOAD
    load_statement = "XRANGE $1 $2 +"
    # Redis refuses an id that is not above the last one, which has the effect of an expected version.
    append_statement = "XADD $1 $4-1 name ItemAdded payload " + EVENT_PAYLOAD

    def __init__(self, directory: Path, port: int, cleanup: ExitStack, group: ControlGroup | None = None) -> None:
        super().__init__(directory, port, cleanup, group)
        self.name = "Redis " + extract(r"v=(\S+)", run("redis-server", "--version"))
        # Rewriting the append-only file would only slow Redis down here.
        flags = "--appendonly yes --appendfsync always --auto-aof-rewrite-percentage 0".split()
        cores = os.cpu_count() or 1
        if cores >= 4:  # as redis.conf recommends
            flags += ["--io-threads", str(min(cores - 1, 8))]
        self.launch(port, "redis-server", "--bind", HOST, "--port", port, "--save", "", *flags)
        retry(lambda: self.call("PING"))


class PostgreSql(AggregateStore):
    SCHEMA = """
        CREATE TABLE appended (stream int, position bigserial, name text, payload bytea,
                               PRIMARY KEY (stream, position));
        CREATE TABLE events (position bigserial PRIMARY KEY, event_id uuid UNIQUE DEFAULT uuidv7(),
                             stream text COLLATE "C", version int, name text, payload bytea,
                             UNIQUE (stream, version));"""
    SETTINGS = "shared_buffers=512MB max_wal_size=4GB random_page_cost=1.1 plan_cache_mode=force_generic_plan"

    protocol = "postgres"
    load_statement = "SELECT version, name, payload FROM events WHERE stream = $1 AND version >= $2 ORDER BY version"
    append_statement = (
        f"INSERT INTO events (stream, version, name, payload) VALUES ($1, $4, 'ItemAdded', '{EVENT_PAYLOAD}')"
    )

    def __init__(
        self, directory: Path, port: int, cleanup: ExitStack, group: ControlGroup | None = None, settings: str = ""
    ) -> None:
        super().__init__(directory, port, cleanup, group)
        self.name = "PostgreSQL " + extract(r"(\d+\.\d+)", run("postgres", "--version"))
        self.address = f"postgresql://bench@{HOST}:{port}/postgres"
        user = "nobody" if os.geteuid() == 0 else None  # PostgreSQL does not run as root
        directory.chmod(0o777)
        is_new = not (directory / "data").exists()
        if is_new:
            run("initdb", "--username=bench", "--no-locale", directory / "data", user=user)
        flags = f"-D data -h {HOST} -p {port} -c unix_socket_directories="
        flags += "".join(f" -c {setting}" for setting in f"{self.SETTINGS} {settings}".split())
        self.launch(port, "postgres", *flags.split(), user=user)
        retry(lambda: self.execute(self.SCHEMA if is_new else ""))

    def append(self, clients: int, in_flight: int, count: int) -> float:
        script = f"INSERT INTO appended VALUES (:stream, DEFAULT, 'UserCreated', '{PAYLOAD}');\n"
        return self.benchmark(script, clients, in_flight, count)

    def fill(self, streams: int, events: int) -> None:
        self.execute(f"""
            INSERT INTO events (stream, version, name, payload)
            SELECT 'order-' || n % {streams}, n / {streams}, 'ItemAdded', '{EVENT_PAYLOAD}'
            FROM generate_series(0, {streams * events - 1}) n;
            VACUUM ANALYZE events;
            CHECKPOINT;""")

    def execute(self, sql: str) -> str:
        return run("psql", "--no-psqlrc", "--set=ON_ERROR_STOP=1", self.address, stdin=sql)

    def benchmark(self, statement: str, clients: int, in_flight: int, count: int) -> float:
        script = f"\\set stream random(1, {STREAMS})\n{statement}"
        if in_flight > 1:  # each sync ends a transaction
            transactions = "\\syncpipeline\n".join([script] * in_flight)
            script = f"\\startpipeline\n{transactions}\\endpipeline\n"
        options = f"-n -M prepared -f - -c {clients} -t {max(1, count // clients // in_flight)}"
        output = run("pgbench", *options.split(), self.address, stdin=script)
        return in_flight * float(extract(r"tps = ([\d.]+)", output))


class Nats(Store):
    def __init__(self, directory: Path, port: int, cleanup: ExitStack, nodes: int) -> None:
        super().__init__(directory, port, cleanup)
        self.name = "NATS " + extract(r"v([\d.]+)", run("nats-server", "--version"))
        peers = [f"{HOST}:{port + 5 + index}" for index in range(nodes)]
        routes = ", ".join(f'"nats://{peer}"' for peer in peers)
        for index in range(nodes):
            config = f"server_name: node{index}\nlisten: {HOST}:{port + index}\n"
            config += f"jetstream {{ store_dir: node{index}, sync_interval: always }}\n"
            if nodes > 1:
                config += f"cluster {{ name: bench, listen: {peers[index]}, routes: [{routes}] }}\n"
            (directory / f"{index}.conf").write_text(config)
            self.launch(port + index, "nats-server", "--config", f"{index}.conf")
        retry(lambda: self.publish(f"sync --create --replicas={nodes} --maxbytes=4GB --msgs=10"))

    def append(self, clients: int, in_flight: int, count: int) -> float:
        mode = "sync" if in_flight == 1 else f"async --batch={in_flight}"
        return self.publish(f"{mode} --clients={clients} --msgs={count}")

    def publish(self, options: str) -> float:
        command = f"nats -s nats://{HOST}:{self.port} --no-context bench js pub {options}"
        command += f" --size={len(PAYLOAD)} --no-progress --multisubject"
        output = run(*command.split(), f"--multisubjectmax={STREAMS}", "stream")
        return float(extract(r" stats: ([\d,]+) msgs", output).replace(",", ""))


class UmaDb(Store):
    def __init__(self, directory: Path, port: int, cleanup: ExitStack) -> None:
        super().__init__(directory, port, cleanup)
        self.name = "UmaDB " + extract(r"(\d+\.\d+\.\d+)", run("umadb", "--version"))
        self.launch(port, "umadb", "--listen", f"{HOST}:{port}")
        retry(lambda: run("python3", "-c", f"import umadb; umadb.Client('http://{HOST}:{port}').head()"))

    def append(self, clients: int, in_flight: int, count: int) -> float:
        return float(run("append-umadb", f"http://{HOST}:{self.port}", clients, in_flight, count))


class Tephra(Store):
    def __init__(self, directory: Path, port: int, cleanup: ExitStack) -> None:
        super().__init__(directory, port, cleanup)
        # The server has no option that prints its version.
        self.name = "Tephra " + extract(r"\ntephra=(\S+)", (ROOT / "bench/install-peers").read_text())
        server = ("tephra-server", "--bind", f"{HOST}:{port}")
        self.launch(port, *server, "--data-dir", "data", "--log", "error")
        retry(lambda: run(*server, "--healthcheck"))
