package io.sierra.client.internal.projection;

import io.sierra.client.ParkedEvents.Entry;
import io.sierra.client.internal.sql.MissingTableException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Lists and retries the parked events in a checkpoint store. */
public record DeadLetterQueue(CheckpointStore store) {
    public List<Entry> list() {
        return transact(CheckpointStore.Operations::parked).orElse(List.of());
    }

    public void retry(String stream, boolean skipFirst) {
        var unusedResult =
                transact(changes -> {
                    Set<Integer> partitions = new HashSet<>(); // each has its own tombstones
                    for (Entry entry : changes.parked()) {
                        if (entry.stream().equals(stream) && partitions.add(entry.partition())) {
                            if (skipFirst && partitions.size() == 1) {
                                var unused = changes.remove(entry);
                            }
                            changes.retryFirstOf(entry.partition(), stream);
                        }
                    }
                    return true;
                });
    }

    /** Returns an empty result if the tables do not exist, as before a first start. */
    private <T> Optional<T> transact(CheckpointStore.Transaction<T> transaction) {
        try {
            return Optional.of(store.transact(transaction));
        } catch (MissingTableException e) {
            return Optional.empty();
        } catch (Exception e) {
            throw new IllegalStateException("cannot access the parked events: " + e, e);
        }
    }
}
