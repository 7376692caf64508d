package io.sierra.kafka;

import java.util.Set;

/** Recognizes receipts, the events in which clients store the result of a request with a key. */
final class Receipts {
    static final String EVENT_NAME = "RequestCompleted";

    private static final String STREAM_PREFIX = "request:";
    private static final Set<String> FIELDS = Set.of("fingerprint", "versions");

    private Receipts() {}

    /** A key can be any stream id, and an application can have its own events with this name. */
    static boolean isReceipt(FeedEvent event) {
        return event.name().equals(EVENT_NAME)
                && (event.stream().startsWith(STREAM_PREFIX)
                        || event.payloadFields().keySet().containsAll(FIELDS));
    }
}
