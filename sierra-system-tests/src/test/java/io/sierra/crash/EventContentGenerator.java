package io.sierra.crash;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.UUID;

/**
 * Derives an event's name, metadata and payload from its id, so that a reader can verify an event
 * without keeping a copy.
 */
final class EventContentGenerator {
    private static final int SMALL_BYTES = 300;
    private static final int LARGE_BYTES = 16 << 10;

    /** Length of the fully random start, which identifies a payload on disk. */
    private static final int UNIQUE_BYTES = 16;

    /** Mask for the low bits of an id, which determine the lengths of the content. */
    private static final int CLASS_MASK = 0xF;

    /** The classes below this class have small payloads and metadata. */
    private static final int LARGE_CLASS = 14;

    private static final int CLASS_WITHOUT_METADATA = 15;

    private EventContentGenerator() {}

    /**
     * Creates a random event id.
     *
     * @param large whether the derived payload is 4 to 16 KiB long
     */
    static UUID newId(SplittableRandom random, boolean large) {
        return newIdOfClass(random, large ? LARGE_CLASS : random.nextInt(LARGE_CLASS));
    }

    /** Creates a random event id for the Java client, which writes only JSON as metadata. */
    static UUID newIdWithoutMetadata(SplittableRandom random) {
        return newIdOfClass(random, CLASS_WITHOUT_METADATA);
    }

    private static UUID newIdOfClass(SplittableRandom random, int contentClass) {
        long high = (random.nextLong() & ~0xF000L) | 0x4000L;
        long low = (random.nextLong() >>> 2) | Long.MIN_VALUE;
        return new UUID(high, (low & ~CLASS_MASK) | contentClass);
    }

    private static long classOf(UUID id) {
        return id.getLeastSignificantBits() & CLASS_MASK;
    }

    static String nameOf(UUID id) {
        return "Event" + (id.getMostSignificantBits() & 7);
    }

    static byte[] metadataOf(UUID id) {
        if (classOf(id) == CLASS_WITHOUT_METADATA) {
            return new byte[0];
        }
        return Long.toHexString(id.getMostSignificantBits()).getBytes(StandardCharsets.US_ASCII);
    }

    static byte[] payloadOf(UUID id) {
        SplittableRandom random =
                new SplittableRandom(id.getMostSignificantBits() ^ id.getLeastSignificantBits());
        boolean large = classOf(id) == LARGE_CLASS;
        byte[] payload =
                new byte
                        [large
                                ? random.nextInt(LARGE_BYTES / 4, LARGE_BYTES)
                                : random.nextInt(SMALL_BYTES)];
        random.nextBytes(payload);
        for (int i = UNIQUE_BYTES; i < payload.length; i++) {
            payload[i] &= 0xF; // compressible
        }
        return payload;
    }

    /** Returns true if the name, metadata and payload equal the values derived from the id. */
    static boolean matches(UUID id, String name, byte[] metadata, byte[] payload) {
        return name.equals(nameOf(id))
                && Arrays.equals(metadata, metadataOf(id))
                && Arrays.equals(payload, payloadOf(id));
    }
}
