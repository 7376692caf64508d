package io.sierra.client.internal.projection;

import io.sierra.client.ParkedEvents.Entry;
import java.util.List;

/** Lists and retries the parked events in a checkpoint store. */
public record DeadLetterQueue(CheckpointStore store) {
    public List<Entry> list() {
        return transact(CheckpointStore.Operations::parked);
    }

    public void retry(String stream, boolean skipFirst) {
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
