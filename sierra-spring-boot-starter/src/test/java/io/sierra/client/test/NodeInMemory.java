package io.sierra.client.test;

import java.io.IOException;
import java.io.UncheckedIOException;

/** A store in memory with an address, for tests in other packages. */
public final class NodeInMemory implements AutoCloseable {
    private final MemoryServer server;

    /** Starts it. */
    public NodeInMemory() {
        try {
            server = new MemoryServer();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Its host and port. */
    public String address() {
        return server.address();
    }

    @Override
    public void close() {
        server.close();
    }
}
