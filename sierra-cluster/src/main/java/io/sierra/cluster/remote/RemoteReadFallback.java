package io.sierra.cluster.remote;

import io.sierra.storage.read.CountTooExpensiveException;
import io.sierra.storage.read.PartitionLoadingException;
import io.sierra.storage.read.ReadCancellation;
import io.sierra.storage.read.ReaderPoolGuard;
import io.sierra.storage.read.WouldBlockException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;

/** Repeats a read on other replicas after the local files have failed to serve it. */
final class RemoteReadFallback {
    /**
     * How long the remote read may take. A lagging follower needs some time to catch up. The time
     * is short, because waiting is useless if the data is corrupt on every replica.
     */
    private static final Duration TIMEOUT = Duration.ofMillis(500);

    private RemoteReadFallback() {}

    interface RemoteRead<T> {
        T run(Duration timeout) throws IOException;
    }

    /** Returns the result of the remote read, or throws the local failure if there is none. */
    static <T> T after(IOException failure, RemoteRead<T> remote) throws IOException {
        if (!isFaultOfReplica(failure)) {
            throw failure;
        }
        try {
            return remote.run(TIMEOUT);
        } catch (WouldBlockException e) {
            throw e;
        } catch (IOException e) {
            failure.addSuppressed(e);
            throw failure;
        }
    }

    private static boolean isFaultOfReplica(IOException failure) {
        return switch (failure) {
            case WouldBlockException _,
                    ReaderPoolGuard.InArchiveException _,
                    ReadCancellation.AbandonedException _,
                    InterruptedIOException _,
                    CountTooExpensiveException _,
                    PartitionLoadingException _ ->
                    false;
            default -> true;
        };
    }
}
