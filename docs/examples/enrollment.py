"""Course enrollment in one tag. Run a rule with, for example, store.decide(enroll, "ada", "math").

Ids must not contain slashes or braces. An erasure frees no id, address or seat.
"""

from datetime import timedelta

from sierradb import NewEvent, Transaction


def open_course(tx: Transaction, course: str, capacity: int) -> str:
    if not tx.read(f"course-{course}:{{school}}"):
        tx.append(f"course-{course}:{{school}}", NewEvent("CourseOpened", {"capacity": capacity}))
    return "open"


def register(tx: Transaction, student: str, email_hash: str) -> str:
    claims = tx.read(f"email-{email_hash}:{{school}}", allow_erased=True)
    if tx.read(f"student-{student}:{{school}}", allow_erased=True):
        return "registered"
    if claims:
        return "the address is taken"
    tx.append(f"email-{email_hash}:{{school}}", NewEvent("EmailClaimed", {"student": student}))
    tx.append(f"student-{student}:{{school}}", NewEvent("StudentRegistered"))
    return "registered"


def state(tx: Transaction, seat: str) -> str:
    events = tx.read(seat)
    return events[-1].name if events else "SeatExpired"


def is_taken(tx: Transaction, seat: str) -> bool:
    events = tx.read(seat, allow_erased=True)
    return bool(events) and events[-1].name != "SeatExpired"


def enroll(tx: Transaction, student: str, course: str, due: timedelta = timedelta(minutes=30)) -> str:
    seat = f"seat-{course}/{student}:{{school}}"
    owners = f"course-{course}:{{school}}", f"student-{student}:{{school}}"
    of_course, of_student = (tx.read(owner) for owner in owners)
    if state(tx, seat) != "SeatExpired":
        return "enrolled"
    if not of_course or not of_student:
        return "unknown course or student"
    for events, limit, refusal in (
        (of_course, of_course[0].data["capacity"], "the course is full"),
        (of_student, 5, "the student has five courses"),
    ):
        seats = {event.data["seat"] for event in events[1:]}
        if len(seats) >= limit and sum(is_taken(tx, each) for each in seats) >= limit:
            return refusal
    for owner in owners:
        tx.append(owner, NewEvent("SeatAssigned", {"seat": seat}))
    tx.append(seat, NewEvent("SeatReserved"))
    tx.set_deadline(seat, due, NewEvent("SeatExpired"))
    return "enrolled"


def pay(tx: Transaction, student: str, course: str) -> str:
    seat = f"seat-{course}/{student}:{{school}}"
    last = state(tx, seat)
    if last == "SeatReserved":
        tx.append(seat, NewEvent("SeatPaid"))  # cancels the deadline
    return "no reservation" if last == "SeatExpired" else "paid"
