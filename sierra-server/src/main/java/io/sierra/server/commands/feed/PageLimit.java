package io.sierra.server.commands.feed;

import io.sierra.server.commands.internal.EventJsonEncoder;
import io.sierra.storage.read.EventView;

/** The maximum size of a page. A page exceeds {@code bytes} only if it has a single event. */
record PageLimit(long events, long bytes, boolean isJson) {
    PageLimit withEvents(long count) {
        return new PageLimit(count, bytes, isJson);
    }

    PageLimit dividedBy(int parts) {
        return new PageLimit(
                Math.min(events, bytes / EventHeader.FIXED_BYTES) / parts, bytes / parts, isJson);
    }

    /** Returns how much an event counts against the limit in addition to its stored size. */
    long escapeBytesOf(EventView event) {
        return isJson ? EventJsonEncoder.ofThread().escapeBytes(event) : 0;
    }
}
