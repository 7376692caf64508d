package io.sierra.cluster.partition;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The log of a partition on this node, as its protocol sees it. Writes need not be durable before
 * {@link PartitionReplica#onSynced} says so.
 *
 * <p>A <i>run</i> is one entry that stands for several of one term whose events have expired (rule
 * X5). They keep their indexes, so any index given here may lie within a run, except that of {@link
 * #write}.
 */
public interface ReplicaLog {
    /** Fields of an entry that the protocol reads. */
    interface Entry {
        /** Term of the leader that wrote it. */
        long term();

        /** Content of a CONFIG entry; null in others. */
        @Nullable Configuration configuration();

        /** Length of the entry in a message. */
        int lengthBytes();

        /** Number of indexes that it takes: one, unless it is a run. */
        default long span() {
            return 1;
        }

        /**
         * The rest of a run. The log that writes it chains it to its own last entry.
         *
         * @param indexes to leave out: at least one, and fewer than {@link #span}
         */
        default Entry withoutFirst(long indexes) {
            throw new IllegalStateException("only a run can be cut");
        }
    }

    /** Position of the last entry. */
    LogPoint end();

    /** Last index of the last run, even of one that stands for a single entry; 0 without runs. */
    default long lastGoneIndex() {
        return 0;
    }

    /** Term of the entry at this index; 0 at index 0, negative if it cannot be read. */
    long termAt(long index);

    /** Like {@link #termAt}, but negative if the disk would have to be read for it. */
    default long knownTermAt(long index) {
        return termAt(index);
    }

    /**
     * Whether {@link #entriesFrom} this index needs no long search. If it does, the log searches
     * meanwhile, and the replica is flushed afterwards.
     */
    default boolean isAtHand(long index) {
        return true;
    }

    /** The same for {@link #termAt}. */
    default boolean isTermAtHand(long index) {
        return true;
    }

    /**
     * Some entries from this index on, as many as fit into a message. None if they cannot be read.
     * Of a run that begins before the index, the first one is the rest.
     */
    List<Entry> entriesFrom(long index);

    /**
     * Writes entries at this index. They replace what is there and all after it (rule D4).
     *
     * @return number of entries written, a run counting as one; fewer if there is no room for more,
     *     negative if they do not fit although the entry before them has the right term
     */
    int write(long index, List<Entry> entries);

    /** Whether there is room for the entry that begins a leadership. */
    default boolean hasRoomToLead() {
        return true;
    }

    /** Appends the entry that begins a leadership; false if there is no room for it. */
    boolean writeStart(long term);

    /** Appends a list of members; false if there is no room for it. */
    boolean writeConfiguration(long term, Configuration configuration);

    /** Content of the last CONFIG entry, confirmed or not (rule M1). */
    Configuration configuration();

    /** Index of the last CONFIG entry. */
    long configurationIndex();

    /** Marks everything up to this index as confirmed, so that readers see it. */
    void confirm(long index);
}
