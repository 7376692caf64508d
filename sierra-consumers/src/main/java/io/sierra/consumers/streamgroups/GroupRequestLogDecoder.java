package io.sierra.consumers.streamgroups;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Decodes the binary fields of the events in which consumer groups are stored, as {@link
 * GroupRequestLogEncoder} encodes them. Malformed input throws IllegalArgumentException.
 */
final class GroupRequestLogDecoder {
    private final byte[] bytes;
    private int offset = 1;
    private TrackedEntry last = new TrackedEntry(0, 0);

    /**
     * Checks the format byte and positions the reader after it.
     *
     * @throws IOException if the format is newer; skipping the event would make this node's state
     *     diverge
     */
    GroupRequestLogDecoder(byte[] bytes, int format) throws IOException {
        if (bytes.length > 0 && Byte.toUnsignedInt(bytes[0]) > format) {
            throw new IOException(
                    "consumer groups are stored in format %d, but this release reads format %d: upgrade this node"
                            .formatted(Byte.toUnsignedInt(bytes[0]), format));
        }
        require(bytes.length > 0 && bytes[0] == format);
        this.bytes = bytes;
    }

    static void require(boolean isWellFormed) {
        if (!isWellFormed) {
            throw new IllegalArgumentException(
                    "malformed event in the request log of a consumer group");
        }
    }

    boolean atEnd() {
        return offset == bytes.length;
    }

    long number() {
        long bits = 0;
        for (int shift = 0; ; shift += 7) {
            require(shift < Long.SIZE && !atEnd());
            byte next = bytes[offset++];
            bits |= (next & 0x7FL) << shift;
            if (next >= 0) {
                return (bits >>> 1) ^ -(bits & 1);
            }
        }
    }

    /** Reads the length of a sequence whose elements take at least one byte each. */
    int count() {
        long count = number();
        require(count >= 0 && count <= bytes.length - offset);
        return (int) count;
    }

    boolean flag() {
        return number() != 0;
    }

    String name() {
        int length = count();
        offset += length;
        return new String(bytes, offset - length, length, StandardCharsets.UTF_8);
    }

    TrackedEntry entry() {
        last =
                new TrackedEntry(
                        last.millis() + number(), last.version() + number(), (int) number());
        return last;
    }

    List<TrackedEntry> entries() {
        List<TrackedEntry> entries = new ArrayList<>();
        for (int left = count(); left > 0; left--) {
            entries.add(entry());
        }
        return entries;
    }

    DeliveryLimit limit() {
        return new DeliveryLimit(number(), number());
    }

    GroupDeliveryPosition position() {
        return new GroupDeliveryPosition(number(), entry(), number());
    }
}
