package io.sierra.server.streams;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Writes the fields of the events in {@code $pending-<stream>}.
 *
 * <pre>
 * number    signed, zigzag; seven bits in a byte, the lowest first; bit 7 says that more follow
 * flag      the number 0 or 1
 * name      number of bytes, UTF-8
 * entry     numbers: millis and version, each less that of the event's last entry; size
 * entries   their number, each entry
 * limit     numbers: count, size
 * position  number next, entry last, number entriesRead
 * </pre>
 */
final class FieldWriter {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private Entry last = new Entry(0, 0);

    /** Begins an event with the byte of its format. */
    FieldWriter(int format) {
        bytes.write(format);
    }

    FieldWriter number(long value) {
        long rest = (value << 1) ^ (value >> 63);
        while ((rest & ~0x7FL) != 0) {
            bytes.write((int) (rest & 0x7F) | 0x80);
            rest >>>= 7;
        }
        bytes.write((int) rest);
        return this;
    }

    FieldWriter flag(boolean value) {
        return number(value ? 1 : 0);
    }

    FieldWriter name(String name) {
        byte[] utf8 = name.getBytes(StandardCharsets.UTF_8);
        number(utf8.length);
        bytes.writeBytes(utf8);
        return this;
    }

    FieldWriter entry(Entry entry) {
        number(entry.millis() - last.millis()).number(entry.version() - last.version());
        last = entry;
        return number(entry.size());
    }

    FieldWriter entries(List<Entry> entries) {
        number(entries.size());
        entries.forEach(this::entry);
        return this;
    }

    FieldWriter limit(Limit limit) {
        return number(limit.count()).number(limit.size());
    }

    FieldWriter position(Position position) {
        return number(position.next()).entry(position.last()).number(position.entriesRead());
    }

    byte[] toBytes() {
        return bytes.toByteArray();
    }
}
