package io.sierra.client;

import io.sierra.client.internal.projection.CheckpointStore;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The dead-letter queue of a {@link Processor}: events whose handler kept failing, and all later
 * events of their streams. Only references are parked; the contents stay in the event store.
 */
public final class ParkedEvents {

    private final CheckpointStore store;

    ParkedEvents(CheckpointStore store) {
        this.store = store;
    }

    /**
     * A reference to a parked event.
     *
     * @param reason the exception and its root cause, or null if a retry is pending. If checkpoints
     *     are kept in the event store, only the exceptions' class names are given, and the log has
     *     the rest
     */
    public record Entry(
            String stream, int partition, long sequence, UUID id, @Nullable String reason) {}

    /** Returns all parked events, ordered by partition and sequence. */
    public List<Entry> list() {
        return transact(CheckpointStore.Operations::parked);
    }

    /**
     * Asks the running processor to retry the parked events of a stream, which happens within about
     * two seconds. If an event fails again, it stays parked together with the later events.
     */
    public void retry(String stream) {
        retry(stream, /* skipFirst= */ false);
    }

    /** Discards the first parked event of a stream, and retries the remaining events. */
    public void skipFirst(String stream) {
        retry(stream, /* skipFirst= */ true);
    }

    private void retry(String stream, boolean skipFirst) {
        transact(changes -> {
            for (Entry entry : changes.parked()) {
                if (entry.stream().equals(stream)) {
                    if (skipFirst) {
                        var unused = changes.remove(entry);
                    }
                    changes.retryFirstOf(entry.partition(), stream);
                    break;
                }
            }
            return true;
        });
    }

    private <T> T transact(CheckpointStore.Transaction<T> transaction) {
        try {
            return store.transact(transaction);
        } catch (Exception e) {
            throw new IllegalStateException("cannot access the parked events: " + e, e);
        }
    }
}
