package io.sierra.client.internal.group;

import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * An event that a group has given out, and that nobody has acknowledged.
 *
 * @param id its time and its version, with a hyphen between them
 */
record PendingEntry(String id, long deliveries) {
    /** Reads the long reply to XPENDING. */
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

    /** Whether it was given back as FATAL, which sets the largest count. */
    boolean isSetAside() {
        return deliveries == Long.MAX_VALUE;
    }
}
