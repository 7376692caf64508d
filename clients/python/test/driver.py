"""Runs the jobs of `dev/crash-test languages`. LanguageDriver.java describes them."""

import os
import sys
import threading
import time
from collections.abc import Callable
from datetime import timedelta

import redis
import sierradb
from sierradb import NewEvent

Say = Callable[[object], None]


def decision(tx: sierradb.Transaction, actions: str, streams: list[str]) -> int:
    count = sum(len(tx.read(stream, allow_trimmed="remaining" in actions)) for stream in streams)
    if "deadline" in actions:
        tx.set_deadline(streams[0], timedelta(milliseconds=50), NewEvent("Due", count))
    if "append" in actions:
        tx.append(streams[0], NewEvent("Counted", count))
    if "refuse" in actions:
        raise ValueError("refused")
    return count


def handle(event: sierradb.Event, seen: set[object], say: Say, stop: threading.Event) -> None:
    if event.id not in seen:
        seen.add(event.id)
        say(f"first {event.name}")
        match event.name:
            case "Fail":
                raise ValueError("poison")
            case "Delay":
                raise sierradb.Delay(timedelta(seconds=3), "later")
            case "Park":
                raise sierradb.Park("größe")
            case "Slow":
                time.sleep(event.data)
            case "Hold":
                stop.wait()
    say(f"event {event.stream} {event.version}")


def run(store: sierradb.Store, words: list[str], say: Say, stop: threading.Event) -> None:
    match words:
        case ["append", stream, expected, count]:
            events = [NewEvent("Added")] * int(count)
            say(store.append(stream, *events, expected=None if expected == "any" else int(expected)))
        case ["samples", stream]:
            store.append(stream, NewEvent("Raw", b"\x00\xff\r\n", b"\x80"), NewEvent("größe", {"客户": 2**63 - 1}))
        case ["read", stream]:
            for event in store.read(stream):
                number = event.data["客户"] if event.name == "größe" else 0
                contents = f"{event.payload.hex()} {event.metadata.hex()}"
                say(f"{event.stream} {event.version} {event.name} {contents} {number}")
        case ["decide", actions, times, *streams]:
            for _ in range(int(times)):
                say(store.decide(decision, actions, streams))
                if stop.wait(0.1):
                    break
        case ["follow", token, prefix]:
            for page in store.follow(token, sierradb.Filter(prefixes=[prefix]), allow_expired=True, stop=stop):
                for event in page.events:
                    say(f"event {event.stream} {event.version}")
                if page.expired:
                    say("expired")
                if page.caught_up:
                    say(f"token {page.token}")
        case ["work", prefix, member, *names]:
            seen: set[object] = set()
            selection = sierradb.Filter(prefixes=[prefix], names=names)
            store.work(prefix, member, lambda event: handle(event, seen, say, stop), selection, stop=stop)


def job(stop: threading.Event, number: str, url: str, millis: str, *words: str) -> None:
    def say(text: object) -> None:
        os.write(1, f"{number} {text}\n".encode())

    resp = int(sys.argv[1])
    try:
        # Unlike from_url, the constructor enables the library's retries.
        with redis.Redis(**redis.connection.parse_url(url), protocol=resp, decode_responses=resp == 3) as client:
            run(sierradb.Store(client, timeout=int(millis) / 1000), list(words), say, stop)
        say("end ok")
    except sierradb.WrongVersionError as error:
        say(f"end wrong version {error.stream} {error.current}")
    except sierradb.RetryTimeoutError as error:
        say("end unknown" if error.outcome_unknown else "end not stored")
    except sierradb.DivergedError:
        say("end diverged")
    except sierradb.TrimmedError:
        say("end trimmed")
    except sierradb.SierraError as error:
        say(f"end {error.code}")
    except Exception as error:
        say(f"end {error}")


stops: dict[str, threading.Event] = {}
for line in sys.stdin.buffer:
    request = line.decode().rstrip("\n").split(" ")
    if request[1] == "stop":
        stops[request[0]].set()
    else:
        stops[request[0]] = threading.Event()
        threading.Thread(target=job, args=[stops[request[0]], *request], daemon=True).start()
