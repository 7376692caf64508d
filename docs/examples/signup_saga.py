"""A saga that registers a user with a unique email address, in two streams without a common tag.

Call sign_up with a new user stream for each request. Run this file to finish the requests that crashed.
"""

import json

from decisions import Queue, client, decide, read


def claim(queue: Queue, email: str, user: str, due: str) -> str:
    """Returns the user that holds the address."""
    events = read(queue, email)
    if events and events[-1]["event_name"] != "EmailReleased":
        return str(events[-1]["payload"])
    queue("EAPPEND", email, "EmailClaimed", json.dumps(user))
    queue("ELATER", due, email, "ClaimExpired", json.dumps(user))
    return user


def first_event(queue: Queue, user: str, proposal: str) -> str:
    """Appends the proposal if the user's stream is empty, and returns the stream's first event name."""
    if events := read(queue, user):
        return str(events[0]["event_name"])
    queue("EAPPEND", user, proposal)
    return proposal


def close_claim(queue: Queue, email: str, user: str, outcome: str) -> str:
    """Appends the outcome if the user's claim is still open, which cancels the deadline."""
    events = read(queue, email)
    if events and events[-1]["payload"] == user and events[-1]["event_name"] in ("EmailClaimed", "ClaimExpired"):
        queue("EAPPEND", email, outcome, json.dumps(user))
    return outcome


def finish(email: str, user: str, proposal: str) -> bool:
    is_registered = decide(first_event, user, proposal) == "UserRegistered"
    decide(close_claim, email, user, "EmailConfirmed" if is_registered else "EmailReleased")
    return is_registered


def sign_up(email: str, user: str) -> bool:
    return decide(claim, email, user, "+1m") == user and finish(email, user, "UserRegistered")


def finish_expired(token: str) -> str:
    options = ("ACK", token, "NAMES", 1, "ClaimExpired", "BLOCK", 1000, "FORMAT", "JSON")
    page = json.loads(client.execute_command("EFEED", "GROUP", "signups", "worker-1", *options))
    for event in page["events"]:
        finish(event["stream_id"], event["payload"], "SignupAbandoned")
    return str(page["token"])


if __name__ == "__main__":
    position = ""
    while True:
        position = finish_expired(position)
