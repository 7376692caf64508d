package io.sierra.client.test;

import java.io.IOException;
import java.io.UncheckedIOException;

/** Exposes the package-private in-memory server to tests in other packages. */
public final class InMemoryNode implements AutoCloseable {
    private final MemoryServer server;

    public InMemoryNode() {
        try {
            server = new MemoryServer();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the address as {@code host:port}. */
    public String address() {
        return server.address();
    }

    @Override
    public void close() {
        server.close();
    }
}
