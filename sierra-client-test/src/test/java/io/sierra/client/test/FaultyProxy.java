package io.sierra.client.test;

import io.sierra.server.testing.ThreadGate;
import io.sierra.testing.TcpProxy;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;

/** A proxy that can also freeze its traffic. */
final class FaultyProxy extends TcpProxy {
    /** Blocks all traffic while closed, so that the node appears frozen. */
    final ThreadGate gate = new ThreadGate();

    FaultyProxy(InetSocketAddress server) throws IOException {
        super(List.of(server));
        start();
    }

    @Override
    protected void beforeCopy(byte[] buffer, int length) {
        gate.pass();
    }

    @Override
    public void close() throws IOException {
        super.close();
        gate.open();
    }
}
