"""Tests the examples of docs/develop/rules-across-entities.md. RulesAcrossEntitiesTest provides the server."""

import json
import os
import random
import sys
import unittest
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from threading import Barrier, Event

import signup_saga as saga
from enrollment import enroll, open_course, pay, register
from redis import Redis
from sierradb import Store

CLIENTS, STUDENTS, COURSES, CAPACITY = 50, 10, 12, 4
NOW = timedelta(0)

client = Redis.from_url(os.environ["STORE_URL"], protocol=3, socket_timeout=15)
decide = Store(client, timeout=240).decide  # a restart on a busy machine can take long


def erase(stream: str) -> None:
    """Logs in as the checklist's administrator, because the application may not erase."""
    with Redis.from_url(os.environ["STORE_URL"].replace("shop", "admin"), protocol=3) as admin:
        Store(admin).erase(stream)


class Rules(unittest.TestCase):
    def test_enrollment(self) -> None:
        self.assertEqual(decide(enroll, "ada", "a"), "unknown course or student")
        self.assertEqual(decide(register, "ada", "x"), "registered")
        self.assertEqual(decide(register, "bob", "x"), "the address is taken")
        decide(register, "bob", "y")
        for course in "abcdef":
            decide(open_course, course, 1)
        self.assertEqual(decide(enroll, "bob", "a", NOW), "enrolled")
        self.assertEqual(decide(pay, "bob", "a"), "no reservation")
        for course in "abcdee":
            self.assertEqual(decide(enroll, "ada", course), "enrolled")
            self.assertEqual(decide(pay, "ada", course), "paid")
        self.assertEqual(decide(enroll, "ada", "f"), "the student has five courses")
        self.assertEqual(decide(enroll, "bob", "a"), "the course is full")

        for stream in ("student-ada", "email-x", "seat-a/ada"):
            erase(stream + ":{school}")
        self.assertEqual(decide(enroll, "bob", "a"), "the course is full")
        self.assertEqual(decide(register, "eve", "x"), "the address is taken")

    def test_saga_that_crashes_after_each_step(self) -> None:
        decide(saga.claim, "email-1", "user-1", NOW)
        decide(saga.claim, "email-2", "user-2", NOW)
        decide(saga.first_event, "user-2", "UserRegistered")
        stop = Event()

        def handle(event: saga.Event) -> None:
            saga.finish_expired(event)
            if all(client.execute_command("ESVER", email) == 2 for email in ("email-1", "email-2")):
                stop.set()

        saga.store.work("signups", "worker-1", handle, saga.EXPIRED_CLAIMS, stop=stop)

        self.assertTrue(saga.sign_up("email-1", "user-3"))
        self.assertFalse(saga.finish("email-1", "user-1", "UserRegistered"))
        self.assertTrue(saga.sign_up("email-2", "user-2"))
        self.assertFalse(saga.sign_up("email-1", "user-4"))
        self.assertFalse(saga.sign_up("email-2", "user-4"))

        erase("email-2")
        self.assertFalse(saga.sign_up("email-2", "user-4"))


class Race(unittest.TestCase):
    def run_client(self, seed: int, rounds: Barrier) -> set[str]:
        """Returns the seats whose payment was acknowledged. Client 0 has the server killed in two rounds."""
        choices, paid = random.Random(seed), set()
        try:
            decide(register, f"rival{seed}", f"shared{seed % 5}")
            for number in range(4):
                rounds.wait()
                student, course = (str(int(choices.triangular(0, end, 0))) for end in (STUDENTS, COURSES))
                is_paying = choices.random() < 0.7
                decide(enroll, student, course, timedelta(seconds=3600 if is_paying else 1))
                if seed == 0 and number < 2:
                    print("kill", flush=True)
                    sys.stdin.readline()
                if is_paying and decide(pay, student, course) == "paid":
                    paid.add(f"{course}/{student}")
        except Exception:
            rounds.abort()
            raise
        return paid

    def test_no_rule_is_ever_broken(self) -> None:
        for number in range(COURSES):
            decide(open_course, number, CAPACITY)
            decide(register, number, number)
        with ThreadPoolExecutor(CLIENTS) as pool:
            paid = set().union(*pool.map(self.run_client, range(CLIENTS), [Barrier(CLIENTS)] * CLIENTS))

        page = json.loads(client.execute_command("EFEED", "COUNT", 1000, "FORMAT", "JSON"))
        self.assertTrue(page["caught_up"])
        seats: dict[str, str] = {}
        for event in page["events"]:
            if event["stream_id"].startswith("seat-"):
                seat, name = event["stream_id"][5:].split(":")[0], event["event_name"]
                self.assertEqual(seats.pop(seat, None), None if name == "SeatReserved" else "SeatReserved")
                if name != "SeatExpired":
                    seats[seat] = name
                for part, limit in enumerate((CAPACITY, 5)):
                    taken = Counter(each.split("/")[part] for each in seats)
                    self.assertLessEqual(max(taken.values(), default=0), limit)
        self.assertEqual({seat for seat, name in seats.items() if name == "SeatPaid"}, paid)
        self.assertGreater(len(paid), CAPACITY)
        names = Counter(event["event_name"] for event in page["events"])
        self.assertEqual((names["EmailClaimed"], names["StudentRegistered"]), (COURSES + 5, COURSES + 5))
        self.assertEqual(names["SeatAssigned"], 2 * names["SeatReserved"])


if __name__ == "__main__":
    unittest.main()
