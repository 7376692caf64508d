"""Course enrollment in one tag. Run a rule with, for example, decide(enroll, "ada", "math").

Ids must not contain slashes or braces.
"""

import json

from decisions import Queue, read


def open_course(queue: Queue, course: str, capacity: int) -> str:
    if not read(queue, f"course-{course}:{{school}}"):
        queue("EAPPEND", f"course-{course}:{{school}}", "CourseOpened", json.dumps({"capacity": capacity}))
    return "open"


def register(queue: Queue, student: str, email_hash: str) -> str:
    claims = read(queue, f"email-{email_hash}:{{school}}")
    if read(queue, f"student-{student}:{{school}}"):
        return "registered"
    if claims:
        return "the address is taken"
    queue("EAPPEND", f"email-{email_hash}:{{school}}", "EmailClaimed", json.dumps({"student": student}))
    queue("EAPPEND", f"student-{student}:{{school}}", "StudentRegistered")
    return "registered"


def state(queue: Queue, seat: str) -> str:
    events = read(queue, seat)
    return str(events[-1]["event_name"]) if events else "SeatExpired"


def enroll(queue: Queue, student: str, course: str, due: str = "+30m") -> str:
    seat = f"seat-{course}/{student}:{{school}}"
    owners = f"course-{course}:{{school}}", f"student-{student}:{{school}}"
    of_course, of_student = (read(queue, owner) for owner in owners)
    if state(queue, seat) != "SeatExpired":
        return "enrolled"
    if not of_course or not of_student:
        return "unknown course or student"
    for events, limit, refusal in (
        (of_course, of_course[0]["payload"]["capacity"], "the course is full"),
        (of_student, 5, "the student has five courses"),
    ):
        seats = {event["payload"]["seat"] for event in events[1:]}
        if len(seats) >= limit and sum(state(queue, each) != "SeatExpired" for each in seats) >= limit:
            return refusal
    for owner in owners:
        queue("EAPPEND", owner, "SeatAssigned", json.dumps({"seat": seat}))
    queue("EAPPEND", seat, "SeatReserved")
    queue("ELATER", due, seat, "SeatExpired")
    return "enrolled"


def pay(queue: Queue, student: str, course: str) -> str:
    seat = f"seat-{course}/{student}:{{school}}"
    last = state(queue, seat)
    if last == "SeatReserved":
        queue("EAPPEND", seat, "SeatPaid")  # cancels the deadline
    return "no reservation" if last == "SeatExpired" else "paid"
