package io.sierra.cluster.partition;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The local log of a partition, as the replication protocol sees it. Writes need not be durable
 * until {@link PartitionReplica#onSynced} reports them.
 *
 * <p>A <i>run</i> is a single entry that replaces consecutive expired entries of one term (rule
 * X5). The replaced entries keep their indexes, so any index argument may lie inside a run, except
 * in {@link #write}.
 */
public interface ReplicaLog {
    /** The fields of a log entry that the replication protocol needs. */
    interface Entry {
        /** Returns the term of the leader that wrote this entry. */
        long term();

        /** Returns the voters if this is a CONFIG entry; otherwise null. */
        @Nullable VoterConfiguration configuration();

        /** Returns the encoded size of this entry in a message. */
        int lengthBytes();

        /** Returns a received entry in a form that outlives the handling of its message. */
        default Entry retained() {
            return this;
        }

        /** Returns true for a lost run, whose term is only a lower bound (rule L1). */
        default boolean isLost() {
            return false;
        }

        /** Returns true for a lost run that no entry followed at its repair (rule L4). */
        default boolean hasEstimatedEnd() {
            return false;
        }

        /** Returns how many log indexes this entry covers: 1, except for a run. */
        default long indexCount() {
            return 1;
        }

        /**
         * Returns this expired range without its first indexes; the log recomputes its hash chain.
         *
         * @param indexes how many to drop: at least one, and fewer than {@link #indexCount}
         */
        default Entry withoutFirst(long indexes) {
            throw new IllegalStateException(
                    "only an entry that spans several log indexes can be shortened");
        }
    }

    /** Returns the term and index of the last entry. */
    TermIndex end();

    /** Returns the last index of any expired or lost run, even of length 1; 0 if there is none. */
    default long lastExpiredOrLostIndex() {
        return 0;
    }

    /** Returns an index after which the log has no accepted loss (rule M8). */
    default long acceptedLossUpperBound() {
        return 0;
    }

    /** Returns true if the entry is in a lost run. May read the disk. */
    default boolean isLost(long index) {
        return false;
    }

    /** Returns the first index of the lost runs with a guessed end that end the log, or 0 (L7). */
    default long firstEstimatedLostIndex() {
        return 0;
    }

    /** Returns true if the last CONFIG entry is known to be in a lost run (rule L5). */
    default boolean isConfigurationLost() {
        return false;
    }

    /** Returns true if an uncommitted entry has the last index and the digest of a lost run. */
    default boolean hasEntryMatchingEndOf(Entry lostRun) {
        return false;
    }

    /** Returns the entries as they may be sent. */
    default List<Entry> prepareForSending(List<Entry> entries) {
        return entries;
    }

    /** Term of the entry at this index; 0 at index 0, negative if it is lost or unreadable. */
    long termAt(long index);

    /** Like {@link #termAt}, but negative if the disk would have to be read for it. */
    default long cachedTermAt(long index) {
        return termAt(index);
    }

    /**
     * Returns true if {@link #entriesFrom} needs no long search for this index. Otherwise the log
     * searches in the background, and the replica is flushed afterwards.
     */
    default boolean isEntryReadyToRead(long index) {
        return true;
    }

    /** Returns the number of the segment with this entry, or -1 if the entry is recent. */
    default int oldSegmentNumberOf(long index) {
        return -1;
    }

    /** Like {@link #isEntryReadyToRead}, but for {@link #termAt}. */
    default boolean isTermReadyToRead(long index) {
        return true;
    }

    /**
     * Returns as many entries from this index as fit in one message; empty if they are unreadable.
     * If the index lies inside a run, the first entry is the remainder of that run. Only the first
     * entry can be a lost run.
     */
    List<Entry> entriesFrom(long index);

    /** Like {@link #entriesFrom(long)}; a probe reads only one entry from the disk. */
    default List<Entry> entriesFrom(long index, boolean isProbe) {
        return entriesFrom(index);
    }

    /**
     * Writes entries at this index, replacing the existing entry and all later entries (rule D4).
     *
     * @return the number of entries written, counting a run as one; fewer than given if the disk is
     *     full; negative if they do not chain to the preceding entry although its term matches
     */
    int write(long index, List<Entry> entries);

    /**
     * Returns false if committed entries that arrive in bulk must wait for disk space (rule S5).
     *
     * @param isUrgent whether a quorum may come to depend on the entries
     */
    default boolean hasDiskSpaceForCatchUp(List<Entry> entries, boolean isUrgent) {
        return true;
    }

    /** Returns true if there is disk space for the START entry of a new term. */
    default boolean hasDiskSpaceToLead() {
        return true;
    }

    /** Appends the START entry of a new term; returns false if the disk is full. */
    boolean writeTermStart(long term);

    /** Appends a CONFIG entry; returns false if the disk is full. */
    boolean writeConfiguration(long term, VoterConfiguration configuration);

    /** Returns the contents of the last CONFIG entry, committed or not (rule M1). */
    VoterConfiguration configuration();

    long configurationIndex();

    /** Commits all entries up to this index, which makes them visible to readers. */
    void commitUpTo(long index);
}
