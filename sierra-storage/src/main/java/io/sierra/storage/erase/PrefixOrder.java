package io.sierra.storage.erase;

import io.sierra.protocol.id.StreamId;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** An order with a {@link Expiry.Prefix}, made ready to judge events. */
final class PrefixOrder {
    private final Erasure order;
    private final byte[] prefix;
    private final Set<String> exceptNames = new HashSet<>();
    private final List<byte[]> exceptPrefixes = new ArrayList<>();

    PrefixOrder(Erasure order, Expiry.Prefix expiry) {
        this.order = order;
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

    long number() {
        return order.number();
    }

    /** Whether it lets an event of its partition expire. */
    boolean concerns(StreamId stream, long sequence) {
        return order.firstSequence() <= sequence
                && sequence <= order.lastSequence()
                && covers(stream);
    }

    boolean covers(StreamId stream) {
        byte[] name = stream.utf8();
        if (name[0] == '$' || !begins(name, prefix)) {
            return false;
        }
        for (byte[] other : exceptPrefixes) {
            if (begins(name, other)) {
                return false;
            }
        }
        return exceptNames.isEmpty() || !exceptNames.contains(stream.toString());
    }

    private static boolean begins(byte[] name, byte[] prefix) {
        return name.length >= prefix.length
                && Arrays.equals(name, 0, prefix.length, prefix, 0, prefix.length);
    }
}
