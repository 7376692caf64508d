package io.sierra.protocol.reply;

import io.sierra.protocol.id.PartitionKey;
import java.util.List;

/** Outcome of an append. */
public sealed interface AppendResult {

    /**
     * The events are committed: durable on a quorum and visible to readers.
     *
     * @param firstPartitionSequence sequence of the first event; the rest follow without gaps
     * @param events in the order of the command
     */
    record Appended(
            PartitionKey partitionKey,
            int partitionId,
            long firstPartitionSequence,
            List<AppendedEvent> events)
            implements AppendResult {

        /** Returns the result for {@code count} events, starting at index {@code first}. */
        public Appended part(int first, int count) {
            return new Appended(
                    partitionKey,
                    partitionId,
                    firstPartitionSequence + first,
                    events.subList(first, first + count));
        }
    }

    /** The append was rejected or failed. */
    record Refused(Failure failure) implements AppendResult {}
}
