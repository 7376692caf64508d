"""The section of bench/run that measures decisions through the Python, TypeScript and Go clients."""

import argparse
import json
import shutil
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from dataclasses import dataclass
from pathlib import Path

from feed import Connection
from local_cluster import checked
from stores import HOST, ROOT, PostgreSql, Sierra, run
from turns import compare

STREAMS = 20_000
EVENTS_PER_STREAM = 20
PAYLOAD = json.dumps({"sku": "A-17", "quantity": 2, "note": "x" * 90})
PYTHON = ("env", f"PYTHONPATH={ROOT}/clients/python", "python3", "-B", ROOT / "clients/python/bench/decide.py")


@dataclass(eq=False)
class Program:
    """A command that decides for the seconds in its last argument, and prints the decisions per second."""

    name: str
    command: tuple[object, ...]
    background_delay_seconds: int = 0


def fill_sierra(port: int) -> None:
    connection = Connection(port)
    with closing(connection.socket):
        for first in range(0, STREAMS * EVENTS_PER_STREAM, 1_000):
            connection.send(*(["EAPPEND", f"cart-{(first + i) % STREAMS}", "Added", PAYLOAD] for i in range(1_000)))
            checked(connection)


def fill_postgres(postgres: PostgreSql) -> None:
    postgres.execute(f"""
        INSERT INTO events (stream, version, name, payload)
        SELECT 'cart-' || n % {STREAMS}, n / {STREAMS}, 'Added', '{PAYLOAD}'
        FROM generate_series(0, {STREAMS * EVENTS_PER_STREAM - 1}) n;
        VACUUM ANALYZE events;
        CHECKPOINT;""")


def build_typescript(directory: Path) -> Sequence[object]:
    shutil.copytree(ROOT / "clients/typescript", directory, ignore=shutil.ignore_patterns("node_modules", "dist"))
    run("npm", "--prefix", directory, "install", "--ignore-scripts", "--no-audit", "--no-fund")
    run("npm", "--prefix", directory, "run", "prepare")
    return ["node", directory / "bench/decide.mjs"]


def build_go(program: Path) -> Sequence[object]:
    run("go", "-C", ROOT / "clients/go", "build", "-buildvcs=false", "-o", program, "./bench")
    return [program]


def measure(work: Path, cleanup: ExitStack, options: argparse.Namespace) -> None:
    def rate(program: Program, processes: int) -> float:
        with ThreadPoolExecutor(processes) as threads:
            outputs = [threads.submit(run, *program.command, options.seconds) for _ in range(processes)]
        return sum(float(output.result()) for output in outputs)

    def alone(program: Program) -> Mapping[str, float]:
        return {"1 process": rate(program, 1)}

    def together(program: Program) -> Mapping[str, float]:
        return {"8 processes": rate(program, 8)}

    def client_and_plain(command: Sequence[object]) -> list[Program]:
        url = f"redis://{HOST}:{options.port}"
        return [Program("Client", (*command, url, "client")), Program("Plain commands", (*command, url, "plain"))]

    Sierra(work / "sierra", options.port, cleanup, options.launcher)
    fill_sierra(options.port)
    postgres = PostgreSql(work / "postgres", options.port + 20, cleanup)
    fill_postgres(postgres)

    psycopg = Program(postgres.name, ("python3", "-B", ROOT / "bench/decide_in_postgres.py", postgres.address))
    compare("Decisions/s in Python", [*client_and_plain(PYTHON), psycopg], [alone, together], options)
    compare("Decisions/s in TypeScript", client_and_plain(build_typescript(work / "typescript")), [alone], options)
    compare("Decisions/s in Go", client_and_plain(build_go(work / "decide")), [alone], options)


SECTIONS = {"decisions": measure}
