package io.sierra.storage.erase;

import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.id.StreamId;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Tests events against a tombstone that expires the old events of all streams with a given name
 * prefix ({@link Expiry.Prefix}).
 */
final class StreamPrefixTombstoneMatcher {
    private final Tombstone tombstone;
    private final byte[] prefix;
    private final Set<String> exceptNames = new HashSet<>();
    private final List<byte[]> exceptPrefixes = new ArrayList<>();

    StreamPrefixTombstoneMatcher(Tombstone tombstone, Expiry.Prefix expiry) {
        this.tombstone = tombstone;
        this.prefix = expiry.prefix().getBytes(StandardCharsets.UTF_8);
        for (String pattern : expiry.except()) {
            if (pattern.endsWith("*")) {
                exceptPrefixes.add(
                        pattern.substring(0, pattern.length() - 1)
                                .getBytes(StandardCharsets.UTF_8));
            } else {
                exceptNames.add(pattern);
            }
        }
    }

    String prefix() {
        return new String(prefix, StandardCharsets.UTF_8);
    }

    boolean isDeliveredSince(long startMillis) {
        return tombstone.isDeliveredSince(startMillis);
    }

    long number() {
        return tombstone.number();
    }

    /** Returns true if this tombstone expires the given event of its partition. */
    boolean concerns(StreamId stream, long sequence) {
        return tombstone.firstSequence() <= sequence
                && sequence <= tombstone.lastSequence()
                && covers(stream);
    }

    boolean covers(StreamId stream) {
        byte[] name = stream.utf8();
        if ((name[0] == '$' && !Deadline.hasPrefix(prefix, prefix.length))
                || !startsWith(name, prefix)) {
            return false;
        }
        for (byte[] other : exceptPrefixes) {
            if (startsWith(name, other)) {
                return false;
            }
        }
        return exceptNames.isEmpty() || !exceptNames.contains(stream.toString());
    }

    private static boolean startsWith(byte[] name, byte[] prefix) {
        return name.length >= prefix.length
                && Arrays.equals(name, 0, prefix.length, prefix, 0, prefix.length);
    }
}
