#!/usr/bin/env python3
"""Prints all events of a data directory as JSON lines, those of a partition in their order, without the server.

    python3 read_store.py /var/lib/sierradb > events.jsonl
    python3 read_store.py /var/lib/sierradb 'order-{1}:payment'    # one stream

Written from docs/reference/file-format.md and the pages that it links to.
Verifies both checksums of every frame and the chain of every partition, and stops with an
error at damage that was acknowledged. What is lost for good is told on stderr. Slow on purpose: it is to be read.
Compressed segments need the system's zstd library (libzstd).
"""
import base64
import ctypes.util
import functools
import io
import json
import pathlib
import re
import struct
import sys
import uuid

TABLE = []
for byte in range(256):
    for _ in range(8):
        byte = byte >> 1 ^ (0x82F63B78 if byte & 1 else 0)
    TABLE.append(byte)


def crc32c(*parts):
    crc = 0xFFFFFFFF
    for part in parts:
        for byte in part:
            crc = crc >> 8 ^ TABLE[(crc ^ byte) & 0xFF]
    return crc ^ 0xFFFFFFFF


def unpacked(data):
    """The segment with the zeros that an erasure has left out, if it is packed."""
    for head in (data[:64], data[-64:]):
        magic, crc, length, table, count, table_crc = struct.unpack_from("<4sIQQII", head.ljust(64))
        if magic != b"EVTP" or crc != crc32c(head[8:32]):
            continue
        for entries in (data[table : table + 8 * count], data[table + 8 * count : table + 16 * count]):
            if crc32c(entries) == table_crc:
                whole = bytearray(length)
                pieces = [(8 * start, 8 * place) for start, place in struct.iter_unpack("<II", entries)]
                for (start, place), (_, end) in zip(pieces, pieces[1:] + [(0, table)]):
                    piece = data[place : min(end, place + length - start)]
                    whole[start : start + len(piece)] = piece
                return bytes(whole)
    return data


def decompressed(data: bytes) -> bytes:
    """Returns the logical file of a compressed segment, or no bytes for any other segment."""
    heads = [head for head in (data[:64], data[-64:]) if head[:8] == b"EVTZ" + struct.pack("<I", crc32c(head[8:]))]
    if not heads or data[:4] in (b"EVTS", b"EVTP"):
        return b""
    seed, base_millis, copy, blocks, length, dictionary_crc, header_crc = struct.unpack_from("<8sqQ4I", heads[0], 16)

    def metadata(offset: int, size: int, crc: int | None = None) -> bytes:
        """Returns the intact one of the two copies. Without `crc`, the checksum follows the bytes."""
        for start in (64 + offset, copy + offset):
            expected = struct.unpack_from("<I", data, start + size)[0] if crc is None else crc
            if crc32c(data[start : start + size]) == expected:
                return data[start : start + size]
        raise ValueError("both copies of the metadata are corrupt")

    whole, dictionary = bytearray(metadata(0, 64, header_crc)), metadata(64, length, dictionary_crc)
    for number in range(blocks):
        block = metadata(64 + (length + 7) // 8 * 8 + 256 * number, 252)
        entries = [(8 * logical, 8 * stored) for logical, stored in struct.iter_unpack("<II", block[:248])]
        for (start, stored_start), (end, stored_end) in zip(entries, entries[1:]):
            group = Fields(data[stored_start:stored_end])
            if end - start > 65536:
                whole += group.read().ljust(end - start, b"\0")
            while len(whole) < end:
                padded_length, record = min(8 * group.unsigned(), 65536), Fields(group.read(group.unsigned()))
                whole += decode_record(record, len(whole), seed, base_millis, dictionary).ljust(padded_length, b"\0")
    return bytes(whole) + bytes(104)


class Fields(io.BytesIO):
    def unsigned(self) -> int:
        number = shift = 0
        while (byte := self.read(1)[0]) > 127:
            number, shift = number | (byte & 127) << shift, shift + 7
        return number | byte << shift

    def signed(self) -> int:
        number = self.unsigned()
        return number >> 1 ^ -(number & 1)


def u64(*numbers: int) -> bytes:
    return b"".join(struct.pack("<Q", number % 2**64) for number in numbers)


def decode_record(record: Fields, offset: int, seed: bytes, base_millis: int, dictionary: bytes) -> bytes:
    """Returns the original frame, which Segment.frame verifies."""
    v, s = record.unsigned, record.signed
    flags, stored_text, header_crc = record.read(1)[0], record.read(v()), record.read(4)
    key_form, is_simple = flags & 3, flags & 4
    text = io.BytesIO(decompress_block(stored_text, dictionary) if flags & 16 else stored_text)
    kind, event_count, length = (1, 1, 0) if is_simple else (v(), v(), v())
    partition, log_index, term = v(), v(), v()
    sequence = log_index + s()
    durable_end, watermark = offset - s(), sequence - s()
    chain_and_salt, transaction = (bytes(8), bytes(16)) if key_form == 3 else (record.read(8), record.read(16))
    key, body = uuid_at(record.read(16), 0).int if key_form == 0 else 0, b""
    for _ in range(event_count):
        version, millis, nanos = v(), base_millis + s(), v()
        lengths = (v(), v(), *record.read(2))
        event_flags, contents = 0 if is_simple else v(), text.read(sum(lengths))
        if not body and key_form in (1, 2):
            key = partition_key(contents[: lengths[2]].decode(), ["tags"] if key_form == 2 else []).int
        if flags & 8:
            id_millis, bits = millis + s(), int.from_bytes(record.read(8), "little")
            body += u64(id_millis << 16 | 0x7000 | bits >> 46, 1 << 63 | key & 0xFFFF << 46 | bits % 2**46)
        else:
            body += record.read(16)
        body += u64(version, millis * 1_000_000 + nanos) + struct.pack("<IIBBH", *lengths, event_flags) + contents
    body = (body + text.read()).ljust(min(length, 65536) - 104, b"\0")
    header = struct.pack("<I4sIBxHI", crc32c(seed, u64(offset), body), b"FRME", 104 + len(body), kind, partition, event_count)
    header += u64(log_index, term, sequence) + chain_and_salt + u64(durable_end, watermark) + transaction
    return header_crc + header + u64(key >> 64, key) + body


@functools.cache
def load_zstd() -> tuple[ctypes.CDLL, int]:
    """Returns the library and a decompression context."""
    zstd = ctypes.CDLL(ctypes.util.find_library("zstd") or sys.exit("install libzstd to read compressed segments"))
    zstd.ZSTD_createDCtx.restype = ctypes.c_void_p
    zstd.ZSTD_decompress_usingDict.argtypes = [ctypes.c_void_p] + [ctypes.c_char_p, ctypes.c_size_t] * 3
    zstd.ZSTD_decompress_usingDict.restype = ctypes.c_ssize_t
    return zstd, zstd.ZSTD_createDCtx()


def decompress_block(block: bytes, dictionary: bytes) -> bytes:
    zstd, context = load_zstd()
    frame = bytes.fromhex("28B52FFD0038") + (8 * len(block) + 5).to_bytes(3, "little") + block
    text = ctypes.create_string_buffer(65536)
    length = zstd.ZSTD_decompress_usingDict(context, text, len(text), frame, len(frame), dictionary, len(dictionary))
    if length < 0:
        raise ValueError("a record cannot be decompressed")
    return text.raw[:length]


class Segment:
    def __init__(self, store, bucket, directory):
        self.store, self.bucket = store, bucket
        self.path, self.number = directory / "data.evts", int(directory.name)
        stored = self.path.read_bytes() if self.path.exists() else b""
        try:
            self.data = decompressed(stored) or unpacked(stored)
        except (ValueError, IndexError, OverflowError, struct.error) as error:
            sys.exit(f"{self.path}: damaged: {error}")
        high, low = struct.unpack(">QQ", store.bytes)
        salt = high ^ int(f"{low:064b}"[::-1], 2)
        self.place = bucket << 32 | self.number
        self.seed = struct.pack("<Q", self.place ^ salt)

    def has_begun(self, partition_count):
        """Whether this is more than what a crash during a roll-over leaves behind the open segment."""
        checkpoint_end = 64 + (108 + 44 * partition_count + 7) // 8 * 8
        content_end = len(self.data.rstrip(b"\0"))
        return len(self.data) >= 64 and (content_end > checkpoint_end or any(self.valid_frames(64)))

    def read_header(self):
        if len(self.data) < 64:
            sys.exit(f"{self.path}: missing")
        magic, version, own_bucket, own_number, crc, _, self.previous_end, store_high, store_low = struct.unpack_from(
            "<4sHHIIqQQQ", self.data
        )
        expected = crc32c(struct.pack("<QQ", self.place, 0), self.data[:12], self.data[16:64])
        if (magic, version, own_bucket, own_number, crc) != (b"EVTS", 1, self.bucket, self.number, expected):
            sys.exit(f"{self.path}: not the segment that belongs here")
        if (store_high, store_low) != struct.unpack(">QQ", self.store.bytes):
            sys.exit(f"{self.path}: a segment of another store")

    def frame(self, offset):
        """The frame at this offset, or None."""
        length = self.frame_length(offset)
        if not 104 <= length <= len(self.data) - offset:
            return None
        header, body = self.data[offset : offset + 104], self.data[offset + 104 : offset + length]
        (body_crc,) = struct.unpack_from("<I", header, 4)
        if crc32c(self.seed, struct.pack("<Q", offset), body) != body_crc:
            return None
        return Frame(header, body, length)

    def frame_length(self, offset):
        """What the header of a frame at this offset says, whether its body is there or not; 0 if there is none."""
        header = self.data[offset : offset + 104]
        if len(header) < 104 or header[8:12] != b"FRME":
            return 0
        header_crc, length = struct.unpack_from("<I8xI", header)
        return length if crc32c(self.seed, struct.pack("<Q", offset), header[4:]) == header_crc else 0

    def valid_frames(self, start):
        """The frames from this offset on, whatever is between them."""
        magic = self.data.find(b"FRME", start + 8)
        while magic >= 0:
            frame = self.frame(magic - 8) if magic % 8 == 0 else None
            if frame:
                yield frame
            magic = self.data.find(b"FRME", magic + (frame.length if frame else 1))

    def is_damaged(self, offset, before):
        """Whether something is lost where the frames of the open segment end: see docs/reference/recovery.md."""
        if before is None:
            return True
        durable_ends = [frame.durable_end for frame in self.valid_frames(offset + 8)]
        if durable_ends:
            return max(durable_ends) > offset
        left = self.data[offset:]
        if not left:
            return before.kind in (1, 2, 5, 9, 10)
        return any(left) if len(left) < 104 else self.frame_length(offset) > len(left)


class Frame:
    def __init__(self, header, body, length):
        self.length, self.body = length, body
        (self.kind, self.partition, self.event_count, self.log_index, self.term, self.first_sequence, self.chain,
         self.durable_end) = struct.unpack_from("<BxHIQQQI4xQ", header, 16)  # fmt: skip
        self.partition_key = uuid_at(header, 88)
        self.last_log_index = self.log_index
        self.digest = crc32c(header[12:56], header[72:], body) if self.kind in (1, 2) else None
        if self.kind == 9:
            (self.digest,) = struct.unpack_from("<I", header, 52)
        if self.kind in (5, 10):
            self.last_log_index, self.end_sequence, self.digest = struct.unpack_from("<QQI", header, 72)

    def events(self):
        at = 0
        for i in range(self.event_count):
            version, nanos, payload, metadata, stream, name, flags = struct.unpack_from("<QqIIBBH", self.body, at + 16)
            texts, start = [], at + 44
            for length in (stream, name, metadata, payload):
                texts.append(self.body[start : start + length])
                start += length
            event = {
                "stream": texts[0].decode(),
                "name": "$erased" if flags & 1 else texts[1].decode(),
                "timestamp": nanos // 1_000_000,
                "payload_base64": base64.b64encode(texts[3]).decode(),
                "metadata_base64": base64.b64encode(texts[2]).decode(),
                "event_id": str(uuid_at(self.body, at)),
                "partition_key": str(self.partition_key),
                "stream_version": version,
                "partition_id": self.partition,
                "partition_sequence": self.first_sequence + i,
            }
            if not flags & 2:  # else it has expired
                yield event
            at = start


def uuid_at(data, offset):
    high, low = struct.unpack_from("<QQ", data, offset)
    return uuid.UUID(int=high << 64 | low)


def frames(segment, end):
    """All frames up to the end, which is None in the open segment."""
    offset, before = 64, None
    while end is None or offset < end:
        frame = segment.frame(offset)
        if frame is None:
            if end is not None or segment.is_damaged(offset, before):
                sys.exit(f"{segment.path} at offset {offset}: damaged")
            return
        yield frame
        offset, before = offset + (frame.length + 7) // 8 * 8, frame


def read_segments(store, bucket, directory, partition_count):
    """The segments of a bucket, the open one last."""
    segments = [Segment(store, bucket, path) for path in sorted((directory / "segments").glob("*"))]
    if segments and not segments[-1].has_begun(partition_count):
        segments.pop()
    if segments and any(segments[-1].path.parent.glob("*idx")):
        sys.exit(f"{segments[-1].path.parent}: sealed, but the segment behind it is lost")
    for number, segment in enumerate(segments):
        if segment.number != number:
            sys.exit(f"{directory}: segment {number} is missing")
        segment.read_header()
    return segments


def read_bucket(segments):
    ends = [following.previous_end for following in segments[1:]] + [None]
    last = {}  # partition -> its last entry
    for segment, end in zip(segments, ends):
        for frame in frames(segment, end):
            if frame.kind not in (1, 2, 5, 9, 10):
                continue
            before = last.get(frame.partition)
            follows = (before.last_log_index + 1, before.digest) if before else (1, 0)
            if (frame.log_index, frame.chain) != follows:
                sys.exit(f"{segment.path}: entries of partition {frame.partition} are missing")
            last[frame.partition] = frame
            if frame.kind == 5:
                lost = f"sequences {frame.first_sequence} to {frame.end_sequence - 1}"
                print(f"partition {frame.partition}: {lost} are lost for good", file=sys.stderr)
            yield from frame.events()


def as_ordered(events):
    """The events of a bucket as a server shows them: what is ordered to be erased or to expire may still be in the files."""
    events, orders = list(events), {}  # by partition and stream, which is None for a prefix
    for event in events:
        if event["stream"] == "$erased" and event["partition_key"].startswith("65726173-6564-8000-"):
            order = json.loads(base64.b64decode(event["payload_base64"])) | {"name": event["name"]}
            orders.setdefault((event["partition_id"], order.get("stream")), []).append(order)
            if "snapshots_end" in order:
                snapshots = {"name": event["name"], "first_sequence": 0, "last_sequence": order["snapshots_end"] - 1}
                orders.setdefault((event["partition_id"], order["stream"] + "~"), []).append(snapshots)
    for event in events:
        partition = event["partition_id"]
        candidates = orders.get((partition, event["stream"]), []) + orders.get((partition, None), [])
        names = {order["name"] for order in candidates if concerns(order, event)}
        if not names:
            yield event
        elif names == {"StreamErased"}:
            yield event | {"name": "$erased", "payload_base64": "", "metadata_base64": ""}


def concerns(order, event):
    stream, version = event["stream"], event["stream_version"]
    if not order["first_sequence"] <= event["partition_sequence"] <= order["last_sequence"]:
        return False
    if "prefix" in order:
        is_excepted = any(stream.startswith(p[:-1]) if p.endswith("*") else stream == p for p in order.get("except", []))
        return stream.startswith(order["prefix"]) and not stream.startswith("$") and not is_excepted
    return order.get("first_version", version) <= version <= order.get("last_version", version)


def partition_key(stream, features):
    """The key of a stream that was not given another one: that of the tag in its name, or of the name."""
    tag = re.match("[^{]*{([^}]+)}", stream) if "tags" in features else None
    return uuid.uuid5(uuid.UUID("219bd637-e279-53e9-9e2b-eabe5d9120cc"), tag[1] if tag else stream)


def main(directory, stream=None):
    meta = json.loads((directory / "meta.json").read_text())
    features = meta.get("features", [])
    if meta["format_version"] not in (1, 3) or set(features) - {"tags", "erasures", "expired", "compressed"}:
        sys.exit("this store has another format, or features that this program does not know")
    store = uuid.UUID(meta["store_id"])
    buckets = range(meta["bucket_count"])
    if stream:
        key = partition_key(stream, features)
        partition = (key.int >> 46 & 0xFFFF) % meta["partition_count"]
        buckets = [partition % meta["bucket_count"]]
    for bucket in buckets:
        partitions = range(bucket, meta["partition_count"], meta["bucket_count"])
        segments = read_segments(store, bucket, directory / f"buckets/{bucket:05}", len(partitions))
        for event in as_ordered(read_bucket(segments)):
            if not stream or (event["stream"], event["partition_key"]) == (stream, str(key)):
                print(json.dumps(event, ensure_ascii=False))


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]), *sys.argv[2:])
