package io.sierra.cluster.replica;

import io.sierra.cluster.partition.ReplicaLog;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * The last entries of a partition's log, in memory: those that the disk does not have yet, and on a
 * leader those that the other replicas get next. Older ones are read from the disk again.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class RecentEntries {
    private final long maxBytes;

    /** Entries in memory from {@link #start} on; those before it are forgotten. */
    private final List<ReplicatedEntry> entries = new ArrayList<>();

    private int start;

    /** Log index of the first entry in memory. */
    private long firstIndex = 1;

    private long bytes;

    /**
     * Begins without entries.
     *
     * @param maxBytes limit of the entries that are kept although the disk has them
     */
    RecentEntries(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Puts an entry at an index, in the place of the one there and all after it. */
    void put(long logIndex, ReplicatedEntry entry) {
        long end = firstIndex + size();
        if (logIndex > end || logIndex < firstIndex) {
            clear();
            firstIndex = logIndex;
        } else {
            while (firstIndex + size() > logIndex) {
                bytes -= entries.removeLast().lengthBytes();
            }
        }
        entries.add(entry);
        bytes += entry.lengthBytes();
    }

    /** Replaces each entry by another one that stands for the same. */
    void replaceAll(UnaryOperator<ReplicatedEntry> replacement) {
        for (int i = start; i < entries.size(); i++) {
            ReplicatedEntry entry = replacement.apply(entries.get(i));
            bytes += entry.lengthBytes() - entries.set(i, entry).lengthBytes();
        }
    }

    /** Forgets all entries. */
    void clear() {
        entries.clear();
        start = 0;
        bytes = 0;
    }

    private int size() {
        return entries.size() - start;
    }

    boolean has(long logIndex) {
        return logIndex >= firstIndex && logIndex < firstIndex + size();
    }

    private ReplicatedEntry at(long logIndex) {
        return entries.get(start + (int) (logIndex - firstIndex));
    }

    /**
     * Entries from an index on.
     *
     * @param maxMessageBytes limit of their length; the first may be longer
     */
    List<ReplicaLog.Entry> from(long logIndex, int maxMessageBytes) {
        List<ReplicaLog.Entry> found = new ArrayList<>();
        long length = 0;
        for (long index = logIndex; has(index); index++) {
            ReplicatedEntry entry = at(index);
            length += entry.lengthBytes();
            if (!found.isEmpty() && length > maxMessageBytes) {
                break;
            }
            found.add(entry);
        }
        return found;
    }

    /**
     * Forgets entries that no other replica waits for, and the oldest if there are too many, as all
     * are on disk now.
     *
     * @param sharedIndex index up to which none does
     */
    void onWritten(long sharedIndex) {
        while (size() > 0 && (firstIndex <= sharedIndex || bytes > maxBytes)) {
            bytes -= entries.get(start).lengthBytes();
            start++;
            firstIndex++;
        }
        if (start > entries.size() / 2) {
            entries.subList(0, start).clear();
            start = 0;
        }
    }
}
