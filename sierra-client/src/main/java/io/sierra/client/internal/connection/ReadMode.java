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
 *
 * @param isLocal true if queries may be stale
 * @param isLegacy true for a cluster node of 0.10.0, which answers plain reads from its own data
 */
public record ReadMode(boolean isLocal, boolean isLegacy) {
    /** Returns true if a call is current only after an {@code EPSEQ} of its partitions. */
    boolean needsBarriers(RemoteCall<?> call) {
        return isLegacy && mustBeCurrent(call);
    }

    /** Returns true if a call is current only between {@code READWRITE} and {@code READONLY}. */
    boolean needsSwitch(RemoteCall<?> call) {
        return isLocal && !isLegacy && mustBeCurrent(call);
    }

    private boolean mustBeCurrent(RemoteCall<?> call) {
        return call.isPlainRead && !(isLocal && call.isQuery);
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
            isLocal = mode.isLocal();
            return mode;
        }

        private ReadMode negotiate(RespConnection connection, RespValue.Dictionary hello)
                throws IOException {
            if (!hello.entries().containsKey("node")) { // a single server is always current
                return new ReadMode(/* isLocal= */ false, /* isLegacy= */ false);
            }
            if (!hello.entries().containsKey("reads")) {
                return new ReadMode(/* isLocal= */ prefersLocal, /* isLegacy= */ true);
            }
            boolean readsLocally =
                    hello.text("reads").equals("local")
                            || (prefersLocal && requestLocalReads(connection));
            return new ReadMode(/* isLocal= */ readsLocally, /* isLegacy= */ false);
        }

        /** Returns false if the user lacks the permission, which 0.10.0 did not ask for. */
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
