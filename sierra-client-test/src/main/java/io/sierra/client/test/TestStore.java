package io.sierra.client.test;

import io.sierra.client.SierraClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Creates clients for tests. Each client gets its own in-memory store, which is discarded on close,
 * unless the environment variable {@code SIERRA_TEST_NODES} names real servers.
 */
public final class TestStore {
    private static final String VARIABLE = "SIERRA_TEST_NODES";

    /** The command that moves the clock of an in-memory store. */
    static final String ADVANCE = "TESTSTORE.ADVANCE";

    private TestStore() {}

    /** Returns a connected client, which the caller must close. */
    public static SierraClient open() {
        return open(System.getenv(VARIABLE));
    }

    /**
     * Returns a client of an in-memory store whose clock moves only with {@link #advance}. The
     * clock of other in-memory stores is the real time plus all advances.
     */
    public static SierraClient openFrozen() {
        long nowMillis = System.currentTimeMillis();
        return connect(new InMemoryEventStore(() -> nowMillis));
    }

    /**
     * Moves the clock of a client's in-memory store ahead. The events of the deadlines that become
     * due are stored before this method returns, and new events get the later time.
     *
     * @throws IllegalStateException if the client is connected to a real server
     */
    public static void advance(SierraClient client, Duration time) {
        if (time.isNegative()) {
            throw new IllegalArgumentException("time must not be negative, but got " + time);
        }
        try {
            var unused = client.command(ADVANCE, time.toMillis()).join();
        } catch (CompletionException e) {
            throw new IllegalStateException(
                    "only the clock of an open in-memory store can be moved; is "
                            + VARIABLE
                            + " set?",
                    e.getCause());
        }
    }

    /** Connects to comma-separated addresses, or to a new in-memory store if they are null. */
    static SierraClient open(@Nullable String nodes) {
        if (nodes != null) {
            return SierraClient.builder().nodes(nodes.split(",", -1)).connect();
        }
        return connect(new InMemoryEventStore());
    }

    private static SierraClient connect(InMemoryEventStore store) {
        try {
            InMemoryServer server = new InMemoryServer(store);
            return SierraClient.builder().nodes(server.address()).onClose(server::close).connect();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
