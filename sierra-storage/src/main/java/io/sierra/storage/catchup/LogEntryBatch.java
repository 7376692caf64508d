package io.sierra.storage.catchup;

import io.sierra.storage.segment.EncodedEntry;
import java.util.List;

/**
 * Consecutive committed log entries of one partition, read into memory to be sent to a lagging
 * replica.
 *
 * @param firstIndex may lie inside the first entry, if that entry is a run
 * @param entries empty if the entry at {@code firstIndex} could not be read
 */
record LogEntryBatch(
        int partitionId, long firstIndex, List<EncodedEntry> entries, long lengthBytes) {
    long lastIndex() {
        return entries.isEmpty() ? firstIndex : entries.getLast().lastLogIndex();
    }

    boolean covers(long logIndex) {
        return firstIndex <= logIndex && logIndex <= lastIndex();
    }

    /** Returns the entries from an index on. Only the first entry may exceed {@code maxBytes}. */
    List<EncodedEntry> from(long logIndex, int maxBytes) {
        int start = positionOf(logIndex);
        int end = start;
        for (long bytes = 0; end < entries.size(); end++) {
            bytes += entries.get(end).lengthBytes();
            if (end > start && bytes > maxBytes) {
                break;
            }
        }
        return entries.subList(start, end);
    }

    private int positionOf(long logIndex) {
        // Runs span several indexes, so the entry is at this position or an earlier position.
        int position = Math.clamp(logIndex - firstIndex, 0, Math.max(0, entries.size() - 1));
        while (position > 0 && entries.get(position).logIndex() > logIndex) {
            position--;
        }
        return position;
    }
}
