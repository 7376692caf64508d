package io.sierra.server.testing;

import java.io.IOException;
import java.net.InetSocketAddress;

/** A server under test, backed by either a fake or a real node. */
public interface ServerUnderTest extends AutoCloseable {

    InetSocketAddress address();

    default RespClient connect() throws IOException {
        return new RespClient(address());
    }

    @Override
    void close() throws IOException;
}
