package io.sierra.crash;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * Appends {@link NumberedEvent}s, and retries each transaction until it succeeds. Not thread-safe.
 */
final class NumberedEventWriter implements AutoCloseable {
    static final int STREAMS = 100;
    static final String PREFIX = "größe-";

    private static final int MAX_TRANSACTION_EVENTS = 60;
    private static final int OTHER_TRANSACTIONS_PER_TRIM = 10;

    private final FailoverClient client;
    private final SplittableRandom random;
    private final int otherEventsPerEvent;
    private final Map<String, Long> nextVersions = new HashMap<>();

    /**
     * Creates a writer.
     *
     * @param otherEventsPerEvent additional events, in frequently trimmed streams outside {@link
     *     #PREFIX}
     */
    NumberedEventWriter(FailoverClient client, SplittableRandom random, int otherEventsPerEvent) {
        this.client = client;
        this.random = random;
        this.otherEventsPerEvent = otherEventsPerEvent;
    }

    void appendToRandomStreams(int events) throws InterruptedException {
        int remaining = events;
        while (remaining > 0) {
            int size = Math.min(remaining, 1 + random.nextInt(MAX_TRANSACTION_EVENTS));
            appendTransaction(random.nextInt(STREAMS), size);
            remaining -= size;
        }
    }

    void appendOneToEachStream() throws InterruptedException {
        for (int stream = 0; stream < STREAMS; stream++) {
            appendTransaction(stream, 1);
        }
    }

    private void appendTransaction(int stream, int events) throws InterruptedException {
        append(PREFIX, tagOf(stream), events);
        if (otherEventsPerEvent > 0) {
            for (int i = 0; i < events; i++) {
                appendOtherEvents();
            }
        }
    }

    private void appendOtherEvents() throws InterruptedException {
        String tag = tagOf(random.nextInt(STREAMS));
        append("other-", tag, otherEventsPerEvent);
        if (random.nextInt(OTHER_TRANSACTIONS_PER_TRIM) == 0) {
            client.callWithRetry(List.of("ETRIM", "other-" + tag, "KEEP", 1));
        }
    }

    private static String tagOf(int stream) {
        return "{" + stream + "}";
    }

    private void append(String prefix, String tag, int events) throws InterruptedException {
        String stream = prefix + tag;
        List<Object> command = new ArrayList<>(List.of("EMAPPEND", tag));
        for (int i = 0; i < events; i++) {
            long version = nextVersions.merge(stream, 1L, Long::sum) - 1;
            command.addAll(new NumberedEvent(stream, version).appendArguments());
        }
        client.callWithRetry(command);
    }

    @Override
    public void close() {
        client.close();
    }
}
