package io.sierra.crash;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Appends {@link NumberedEvent}s, and retries each transaction until it succeeds. Not thread-safe.
 */
final class NumberedEventWriter implements AutoCloseable {
    static final int STREAMS = 100;

    private static final int MAX_TRANSACTION_EVENTS = 60;

    private final FailoverClient client;
    private final SplittableRandom random;
    private final long[] nextVersions = new long[STREAMS];

    NumberedEventWriter(FailoverClient client, SplittableRandom random) {
        this.client = client;
        this.random = random;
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
        String tag = "{" + stream + "}";
        List<Object> command = new ArrayList<>(List.of("EMAPPEND", tag));
        for (int i = 0; i < events; i++) {
            command.addAll(
                    new NumberedEvent("größe-" + tag, nextVersions[stream]++).appendArguments());
        }
        client.callWithRetry(command);
    }

    @Override
    public void close() {
        client.close();
    }
}
