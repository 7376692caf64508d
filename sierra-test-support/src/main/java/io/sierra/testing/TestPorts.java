package io.sierra.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.stream.IntStream;

/**
 * Ports for servers that start slowly or restart. Another test process could take a merely free
 * port in between, so each process claims a range by listening on the range's last port.
 */
public final class TestPorts {
    private static final int FIRST = 20_000;

    /** Exclusive end of the ports used, below the operating system's ephemeral range. */
    private static final int END = 32_000;

    private static final int RANGE = 200;

    /** Offset of the second port that a node without encryption keys uses. */
    private static final int SECOND = 97;

    private static final ServerSocket CLAIM = claimRange();

    private static int next;

    private TestPorts() {}

    private static ServerSocket claimRange() {
        for (int last = FIRST + RANGE - 1; last < END; last += RANGE) {
            try {
                return listen(last);
            } catch (IOException e) {
                // Another process has claimed this range.
            }
        }
        throw new IllegalStateException("all ports from " + FIRST + " to " + END + " are taken");
    }

    /** Returns the first of {@code count} consecutive free ports with free second ports. */
    public static synchronized int forNodes(int count) {
        for (int attempt = 0; attempt < SECOND; attempt++) {
            next = next + count > SECOND ? 0 : next;
            int first = CLAIM.getLocalPort() - RANGE + 1 + next;
            next += count;
            if (IntStream.range(first, first + count)
                    .allMatch(port -> isFree(port) && isFree(port + SECOND))) {
                return first;
            }
        }
        throw new IllegalStateException("no ports are free below " + CLAIM.getLocalPort());
    }

    private static boolean isFree(int port) {
        try {
            listen(port).close();
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    }
}
