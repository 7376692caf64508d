package io.sierra.cluster.replica;

import io.sierra.cluster.partition.ReplicaLog;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Caches the tail of a partition's log: entries not yet on disk and, on a leader, the entries that
 * followers need next. Older entries are read from disk.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class LogTailCache {
    private final long maxBytes;

    /** The cached entries, starting at position {@link #start}; earlier elements are null. */
    private final List<@Nullable ReplicatedEntry> entries = new ArrayList<>();

    private int start;

    /** Log index of the first entry in memory. */
    private long firstIndex = 1;

    private long bytes;

    /** Creates a cache that keeps at most {@code maxBytes} of entries that are already on disk. */
    LogTailCache(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Stores an entry at an index, replacing any existing entry and all later entries. */
    void put(long logIndex, ReplicatedEntry entry) {
        long end = firstIndex + size();
        if (logIndex > end || logIndex < firstIndex) {
            clear();
            firstIndex = logIndex;
        } else {
            while (firstIndex + size() > logIndex) {
                bytes -= Objects.requireNonNull(entries.removeLast()).heapBytes();
            }
        }
        entries.add(entry);
        bytes += entry.heapBytes();
    }

    /** Replaces each entry with an equivalent one, such as a copy without erased contents. */
    void replaceAll(UnaryOperator<ReplicatedEntry> replacement) {
        for (int i = start; i < entries.size(); i++) {
            ReplicatedEntry old = Objects.requireNonNull(entries.get(i));
            ReplicatedEntry entry = replacement.apply(old);
            entries.set(i, entry);
            bytes += entry.heapBytes() - old.heapBytes();
        }
    }

    /** Returns true if any entry only refers to its frame in a segment. */
    boolean hasReference() {
        return entries.stream().anyMatch(entry -> entry != null && entry.encoded().isReference());
    }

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
        return Objects.requireNonNull(entries.get(start + (int) (logIndex - firstIndex)));
    }

    /** Returns entries from an index on, up to {@code maxMessageBytes} but at least one. */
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

    /** After a disk write, evicts fully replicated entries, then the oldest over the size limit. */
    void onWritten(long sharedIndex) {
        while (size() > 0 && (firstIndex <= sharedIndex || bytes > maxBytes)) {
            bytes -= at(firstIndex).heapBytes();
            entries.set(start, null);
            start++;
            firstIndex++;
        }
        if (start > entries.size() / 2) {
            entries.subList(0, start).clear();
            start = 0;
        }
    }
}
