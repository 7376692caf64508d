package io.sierra.client.internal.connection;

import io.sierra.client.internal.Published;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * How a connection reads. If the application or the node has chosen local reads, only the
 * application's queries are local, because a stale lookup could make a processor skip an event.
 */
public enum ReadMode {
    CURRENT,

    /** Queries may be stale. */
    LOCAL;

    /** Returns true if a call is current only between {@code READWRITE} and {@code READONLY}. */
    boolean needsSwitch(RemoteCall<?> call) {
        return this == LOCAL && call.isPlainRead && !call.isQuery;
    }

    /** Selects the mode of each new connection of a client. Thread-safe. */
    public static final class Selector {
        private static final System.Logger LOG = System.getLogger("io.sierra.client");

        private final boolean prefersLocal;
        private final AtomicBoolean hasWarned = new AtomicBoolean();

        /** Written by the thread that opens a connection. */
        @Published private volatile boolean isLocal;

        Selector(boolean prefersLocal) {
            this.prefersLocal = prefersLocal;
        }

        /** Returns true if the newest connection answers queries locally. */
        boolean isLocal() {
            return isLocal;
        }

        ReadMode select(RespConnection connection, RespValue.Dictionary hello) throws IOException {
            ReadMode mode = negotiate(connection, hello);
            isLocal = mode == LOCAL;
            return mode;
        }

        private ReadMode negotiate(RespConnection connection, RespValue.Dictionary hello)
                throws IOException {
            if (!hello.entries().containsKey("node")) { // a single server is always current
                return CURRENT;
            }
            boolean readsLocally =
                    hello.text("reads").equals("local")
                            || (prefersLocal && requestLocalReads(connection));
            return readsLocally ? LOCAL : CURRENT;
        }

        /** Returns false if the user lacks the permission. */
        private boolean requestLocalReads(RespConnection connection) throws IOException {
            if (!(connection.call("READONLY") instanceof RespValue.Failed error)) {
                return true;
            }
            if (!error.code().equals("NOPERM")) {
                throw new IOException(error.message());
            }
            if (!hasWarned.getAndSet(true)) {
                LOG.log(Level.WARNING, "localReads() has no effect: {0}", error.message());
            }
            return false;
        }
    }
}
