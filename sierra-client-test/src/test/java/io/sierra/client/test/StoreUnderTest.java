package io.sierra.client.test;

import io.sierra.client.SierraClient;
import io.sierra.server.testing.RealServer;
import io.sierra.testing.ScaledTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.stream.Stream;

/** An empty store with a client, for tests that run against both kinds of store. */
final class StoreUnderTest implements AutoCloseable {
    final InetSocketAddress address;
    final SierraClient client;

    private final Stopper stopper;

    private interface Stopper {
        void stop() throws IOException;
    }

    /** Returns {@code isReal} for a {@link ScaledTest}: the server only at full scale. */
    static Stream<Boolean> kinds() {
        return Stream.of(TestScale.isFull());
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
