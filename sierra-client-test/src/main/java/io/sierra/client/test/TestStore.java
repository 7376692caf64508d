package io.sierra.client.test;

import io.sierra.client.SierraClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * Creates clients for tests. Each client gets its own in-memory store, which is discarded on close,
 * unless the environment variable {@code SIERRA_TEST_NODES} names real servers.
 */
public final class TestStore {
    private static final String VARIABLE = "SIERRA_TEST_NODES";

    private TestStore() {}

    /** Returns a connected client, which the caller must close. */
    public static SierraClient open() {
        return open(System.getenv(VARIABLE));
    }

    /** Connects to comma-separated addresses, or to a new in-memory store if they are null. */
    static SierraClient open(@Nullable String nodes) {
        if (nodes != null) {
            return SierraClient.builder().nodes(nodes.split(",", -1)).connect();
        }
        try {
            MemoryServer server = new MemoryServer();
            return SierraClient.builder().nodes(server.address()).onClose(server::close).connect();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
