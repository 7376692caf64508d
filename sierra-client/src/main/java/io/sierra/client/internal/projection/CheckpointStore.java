package io.sierra.client.internal.projection;

import io.sierra.client.ParkedEvents;
import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.resp.StoredEvent;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Transactional storage for the state of one event processor: its checkpoint in each partition,
 * which event types and streams those checkpoints cover, and its parked (dead-lettered) events.
 */
public interface CheckpointStore {
    /** Runs a transaction, whose changes are stored atomically unless it throws. */
    <T> T transact(Transaction<T> transaction) throws Exception;

    /**
     * Returns a recent summary of the stored state. The processor's thread calls this once a
     * second.
     */
    default Summary poll() throws Exception {
        return transact(Summary::of);
    }

    /** Returns true if storing a checkpoint is too costly for passing only filtered events. */
    default boolean defersSkips() {
        return false;
    }

    /**
     * What a processor watches for changes.
     *
     * @param positions the stored positions, by partition
     * @param parked the number of parked events
     */
    record Summary(
            SelectionRegistry selections,
            Map<Integer, Long> positions,
            int parked,
            List<ParkedEvents.Entry> toRetry) {
        static Summary of(Operations changes) throws Exception {
            int parked = changes.countParked();
            return new Summary(
                    changes.selections(),
                    changes.positions(),
                    parked,
                    parked == 0 ? List.of() : changes.toRetry());
        }
    }

    /** Returns true if the server has rewound the checkpoints since a reset. May wait briefly. */
    default boolean awaitRewind(String reset) throws InterruptedException {
        return false;
    }

    /** Records a handled or parked event, which makes the next checkpoint worth storing. */
    default void onHandled(StoredEvent event) {}

    /** Stores any buffered checkpoints, drops cached state, and pauses background polling. */
    default void flush() throws Exception {}

    @FunctionalInterface
    interface Transaction<T> {
        T run(Operations changes) throws Exception;
    }

    /** The operations that are available inside a transaction. */
    interface Operations {
        /** Returns the next sequence to handle, for each partition that has a checkpoint. */
        Map<Integer, Long> positions() throws Exception;

        /** Returns the checkpoints after concurrent updates finish, and locks them until commit. */
        default Map<Integer, Long> lockPositions() throws Exception {
            return positions();
        }

        /** Returns the selections, possibly as of the start of the transaction. */
        SelectionRegistry selections() throws Exception;

        /** Returns the most recently committed selections. */
        default SelectionRegistry latestSelections() throws Exception {
            return selections();
        }

        /** Returns the most recently committed selections, and locks them until commit. */
        default SelectionRegistry lockSelections() throws Exception {
            return selections();
        }

        /** Replaces the selections, which the caller must have locked. */
        void setSelections(SelectionRegistry selections) throws Exception;

        /** Creates a checkpoint at sequence 0. */
        void begin(int partition) throws Exception;

        /** Compares and sets a checkpoint. Returns false if it is no longer {@code from}. */
        boolean move(int partition, long from, long to) throws Exception;

        /**
         * Returns the checkpoint that was last recorded for its anchor, or null. Older clients and
         * operators change positions without updating it.
         */
        @Nullable AnchoredCheckpoint anchor(int partition) throws Exception;

        /** Makes room for a partition's anchor, which {@link #anchor} then returns as the start. */
        default void createAnchor(int partition) throws Exception {}

        /** Records a checkpoint's anchor. The caller must have moved the position. */
        void setAnchor(int partition, AnchoredCheckpoint checkpoint) throws Exception;

        /** Returns the text that is stored under a key, or an empty string. */
        String note(String key) throws Exception;

        /** Stores a text under a key of letters. The caller must have locked the selections. */
        void setNote(String key, String text) throws Exception;

        /** Returns all parked events, ordered by partition and sequence. */
        List<ParkedEvents.Entry> parked() throws Exception;

        int countParked() throws Exception;

        /** Returns the parked events that are marked for retry by a null reason. */
        List<ParkedEvents.Entry> toRetry() throws Exception;

        /** Returns the first parked event of a stream. */
        Optional<ParkedEvents.Entry> firstOf(int partition, String stream) throws Exception;

        /** Parks an event, or replaces its reason. */
        void park(ParkedEvents.Entry entry) throws Exception;

        /** Removes a parked event. Returns false if it was already removed. */
        boolean remove(ParkedEvents.Entry entry) throws Exception;

        /** Marks the first parked event of a stream for retry, if there is one. */
        default void retryFirstOf(int partition, String stream) throws Exception {
            Optional<ParkedEvents.Entry> first = firstOf(partition, stream);
            if (first.isPresent() && remove(first.get())) { // else handled concurrently
                park(DeadLetterFactory.withReason(first.get(), /* reason= */ null));
            }
        }
    }
}
