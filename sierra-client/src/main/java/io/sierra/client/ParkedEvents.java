package io.sierra.client;

import io.sierra.client.internal.projection.ProcessorStore;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Events that a processor could not handle, and the later events of their streams. Their contents
 * stay in the event store.
 */
public final class ParkedEvents {

    private final ProcessorStore store;

    ParkedEvents(ProcessorStore store) {
        this.store = store;
    }

    /**
     * A parked event.
     *
     * @param reason the exception and its root cause. If positions are in the event store, only
     *     their classes: the log has the rest. Null: the event is about to be tried again
     */
    public record Entry(
            String stream, int partition, long sequence, UUID id, @Nullable String reason) {}

    /** All parked events; those of one stream are in their order. */
    public List<Entry> list() {
        return transact(ProcessorStore.Changes::parked);
    }

    /**
     * Lets the running processor try the events of a stream again, within a second or two. It reads
     * them anew from the event store. If one fails, it stays parked with those after it.
     */
    public void retry(String stream) {
        retry(stream, /* skipFirst= */ false);
    }

    /** Gives up the first parked event of a stream, and tries the others again. */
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

    private <T> T transact(ProcessorStore.Transaction<T> transaction) {
        try {
            return store.transact(transaction);
        } catch (Exception e) {
            throw new IllegalStateException("cannot access the parked events: " + e, e);
        }
    }
}
