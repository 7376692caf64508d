package io.sierra.consumers.streamgroups;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Encodes the binary fields of the events in {@code $pending-<stream>}, the log that stores a
 * stream's consumer groups.
 *
 * <pre>
 * number    zigzag varint: seven bits per byte, lowest first; bit 7 means that more bytes follow
 * flag      the number 0 or 1
 * name      length in bytes, UTF-8
 * entry     numbers: millis and version, as deltas from the event's previous entry; size
 * entries   count, then each entry
 * limit     numbers: count, size
 * position  number next, entry last, number entriesRead
 * </pre>
 */
final class GroupRequestLogEncoder {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private TrackedEntry last = new TrackedEntry(0, 0);

    /** Starts a payload with its format byte. */
    GroupRequestLogEncoder(int format) {
        bytes.write(format);
    }

    GroupRequestLogEncoder number(long value) {
        long rest = (value << 1) ^ (value >> 63);
        while ((rest & ~0x7FL) != 0) {
            bytes.write((int) (rest & 0x7F) | 0x80);
            rest >>>= 7;
        }
        bytes.write((int) rest);
        return this;
    }

    GroupRequestLogEncoder flag(boolean value) {
        return number(value ? 1 : 0);
    }

    GroupRequestLogEncoder name(String name) {
        byte[] utf8 = name.getBytes(StandardCharsets.UTF_8);
        number(utf8.length);
        bytes.writeBytes(utf8);
        return this;
    }

    GroupRequestLogEncoder entry(TrackedEntry entry) {
        number(entry.millis() - last.millis()).number(entry.version() - last.version());
        last = entry;
        return number(entry.size());
    }

    GroupRequestLogEncoder entries(List<TrackedEntry> entries) {
        number(entries.size());
        entries.forEach(this::entry);
        return this;
    }

    GroupRequestLogEncoder limit(DeliveryLimit limit) {
        return number(limit.count()).number(limit.size());
    }

    GroupRequestLogEncoder position(GroupDeliveryPosition position) {
        return number(position.next()).entry(position.last()).number(position.entriesRead());
    }

    byte[] toBytes() {
        return bytes.toByteArray();
    }
}
