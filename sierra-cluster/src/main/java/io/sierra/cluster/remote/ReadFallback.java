package io.sierra.cluster.remote;

import io.sierra.storage.read.CountRefusedException;
import io.sierra.storage.read.ElsewhereException;
import io.sierra.storage.read.LongRead;
import io.sierra.storage.read.PartitionLoadingException;
import io.sierra.storage.read.SharedThreads;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;

/** Repeats a read on other replicas after the local files have failed to serve it. */
final class ReadFallback {
    /**
     * How long the remote read may take. A lagging follower needs some time to catch up. The time
     * is short, because waiting is useless if the data is corrupt on every replica.
     */
    private static final Duration TIMEOUT = Duration.ofMillis(500);

    private ReadFallback() {}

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
        } catch (ElsewhereException e) {
            throw e;
        } catch (IOException e) {
            failure.addSuppressed(e);
            throw failure;
        }
    }

    private static boolean isFaultOfReplica(IOException failure) {
        return switch (failure) {
            case ElsewhereException _,
                    SharedThreads.InArchiveException _,
                    LongRead.AbandonedException _,
                    InterruptedIOException _,
                    CountRefusedException _,
                    PartitionLoadingException _ ->
                    false;
            default -> true;
        };
    }
}
