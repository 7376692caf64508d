package io.sierra.client.internal.projection;

import io.sierra.client.ParkedEvents;
import io.sierra.client.resp.StoredEvent;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Keeps the positions, the selections and the parked events of one processor. */
public interface ProcessorStore {
    /** Stores all changes, or none if an exception is thrown. */
    <T> T transact(Transaction<T> transaction) throws Exception;

    /** Notes that an event was handled, so that the position after it is worth storing. */
    default void onHandled(StoredEvent event) {}

    /** Stores what waits for that. */
    default void flush() throws Exception {}

    /** Reads and changes that belong together. */
    @FunctionalInterface
    interface Transaction<T> {
        T run(Changes changes) throws Exception;
    }

    /** Reads and changes of a transaction. */
    interface Changes {
        /** Next sequence to handle, by partition; without those that were never begun. */
        Map<Integer, Long> positions() throws Exception;

        /**
         * The same after all moves that have begun; others wait for the end of this transaction.
         */
        default Map<Integer, Long> lockPositions() throws Exception {
            return positions();
        }

        /** The selections, perhaps as they were when the transaction began. */
        Selections selections() throws Exception;

        /** The selections as they are now. */
        default Selections latestSelections() throws Exception {
            return selections();
        }

        /** The same; other transactions that call this wait for the end of this one. */
        default Selections lockSelections() throws Exception {
            return selections();
        }

        /** Replaces the selections, which are locked. */
        void setSelections(Selections selections) throws Exception;

        /** Begins a partition at position 0. */
        void begin(int partition) throws Exception;

        /** Moves a position; returns false if it is another one by now. */
        boolean move(int partition, long from, long to) throws Exception;

        /** All parked events, by partition and sequence. */
        List<ParkedEvents.Entry> parked() throws Exception;

        int countParked() throws Exception;

        /** The parked events that are to be tried again: those without a reason. */
        List<ParkedEvents.Entry> toRetry() throws Exception;

        /** The first parked event of a stream. */
        Optional<ParkedEvents.Entry> firstOf(int partition, String stream) throws Exception;

        /** Parks an event, or changes why it is parked. */
        void park(ParkedEvents.Entry entry) throws Exception;

        /** Removes a parked event; returns false if that was done before. */
        boolean remove(ParkedEvents.Entry entry) throws Exception;

        /** Lets the first parked event of a stream be tried again, if there is one. */
        default void retryFirstOf(int partition, String stream) throws Exception {
            Optional<ParkedEvents.Entry> first = firstOf(partition, stream);
            if (first.isPresent() && remove(first.get())) { // else it was handled meanwhile
                park(ParkedEntries.withReason(first.get(), /* reason= */ null));
            }
        }
    }
}
