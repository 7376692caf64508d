"""Sends the commands of a file to Redis and to SierraDB, in RESP2 and in RESP3, and prints the replies that differ.

    python3 compare_replies.py commands.txt <port of Redis> <port of SierraDB>

In the file, an empty line begins a case, in which @a, @b and so on are new streams. #0 is the id that the first XADD
of the case got, #1 that of the second. A line that begins with ! has to differ. One that begins with // is a comment.
"""

import re
import shlex
import socket
import sys
import uuid

# Fields whose values tell the time, or how Redis keeps a stream in memory.
VARYING = {"idle", "inactive", "seen-time", "active-time", "radix-tree-keys", "radix-tree-nodes"}
# Fields of a window for IDMP.
ONLY_IN_REDIS = {"idmp-duration", "idmp-maxsize", "pids-tracked", "iids-tracked", "iids-added", "iids-duplicates"}


class Case:
    """A connection with streams of its own."""

    def __init__(self, port, protocol):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=20)
        self.replies = self.socket.makefile("rb")
        self.prefix = "{%s}" % uuid.uuid4().hex[:8]
        self.ids = []
        self.ask(f"HELLO {protocol}")

    def ask(self, line):
        words = [re.sub(r"#(\d+)", lambda m: self.ids[int(m[1])], word) for word in shlex.split(line)]
        words = [word.replace("@", self.prefix).encode() for word in words]
        self.socket.sendall(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in words))
        reply = self.read()
        if words[0] == b"XADD" and reply[0] == "$" and reply[1] not in self.ids:
            self.ids.append(reply[1])
        return self.show(reply, has_times=words[0] == b"XPENDING" or b"FULL" in words or b"CLAIM" in words)

    def read(self):
        line = self.replies.readline().decode()
        kind, rest = line[0], line[1:-2]
        if kind in "$*" and rest == "-1":
            return "nil", kind
        if kind in "$=":
            return kind, self.replies.read(int(rest) + 2)[:-2].decode()
        if kind in "*~%":
            return kind, [self.read() for _ in range(int(rest) * (2 if kind == "%" else 1))]
        return kind, rest

    def show(self, reply, has_times):
        """The reply with its types, but without what depends on the clock."""
        kind, value = reply
        if isinstance(value, str):
            value = re.sub(r"\d{13}-\d+", lambda m: f"#{self.ids.index(m[0])}" if m[0] in self.ids else "id", value)
            return kind + value.replace(self.prefix, "@")
        shown = [self.show(element, has_times) for element in value]
        if has_times and len(shown) > 2 and shown[0].startswith("$#") and shown[-2].startswith(":"):
            shown[-2] = ":time"  # of a pending entry: before its count of deliveries
        for i in reversed(range(len(shown) - 1)):
            if shown[i][1:] in VARYING and shown[i + 1] != ":-1":
                shown[i + 1] = ":any"
            elif shown[i][1:] in ONLY_IN_REDIS:
                del shown[i : i + 2]
        return f"{kind}[{' '.join(shown)}]"


def main(path, redis_port, sierra_port):
    same = known = wrong = 0
    with open(path, encoding="utf-8") as file:
        cases = file.read().split("\n\n")
    for protocol in 2, 3:
        for case in cases:
            redis, sierra = Case(redis_port, protocol), Case(sierra_port, protocol)
            for line in (line for line in case.splitlines() if not line.startswith("//")):
                theirs, ours = redis.ask(line.lstrip("!")), sierra.ask(line.lstrip("!"))
                if (theirs != ours) != line.startswith("!"):
                    wrong += 1
                    print(f"RESP{protocol} {line}\n  Redis:    {theirs}\n  SierraDB: {ours}")
                elif theirs == ours:
                    same += 1
                else:
                    known += 1
    print(f"{same} replies are the same, {known} differ as marked, {wrong} are not as expected")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3])))
