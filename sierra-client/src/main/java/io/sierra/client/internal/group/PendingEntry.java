package io.sierra.client.internal.group;

import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * An event that a Redis-style consumer group has delivered to a consumer, but that is not yet
 * acknowledged. Its {@code id} is {@code <timestamp>-<version>}.
 */
record PendingEntry(String id, long deliveries) {
    /** Parses the extended reply of {@code XPENDING}. */
    static List<PendingEntry> listOf(RespValue reply) throws IOException {
        List<PendingEntry> entries = new ArrayList<>();
        for (RespValue entry : elementsOf(reply)) {
            List<RespValue> fields = elementsOf(entry);
            entries.add(new PendingEntry(fields.get(0).toString(), fields.get(3).asNumber()));
        }
        return entries;
    }

    static List<RespValue> elementsOf(RespValue reply) throws IOException {
        if (reply instanceof RespValue.Array array) {
            return array.elements();
        }
        throw RespValue.unexpected(reply);
    }

    static long versionOf(String id) {
        return Long.parseLong(id.substring(id.indexOf('-') + 1));
    }

    /** Returns the version that follows a group's last delivered id, which is 0-0 at the start. */
    static long versionAfter(String id) {
        return id.equals("0-0") ? 0 : versionOf(id) + 1;
    }

    /** Returns true if the entry is parked: XNACK FATAL set its delivery count to the maximum. */
    boolean isParked() {
        return deliveries == Long.MAX_VALUE;
    }
}
