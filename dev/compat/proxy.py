"""Stands between the tests of a Redis library and the server. These tests clear the database between cases, which an
event store does not do. So FLUSHDB, FLUSHALL and DEL give the streams new names, which the client never sees. It also
reports Redis 8.8, or the tests of newer commands would be skipped. Everything else passes as it is.

    python3 proxy.py <port to listen at> <port of the server>
"""

import asyncio
import re
import signal
import sys
import uuid

VERSION = b"8.8.0"
PREFIX = re.compile(rb"~[0-9a-f]{12}~")


class Names:
    """The name that each key has on the server."""

    def __init__(self):
        self.prefixes = {}

    def of(self, key):
        return self.prefixes.setdefault(key, b"~%s~" % uuid.uuid4().hex[:12].encode()) + key

    def request(self, words):
        """What the server gets in place of a request. It is always one command, so replies keep their order."""
        command = words[0].upper()
        if command in (b"FLUSHDB", b"FLUSHALL"):
            self.prefixes.clear()
            return [b"SELECT", b"0"]
        keys = key_positions(command, words)
        renamed = [self.of(word) if i in keys else word for i, word in enumerate(words)]
        if command in (b"DEL", b"UNLINK"):
            for key in words[1:]:
                self.prefixes.pop(key, None)
            return [b"EXISTS"] + renamed[1:]
        return renamed


def key_positions(command, words):
    if command in (b"DEL", b"UNLINK", b"EXISTS", b"TYPE"):
        return range(1, len(words))
    if command in (b"XREAD", b"XREADGROUP"):
        behind = [i + 1 for i, word in enumerate(words) if word.upper() == b"STREAMS"]
        return range(behind[0], (behind[0] + len(words)) // 2) if behind else []
    if command in (b"XGROUP", b"XINFO"):
        return [2]
    return [1] if command.startswith(b"X") else []


def encode(words):
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)


async def pass_requests(names, client, server):
    while header := await client.readline():
        words = []
        for _ in range(int(header[1:])):
            length = int((await client.readline())[1:])
            words.append((await client.readexactly(length + 2))[:-2])
        server.write(encode(names.request(words)))
        await server.drain()


async def pass_replies(server, client):
    """Goes line by line: only strings change, so the nesting of a reply does not matter."""
    while line := await server.readline():
        if line[:1] in b"$=" and line[1:2] != b"-":
            text = PREFIX.sub(b"", (await server.readexactly(int(line[1:]) + 2))[:-2])
            text = re.sub(rb"(?m)^redis_version:[\d.]+", b"redis_version:" + VERSION, text)
            client.write(b"%s%d\r\n%s\r\n" % (line[:1], len(text), text))
        else:
            client.write(PREFIX.sub(b"", line))
        await client.drain()


async def main(port, server_port):
    names = Names()

    async def serve(from_client, to_client):
        from_server, to_server = await asyncio.open_connection("127.0.0.1", server_port)
        directions = [
            asyncio.create_task(pass_requests(names, from_client, to_server)),
            asyncio.create_task(pass_replies(from_server, to_client)),
        ]
        await asyncio.wait(directions, return_when=asyncio.FIRST_COMPLETED)
        for direction in directions:
            direction.cancel()
        await asyncio.gather(*directions, return_exceptions=True)
        to_server.close()
        to_client.close()

    await (await asyncio.start_server(serve, "127.0.0.1", port)).serve_forever()


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))  # the usual end, and no failure
    asyncio.run(main(int(sys.argv[1]), int(sys.argv[2])))
