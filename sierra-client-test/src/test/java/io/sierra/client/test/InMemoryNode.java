package io.sierra.client.test;

import java.io.IOException;
import java.io.UncheckedIOException;

/** Exposes the package-private in-memory server to tests in other packages. */
public final class InMemoryNode implements AutoCloseable {
    private final InMemoryServer server;

    public InMemoryNode() {
        this(new InMemoryEventStore());
    }

    private InMemoryNode(InMemoryEventStore store) {
        try {
            server = new InMemoryServer(store);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Returns a node whose store needs no thread, because a simulation runs one thread at a time.
     */
    public static InMemoryNode forSimulation(int partitions) {
        return new InMemoryNode(
                new InMemoryEventStore(partitions) {
                    @Override
                    void submit(Runnable message) {
                        message.run();
                    }
                });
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
