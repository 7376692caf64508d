"""A saga that registers a user with a unique email address, in two streams without a common tag.

Call sign_up with a new user stream for each request. Run this file to finish the requests that crashed.
An erasure frees no address.
"""

import os
from datetime import timedelta

from sierradb import Event, Filter, NewEvent, Store, Transaction

store = Store.connect(os.environ.get("STORE_URL", "redis://127.0.0.1:9090"))
EXPIRED_CLAIMS = Filter(names=["ClaimExpired"])


def claim(tx: Transaction, email: str, user: str, due: timedelta) -> str:
    """Returns the user that holds the address, or "" if that claim is erased."""
    events = tx.read(email, allow_erased=True)
    if events and events[-1].name != "EmailReleased":
        return str(events[-1].data or "")
    tx.append(email, NewEvent("EmailClaimed", user))
    tx.set_deadline(email, due, NewEvent("ClaimExpired", user))
    return user


def first_event(tx: Transaction, user: str, proposal: str) -> str:
    """Appends the proposal if the user's stream is empty, and returns the stream's first event name."""
    if events := tx.read(user, allow_erased=True):
        return events[0].name
    tx.append(user, NewEvent(proposal))
    return proposal


def close_claim(tx: Transaction, email: str, user: str, outcome: str) -> str:
    """Appends the outcome if the user's claim is still open, which cancels the deadline."""
    events = tx.read(email, allow_erased=True)
    if events and events[-1].data == user and events[-1].name in ("EmailClaimed", "ClaimExpired"):
        tx.append(email, NewEvent(outcome, user))
    return outcome


def finish(email: str, user: str, proposal: str) -> bool:
    is_registered = store.decide(first_event, user, proposal) != "SignupAbandoned"
    store.decide(close_claim, email, user, "EmailConfirmed" if is_registered else "EmailReleased")
    return is_registered


def sign_up(email: str, user: str) -> bool:
    return store.decide(claim, email, user, timedelta(minutes=1)) == user and finish(email, user, "UserRegistered")


def finish_expired(event: Event) -> None:
    finish(event.stream, event.data, "SignupAbandoned")


if __name__ == "__main__":
    store.work("signups", "worker-1", finish_expired, EXPIRED_CLAIMS)
