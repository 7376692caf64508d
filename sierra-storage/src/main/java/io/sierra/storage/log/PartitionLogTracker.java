package io.sierra.storage.log;

import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentCheckpoint;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the end and the uncommitted suffix of one partition's log, as frames are read in file
 * order.
 *
 * <p>An entry fits the log if its index, sequence and chain continue the previous entry, and its
 * term is not lower. It either follows the last entry, or replaces an uncommitted entry and all
 * later entries. <b>The later frame in the file wins, whatever its term</b>, because a leader may
 * have to restore an entry with a lower term. A committed entry is never replaced.
 *
 * <p>Commits are learned from the watermark in each frame ({@link #commitBelowSequence}), from the
 * next segment's checkpoint ({@link #resetTo}), and at run time from replication ({@link
 * #commitUpTo}).
 *
 * @param <E> the data that is kept for an entry until it is committed
 */
public final class PartitionLogTracker<E extends PartitionLogTracker.Entry> {
    private final int partitionId;
    private final Deque<E> unconfirmed = new ArrayDeque<>();
    private long lastLogIndex;
    private long lastTerm;

    /** Term of the last committed entry; becomes the last term if the whole suffix is dropped. */
    private long committedTerm;

    private long nextSequence;
    private int digest;

    /** An uncommitted log entry. */
    public interface Entry {
        /** 1-based index in the log. */
        long logIndex();

        /** Equals {@link #logIndex}, unless the frame covers several lost or expired entries. */
        long lastLogIndex();

        /** Term of the leader that created the entry. */
        long term();

        /** Sequence of the entry's first event, or of the next event if the entry has none. */
        long firstSequence();

        /** Exclusive end of the entry's sequences. */
        long endSequence();

        /** Digest of the previous entry. */
        int chain();
    }

    /** An entry reduced to its position in the log. */
    public record Place(
            long logIndex,
            long lastLogIndex,
            long term,
            long firstSequence,
            long endSequence,
            int chain)
            implements Entry {
        /** Returns the position of the reader's current entry. */
        public static Place of(FrameReader entry) {
            return new Place(
                    entry.logIndex(),
                    entry.lastLogIndex(),
                    entry.term(),
                    entry.firstSequence(),
                    entry.endSequence(),
                    entry.chainDigest());
        }
    }

    /** Starts with an empty log. */
    public PartitionLogTracker(int partitionId) {
        this.partitionId = partitionId;
    }

    public int partitionId() {
        return partitionId;
    }

    /** Index of the last entry, 0 if there is none. */
    public long lastLogIndex() {
        return lastLogIndex;
    }

    public long lastTerm() {
        return lastTerm;
    }

    public long nextSequence() {
        return nextSequence;
    }

    /** Returns the last entry's digest, which the next entry stores as its chain value. */
    public int lastDigest() {
        return digest;
    }

    /** Index of the last committed entry, 0 if there is none. */
    public long committedIndex() {
        E first = unconfirmed.peekFirst();
        return first == null ? lastLogIndex : first.logIndex() - 1;
    }

    /** Returns why the entry neither follows nor replaces an entry, or null if it fits the log. */
    public @Nullable String mismatchReason(FrameReader entry) {
        if (entry.logIndex() <= lastLogIndex && replacedBy(entry) != null) {
            return null;
        }
        if (entry.logIndex() != lastLogIndex + 1) {
            return misfit("log index", lastLogIndex + 1, entry.logIndex());
        }
        if (entry.firstSequence() != nextSequence) {
            return misfit("sequence", nextSequence, entry.firstSequence());
        }
        if (entry.chainDigest() != digest) {
            return misfit(
                    "chain", Integer.toHexString(digest), Integer.toHexString(entry.chainDigest()));
        }
        return entry.term() < lastTerm ? misfit("term", lastTerm, entry.term()) : null;
    }

    /** Returns the uncommitted entry that the given entry can replace, or null. */
    private @Nullable E replacedBy(FrameReader entry) {
        long termBefore = committedTerm;
        for (E pending : unconfirmed) {
            if (pending.logIndex() == entry.logIndex()) {
                return pending.firstSequence() == entry.firstSequence()
                                && pending.chain() == entry.chainDigest()
                                && termBefore <= entry.term()
                        ? pending
                        : null;
            }
            termBefore = pending.term();
        }
        return null;
    }

    /** Returns why a checkpoint's position cannot be the log's committed end, or null if it can. */
    public @Nullable String mismatchReason(SegmentCheckpoint.Position position) {
        long index = lastLogIndex;
        long sequence = nextSequence;
        int chain = digest;
        for (E pending : unconfirmed) {
            if (pending.logIndex() == position.lastLogIndex() + 1) {
                index = position.lastLogIndex();
                sequence = pending.firstSequence();
                chain = pending.chain();
                break;
            }
        }
        if (position.lastLogIndex() != index) {
            return misfit("last log index", index, position.lastLogIndex());
        }
        if (position.nextSequence() != sequence) {
            return misfit("next sequence", sequence, position.nextSequence());
        }
        return position.digest() == chain
                ? null
                : misfit(
                        "digest",
                        Integer.toHexString(chain),
                        Integer.toHexString(position.digest()));
    }

    private String misfit(String what, Object expected, Object actual) {
        return "%s of partition %d should be %s but is %s"
                .formatted(what, partitionId, expected, actual);
    }

    /**
     * Appends an entry that fits the log, replacing any uncommitted entries from its index on.
     *
     * @param entryDigest the entry's digest, which the next entry stores as its chain value
     */
    public void append(E entry, int entryDigest) {
        truncateFrom(entry.logIndex());
        assert entry.logIndex() == lastLogIndex + 1 : "gap in the log of partition " + partitionId;
        assert entry.firstSequence() == nextSequence
                : "gap in the sequences of partition " + partitionId;
        assert entry.term() >= lastTerm
                : "the term must not decrease in the log of partition " + partitionId;
        unconfirmed.addLast(entry);
        advancePast(entry, entryDigest);
    }

    /** Appends an entry even after a gap, and treats all earlier entries as committed. */
    public void appendAfterGap(E entry, int entryDigest) {
        unconfirmed.clear();
        advancePast(entry, entryDigest);
        committedTerm = lastTerm;
    }

    private void advancePast(E entry, int entryDigest) {
        lastLogIndex = entry.lastLogIndex();
        lastTerm = entry.term();
        nextSequence = entry.endSequence();
        digest = entryDigest;
    }

    /**
     * Drops the uncommitted entries from an index on.
     *
     * @throws IllegalStateException if that index is committed, and so may have been acknowledged
     */
    public void truncateFrom(long logIndex) {
        if (logIndex <= committedIndex()) {
            throw new IllegalStateException(
                    "entry %d of partition %d is committed and cannot be dropped"
                            .formatted(logIndex, partitionId));
        }
        while (!unconfirmed.isEmpty() && unconfirmed.getLast().logIndex() >= logIndex) {
            E dropped = unconfirmed.removeLast();
            E last = unconfirmed.peekLast();
            lastLogIndex = dropped.logIndex() - 1;
            lastTerm = last == null ? committedTerm : last.term();
            nextSequence = dropped.firstSequence();
            digest = dropped.chain();
        }
    }

    /** Moves to a checkpoint's position, committing earlier entries and dropping later entries. */
    public void resetTo(SegmentCheckpoint.Position position) {
        unconfirmed.clear();
        lastLogIndex = position.lastLogIndex();
        lastTerm = position.lastTerm();
        committedTerm = lastTerm;
        nextSequence = position.nextSequence();
        digest = position.digest();
    }

    /** Commits the entries up to and including the index, passing each to {@code confirmed}. */
    public void commitUpTo(long logIndex, Consumer<? super E> confirmed) {
        E entry = unconfirmed.peekFirst();
        while (entry != null && entry.lastLogIndex() <= logIndex) {
            confirmed.accept(entry);
            unconfirmed.removeFirst();
            committedTerm = entry.term();
            entry = unconfirmed.peekFirst();
        }
    }

    /**
     * Commits up to the last entry that has events below the watermark {@code sequence}, passing
     * each entry to {@code confirmed}. An entry without events commits only with a later entry.
     */
    public void commitBelowSequence(long sequence, Consumer<? super E> confirmed) {
        long index = 0;
        for (E entry : unconfirmed) {
            if (entry.endSequence() > sequence) {
                break;
            }
            if (entry.endSequence() > entry.firstSequence()) {
                index = entry.lastLogIndex();
            }
        }
        commitUpTo(index, confirmed);
    }

    /**
     * Commits the entries up to the next segment's checkpoint, passing each to {@code confirmed},
     * and drops the rest, which were replaced or copied to that segment. Commits all entries if the
     * position is null or does not fit.
     */
    public void endSegmentAt(
            SegmentCheckpoint.@Nullable Position position, Consumer<? super E> confirmed) {
        if (position != null && mismatchReason(position) == null) {
            truncateFrom(position.lastLogIndex() + 1);
        }
        commitUpTo(lastLogIndex, confirmed);
    }

    /** Returns a copy of the uncommitted entries, in log order. */
    public List<E> uncommittedEntries() {
        return List.copyOf(unconfirmed);
    }

    /** Replaces the data that is kept for an uncommitted entry. */
    @SuppressWarnings("ReferenceEquality") // another entry may have equal data
    public void replace(E entry, E by) {
        int size = unconfirmed.size();
        for (int i = 0; i < size; i++) { // rotates the deque once
            E pending = unconfirmed.removeFirst();
            unconfirmed.addLast(pending == entry ? by : pending);
        }
    }

    /** Returns the exclusive end of the committed sequences. */
    public long committedSequence() {
        E first = unconfirmed.peekFirst();
        return first == null ? nextSequence : first.firstSequence();
    }

    /**
     * Returns the end of the log as a checkpoint position, as if all entries were committed.
     *
     * @param corrupted true if the partition has lost entries
     */
    public SegmentCheckpoint.Position endPosition(boolean corrupted) {
        return new SegmentCheckpoint.Position(
                partitionId,
                digest,
                lastLogIndex,
                lastTerm,
                nextSequence,
                /* watermark= */ nextSequence,
                corrupted);
    }

    /**
     * Returns the committed end of the log as a checkpoint position.
     *
     * @param corrupted true if the partition has lost entries
     */
    public SegmentCheckpoint.Position committedPosition(boolean corrupted) {
        E first = unconfirmed.peekFirst();
        return new SegmentCheckpoint.Position(
                partitionId,
                first == null ? digest : first.chain(),
                committedIndex(),
                committedTerm,
                committedSequence(),
                /* watermark= */ committedSequence(),
                corrupted);
    }
}
