package io.sierra.storage.log;

import io.sierra.storage.segment.Checkpoint;
import io.sierra.storage.segment.FrameReader;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Follows the log of one partition from frame to frame, in the order of the files. Knows its end,
 * and the entries there that are not confirmed yet.
 *
 * <p>An entry belongs to the log if it fits the entry before it: index, sequence and chain go on
 * there, and its term is not lower. It follows the last one, or replaces one that is not confirmed
 * and all after that: <b>the later frame in the file wins, whatever its term</b>, since a leader
 * may have to put back an entry of a lower term than the one that it replaces. A confirmed entry is
 * never replaced.
 *
 * <p>Confirmations are known from three places: the frames themselves, which carry the partition's
 * watermark of their time ({@link #confirmBelow}); the checkpoint of the next segment, which names
 * confirmed ends ({@link #moveTo}); and, while the store is open, the replicas ({@link
 * #confirmUpTo}).
 *
 * @param <E> part of an entry that is kept until it is confirmed
 */
public final class LogFollower<E extends LogFollower.Entry> {
    private final int partitionId;
    private final Deque<E> unconfirmed = new ArrayDeque<>();
    private long lastLogIndex;
    private long lastTerm;

    /** Term of the last confirmed entry: the log falls back to it if all after it is dropped. */
    private long confirmedTerm;

    private long nextSequence;
    private int digest;

    /** An entry that is not confirmed. */
    public interface Entry {
        /** 1-based index in the log. */
        long logIndex();

        /** The same index, except for lost entries: one frame may stand for several. */
        long lastLogIndex();

        /** Term of the leader that made it. */
        long term();

        /** Sequence of its first event, or of the next one if it has none. */
        long firstSequence();

        /** Exclusive end of its sequences. */
        long endSequence();

        /** Digest of the entry before. */
        int chain();
    }

    /** An entry reduced to its place in the log. */
    public record Place(
            long logIndex,
            long lastLogIndex,
            long term,
            long firstSequence,
            long endSequence,
            int chain)
            implements Entry {
        /** Place of the entry that the reader stands at. */
        public static Place of(FrameReader entry) {
            return new Place(
                    entry.logIndex(),
                    entry.lastLogIndex(),
                    entry.term(),
                    entry.firstSequence(),
                    entry.endSequence(),
                    entry.chain());
        }
    }

    /** Nothing of the partition has been seen yet. */
    public LogFollower(int partitionId) {
        this.partitionId = partitionId;
    }

    /** Partition whose log this is. */
    public int partitionId() {
        return partitionId;
    }

    /** Index of the last entry, 0 if there is none. */
    public long lastLogIndex() {
        return lastLogIndex;
    }

    /** Term of the last entry. */
    public long lastTerm() {
        return lastTerm;
    }

    /** Sequence of the next event. */
    public long nextSequence() {
        return nextSequence;
    }

    /** Digest that the next entry carries as its chain. */
    public int digest() {
        return digest;
    }

    /** Index of the last confirmed entry, 0 if there is none. */
    public long confirmedIndex() {
        E first = unconfirmed.peekFirst();
        return first == null ? lastLogIndex : first.logIndex() - 1;
    }

    /** Reason why an entry neither follows the last one nor replaces one, null if it does. */
    public @Nullable String misfitOf(FrameReader entry) {
        if (entry.logIndex() <= lastLogIndex && replacedBy(entry) != null) {
            return null;
        }
        if (entry.logIndex() != lastLogIndex + 1) {
            return misfit("log index", lastLogIndex + 1, entry.logIndex());
        }
        if (entry.firstSequence() != nextSequence) {
            return misfit("sequence", nextSequence, entry.firstSequence());
        }
        if (entry.chain() != digest) {
            return misfit("chain", Integer.toHexString(digest), Integer.toHexString(entry.chain()));
        }
        return entry.term() < lastTerm ? misfit("term", lastTerm, entry.term()) : null;
    }

    /** The unconfirmed entry that this one can replace, or null. */
    private @Nullable E replacedBy(FrameReader entry) {
        long termBefore = confirmedTerm;
        for (E held : unconfirmed) {
            if (held.logIndex() == entry.logIndex()) {
                return held.firstSequence() == entry.firstSequence()
                                && held.chain() == entry.chain()
                                && termBefore <= entry.term()
                        ? held
                        : null;
            }
            termBefore = held.term();
        }
        return null;
    }

    /** Reason why a checkpoint's position cannot be the confirmed end, null if it can be. */
    public @Nullable String misfitOf(Checkpoint.Position position) {
        long index = lastLogIndex;
        long sequence = nextSequence;
        int chain = digest;
        for (E held : unconfirmed) {
            if (held.logIndex() == position.lastLogIndex() + 1) {
                index = position.lastLogIndex();
                sequence = held.firstSequence();
                chain = held.chain();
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
     * Takes an entry that fits: it follows the last one, or replaces an unconfirmed one and all
     * after that.
     *
     * @param entryDigest digest that the next entry carries as its chain
     */
    public void take(E entry, int entryDigest) {
        dropFrom(entry.logIndex());
        assert entry.logIndex() == lastLogIndex + 1 : "gap in the log of " + partitionId;
        assert entry.firstSequence() == nextSequence : "gap in the sequences of " + partitionId;
        assert entry.term() >= lastTerm : "term would fall in " + partitionId;
        unconfirmed.addLast(entry);
        advancePast(entry, entryDigest);
    }

    /** Goes on after an entry, whether it fits or not. All before it is taken for confirmed. */
    public void jumpBehind(E entry, int entryDigest) {
        unconfirmed.clear();
        advancePast(entry, entryDigest);
        confirmedTerm = lastTerm;
    }

    private void advancePast(E entry, int entryDigest) {
        lastLogIndex = entry.lastLogIndex();
        lastTerm = entry.term();
        nextSequence = entry.endSequence();
        digest = entryDigest;
    }

    /**
     * Drops the unconfirmed entries from an index on.
     *
     * @throws IllegalStateException if that index is confirmed: it may have been acknowledged
     */
    public void dropFrom(long logIndex) {
        if (logIndex <= confirmedIndex()) {
            throw new IllegalStateException(
                    "entry %d of partition %d is committed and cannot be dropped"
                            .formatted(logIndex, partitionId));
        }
        while (!unconfirmed.isEmpty() && unconfirmed.getLast().logIndex() >= logIndex) {
            E dropped = unconfirmed.removeLast();
            E last = unconfirmed.peekLast();
            lastLogIndex = dropped.logIndex() - 1;
            lastTerm = last == null ? confirmedTerm : last.term();
            nextSequence = dropped.firstSequence();
            digest = dropped.chain();
        }
    }

    /** Moves to a checkpoint's position. All before it is confirmed, all after it is dropped. */
    public void moveTo(Checkpoint.Position position) {
        unconfirmed.clear();
        lastLogIndex = position.lastLogIndex();
        lastTerm = position.lastTerm();
        confirmedTerm = lastTerm;
        nextSequence = position.nextSequence();
        digest = position.digest();
    }

    /**
     * Confirms the entries up to this index, inclusive.
     *
     * @param confirmed is given each of them, in their order
     */
    public void confirmUpTo(long logIndex, Consumer<? super E> confirmed) {
        E entry = unconfirmed.peekFirst();
        while (entry != null && entry.lastLogIndex() <= logIndex) {
            confirmed.accept(entry);
            unconfirmed.removeFirst();
            confirmedTerm = entry.term();
            entry = unconfirmed.peekFirst();
        }
    }

    /**
     * Confirms the entries that a watermark proves: those up to the last one with events below it.
     * An entry without events has no sequence of its own, so only a later one can prove it.
     *
     * @param sequence exclusive
     * @param confirmed is given each of them, in their order
     */
    public void confirmBelow(long sequence, Consumer<? super E> confirmed) {
        long index = 0;
        for (E entry : unconfirmed) {
            if (entry.endSequence() > sequence) {
                break;
            }
            if (entry.endSequence() > entry.firstSequence()) {
                index = entry.lastLogIndex();
            }
        }
        confirmUpTo(index, confirmed);
    }

    /**
     * Confirms the entries that the next checkpoint calls confirmed, and drops the others: they are
     * dead, or are repeated after that checkpoint. If there is no checkpoint, or it does not fit,
     * all of them are confirmed.
     *
     * @param confirmed is given each of them, in their order
     */
    public void endAt(Checkpoint.@Nullable Position position, Consumer<? super E> confirmed) {
        if (position != null && misfitOf(position) == null) {
            dropFrom(position.lastLogIndex() + 1);
        }
        confirmUpTo(lastLogIndex, confirmed);
    }

    /** A copy of the unconfirmed entries, in their order. */
    public List<E> unconfirmed() {
        return List.copyOf(unconfirmed);
    }

    /** Replaces what is kept of an unconfirmed entry. */
    public void replace(E entry, E by) {
        int size = unconfirmed.size();
        for (int i = 0; i < size; i++) { // once around
            E held = unconfirmed.removeFirst();
            unconfirmed.addLast(held == entry ? by : held);
        }
    }

    /** Exclusive end of the sequences of confirmed entries. */
    public long confirmedSequence() {
        E first = unconfirmed.peekFirst();
        return first == null ? nextSequence : first.firstSequence();
    }

    /**
     * End of the log, as a checkpoint would tell it if all of it were confirmed.
     *
     * @param damaged whether entries of the partition are lost
     */
    public Checkpoint.Position position(boolean damaged) {
        return new Checkpoint.Position(
                partitionId,
                digest,
                lastLogIndex,
                lastTerm,
                nextSequence,
                /* watermark= */ nextSequence,
                damaged);
    }

    /**
     * The confirmed end, as a checkpoint that begins here names it.
     *
     * @param damaged whether entries of the partition are lost
     */
    public Checkpoint.Position confirmedPosition(boolean damaged) {
        E first = unconfirmed.peekFirst();
        return new Checkpoint.Position(
                partitionId,
                first == null ? digest : first.chain(),
                confirmedIndex(),
                confirmedTerm,
                confirmedSequence(),
                /* watermark= */ confirmedSequence(),
                damaged);
    }
}
