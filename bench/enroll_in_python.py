"""Enrolls random students in random courses from several processes, and prints the enrollments per second.

    enroll_in_python.py SierraDB|PostgreSQL|UmaDB PORT SECONDS CLIENTS COURSES

A decision reads the last event of the course and of the student, which holds the number of enrollments. The append
fails if either has changed, and the client then decides again. The run fails if an update was lost.
"""

import multiprocessing
import random
import sys
import time
from typing import Any

import psycopg  # type: ignore[import-not-found, unused-ignore]
import redis  # type: ignore[import-not-found, unused-ignore]
import umadb  # type: ignore[import-not-found, unused-ignore]

STUDENTS = 1_000_000


class Sierra:
    def __init__(self, port: int) -> None:
        self.client: Any = redis.Redis("127.0.0.1", port, protocol=3)

    def counts(self, *owners: str) -> list[int]:
        reads = self.client.pipeline(transaction=False)
        for owner in owners:
            reads.execute_command("ESCAN", owner + ":{school}", "+", "-", "COUNT", 1, "FIELDS", 1, "payload")
        return [int(page[b"events"][0][0]) if page[b"events"] else 0 for page in reads.execute()]

    def enroll(self, *owners: str) -> bool:
        events: list[object] = []
        for owner, count in zip(owners, self.counts(*owners), strict=True):
            expected = ("EXPECTED_VERSION", count - 1 if count else "empty")
            events += owner + ":{school}", "Enrolled", "PAYLOAD", count + 1, *expected
        try:
            self.client.execute_command("EMAPPEND", "{school}", *events)
        except redis.ResponseError as error:
            if "WRONGVER" not in str(error):
                raise
            return False
        return True


class PostgreSql:
    LAST = "coalesce((SELECT payload FROM events WHERE stream = %s ORDER BY version DESC LIMIT 1), '0')"
    INSERT = "INSERT INTO events (stream, version, payload, name) VALUES " + ", ".join(["(%s, %s, %s, 'Enrolled')"] * 2)

    def __init__(self, port: int) -> None:
        self.client: Any = psycopg.connect(f"postgresql://bench@127.0.0.1:{port}/postgres", prepare_threshold=0)
        self.client.isolation_level = psycopg.IsolationLevel.SERIALIZABLE

    def counts(self, *owners: str) -> list[int]:
        query = "SELECT " + ", ".join([self.LAST] * len(owners))
        return [int(payload) for payload in self.client.execute(query, owners).fetchone()]

    def enroll(self, *owners: str) -> bool:
        try:
            values: list[object] = []
            for owner, count in zip(owners, self.counts(*owners), strict=True):
                values += owner, count, b"%d" % (count + 1)
            self.client.execute(self.INSERT, values)
            self.client.commit()
        except (psycopg.errors.SerializationFailure, psycopg.errors.UniqueViolation):
            self.client.pgconn.exec_(b"ROLLBACK")  # rollback() would discard the prepared statements
            return False
        return True


class UmaDb:
    """One event carries the tags and the counts of both owners."""

    def __init__(self, port: int) -> None:
        self.client: Any = umadb.Client(f"http://127.0.0.1:{port}")

    def last(self, owner: str) -> tuple[int, int]:
        """Returns the owner's count, and the position of its last event."""
        for found in self.client.read(umadb.Query([umadb.QueryItem(tags=[owner])]), backwards=True, limit=1):
            return int(found.event.data.split()[found.event.tags.index(owner)]), found.position
        return 0, 0

    def counts(self, *owners: str) -> list[int]:
        return [self.last(owner)[0] for owner in owners]

    def enroll(self, *owners: str) -> bool:
        # The course is read last, so that the student's position cannot hide a change of the course.
        counts, positions = zip(*map(self.last, owners), strict=True)
        event = umadb.Event("Enrolled", b" ".join(b"%d" % (count + 1) for count in counts), list(owners))
        query = umadb.Query([umadb.QueryItem(tags=[owner]) for owner in owners])
        try:
            self.client.append([event], umadb.AppendCondition(query, max(positions)))
        except umadb.IntegrityError:
            return False
        return True


STORES: dict[str, type[Sierra | PostgreSql | UmaDb]] = {"SierraDB": Sierra, "PostgreSQL": PostgreSql, "UmaDB": UmaDb}


def work(kind: str, port: int, deadline: float, courses: list[str]) -> int:
    store, enrollments = STORES[kind](port), 0
    while time.monotonic() < deadline:
        student, course = f"student-{random.randrange(STUDENTS)}", random.choice(courses)
        while not store.enroll(student, course):
            pass
        enrollments += 1
    return enrollments


def main() -> None:
    kind, port, seconds, clients, course_count = sys.argv[1:]
    courses = [f"course-{number}-{time.time_ns()}" for number in range(int(course_count))]
    with multiprocessing.get_context("fork").Pool(int(clients)) as pool:
        started = time.monotonic()
        total = sum(pool.starmap(work, [(kind, int(port), started + float(seconds), courses)] * int(clients), 1))
        rate = total / (time.monotonic() - started)
    if sum(STORES[kind](int(port)).counts(*courses)) != total:
        sys.exit("the courses do not count all enrollments")
    print(rate)


if __name__ == "__main__":
    main()
