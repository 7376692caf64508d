package io.sierra.storage;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.stream.IntStream;

/**
 * Ports for nodes that tests stop and start again. A port that is merely free could be taken by the
 * tests of another process meanwhile, so each process has a range of its own. It listens at the
 * last port of the range until it ends, as the crash tests do.
 */
public final class TestPorts {
    private static final int FIRST = 20_000;

    /** Below the ports that the system gives to connections. */
    private static final int END = 32_000;

    private static final int RANGE = 200;

    /** Distance to the second port of a node without keys. */
    private static final int SECOND = 97;

    private static final ServerSocket CLAIM = claimRange();

    private static int next;

    private TestPorts() {}

    private static ServerSocket claimRange() {
        for (int last = FIRST + RANGE - 1; last < END; last += RANGE) {
            try {
                return listen(last);
            } catch (IOException _) {
                // The range is another process's.
            }
        }
        throw new IllegalStateException("all ports from " + FIRST + " to " + END + " are taken");
    }

    /** The first of some free ports in a row, whose second ports are free, too. */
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
        try (ServerSocket _ = listen(port)) {
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    private static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    }
}
