package io.sierra.server.testing;

import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Base class that gives each test a new server and a connected client. */
public abstract class AbstractServerTest<S extends ServerUnderTest> {
    protected S server;
    protected RespClient client;

    protected abstract S newServer() throws IOException;

    @BeforeEach
    final void start() throws IOException {
        server = newServer();
        client = server.connect();
    }

    @AfterEach
    final void stop() throws IOException {
        client.close();
        server.close();
    }
}
