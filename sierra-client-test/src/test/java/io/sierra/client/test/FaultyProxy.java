package io.sierra.client.test;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.sierra.server.testing.ThreadGate;
import io.sierra.testing.TcpProxy;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** A proxy that can also freeze its traffic, and make the server look like an older release. */
final class FaultyProxy extends TcpProxy {
    /** Blocks all traffic while closed, so that the node appears frozen. */
    final ThreadGate gate = new ThreadGate();

    /** If true, {@code EFEED} is renamed, so that the server appears not to have it. */
    volatile boolean hidesFeed;

    /** Like {@link #hidesFeed}, for the option {@code FIELDS}. */
    volatile boolean hidesFields;

    final AtomicInteger requestsWithFields = new AtomicInteger();

    FaultyProxy(InetSocketAddress server) throws IOException {
        super(List.of(server));
        start();
    }

    @Override
    protected void beforeCopy(byte[] buffer, int length) {
        gate.pass();
        String data = new String(buffer, 0, length, ISO_8859_1);
        int feed = hidesFeed ? data.indexOf("EFEED") : -1;
        if (feed >= 0) {
            buffer[feed] = '_';
        }
        int fields = data.indexOf("\nFIELDS\r");
        if (fields >= 0) {
            requestsWithFields.incrementAndGet();
            if (hidesFields) {
                buffer[fields + 1] = '_';
            }
        }
    }

    @Override
    public void close() throws IOException {
        super.close();
        gate.open();
    }
}
