package io.sierra.client.test;

import io.sierra.client.SierraClient;
import io.sierra.server.testing.RealServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;

/** An empty store with a client, for tests that run against both kinds of store. */
final class StoreUnderTest implements AutoCloseable {
    final InetSocketAddress address;
    final SierraClient client;

    private final Stopper stopper;

    private interface Stopper {
        void stop() throws IOException;
    }

    StoreUnderTest(boolean isReal) throws IOException {
        int port;
        if (isReal) {
            RealServer server = new RealServer();
            port = server.address().getPort();
            stopper = server::close;
        } else {
            InMemoryServer server = new InMemoryServer();
            port = Integer.parseInt(server.address().replaceFirst(".*:", ""));
            stopper = server::close;
        }
        address = new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), port);
        client = TestStore.open("127.0.0.1:" + port);
    }

    @Override
    public void close() throws IOException {
        client.close();
        stopper.stop();
    }
}
