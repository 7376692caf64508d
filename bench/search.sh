#!/usr/bin/env bash
# Searching: how many events a second CONTAINS looks at in all partitions, for texts that occur nowhere. One client
# asks for one page after the other, and for all partitions at once as the console does.
#
#   bench/search.sh
#   EVENTS=500000 ROUNDS=1 bench/search.sh
#
# Also: BENCH_DIR (the disk), SIERRADB (the launcher), SIERRA_PORT. Needs redis-benchmark 7 and Python 3.
set -euo pipefail

. "$(dirname "$0")/lib.sh"
events=${EVENTS:-3000000}

# 128 bytes. Each event is a transaction of its own, which is the slowest to read.
payload='{"customer": "customer-__rand_int__", "total": 12.50, "currency": "EUR", "note": "Größe 42, leave the parcel at the neighbor"}'

require redis-benchmark redis-cli python3
make_work_directory
start_sierradb
describe_machine
measure "$sierra_port" -n "$events" -c 20 -P 100 -r 100000 EAPPEND order-__rand_int__ OrderPlaced PAYLOAD "$payload" >/dev/null
python3 - "$sierra_port" "$server" "$events" "${ROUNDS:-5}" <<'PYTHON'
import os, socket, statistics, sys, time

port, process, events, rounds = map(int, sys.argv[1:])
server = socket.create_connection(("127.0.0.1", port))
replies = server.makefile("rb")


def next_start():
    """Reads a page without events; where it goes on, or None."""
    assert replies.readline() == b"*6\r\n"
    lines = [replies.readline() for _ in range(9)]
    assert lines[5] == b"*0\r\n", lines
    return int(lines[8][1:]) if lines[8].startswith(b":") else None


def search(text, partitions):
    starts = dict.fromkeys(partitions, 0)
    while starts:
        server.sendall("".join(f"EPSCAN {p} {start} + CONTAINS {text}\r\n" for p, start in starts.items()).encode())
        starts = {p: start for p in starts if (start := next_start()) is not None}


def processor_seconds():
    with open(f"/proc/{process}/stat") as stat:
        return sum(map(int, stat.read().split()[13:15])) / os.sysconf("SC_CLK_TCK")


def rate(text, groups, clock):
    rates = []
    for _ in range(rounds):
        start = clock()
        for partitions in groups:
            search(text, partitions)
        rates.append(events / (clock() - start))
    return f"{statistics.median(rates):,.0f}"


print(f"| {events:,} events of 128 bytes, events/s | page after page | all partitions at once | of the server's processor time |")
print("|---|---:|---:|---:|")
in_turn, at_once = [[p] for p in range(32)], [range(32)]
for text in "nowhere", "ÜBERGRÖSSE", "deadbeef-cafe":
    rates = rate(text, in_turn, time.perf_counter), rate(text, at_once, time.perf_counter), rate(text, at_once, processor_seconds)
    print(f"| `{text}` | {' | '.join(rates)} |", flush=True)
PYTHON
