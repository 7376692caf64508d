package io.sierra.storage.log;

import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * The replica configurations in a partition's log, from the last committed one onwards. A
 * configuration takes effect as soon as it is written, and is reverted if its entry is dropped.
 */
public final class ReplicaConfigurationHistory {
    private static final byte[] NONE = {};

    private final Deque<Entry> entries = new ArrayDeque<>();

    private record Entry(long logIndex, byte[] configuration) {}

    /** Adds a configuration, replacing any at or after its log index. */
    public void add(long logIndex, byte[] configuration) {
        dropFrom(logIndex);
        entries.addLast(new Entry(logIndex, configuration));
    }

    /** Drops the configurations at or after this log index. */
    void dropFrom(long logIndex) {
        while (!entries.isEmpty() && entries.getLast().logIndex >= logIndex) {
            entries.removeLast();
        }
    }

    /** Discards configurations superseded by a later one that is committed at this index. */
    void commitUpTo(long logIndex) {
        while (entries.size() > 1) {
            Entry first = entries.removeFirst();
            if (entries.getFirst().logIndex > logIndex) {
                entries.addFirst(first);
                return;
            }
        }
    }

    /** Log index of the last configuration; 0 if there is none. */
    public long lastIndex() {
        Entry last = entries.peekLast();
        return last == null ? 0 : last.logIndex;
    }

    /** Last configuration; empty if there is none. */
    public byte[] last() {
        return configurationOf(entries.peekLast());
    }

    /** Returns the log index of the configuration in effect at the given index, or 0 if none. */
    long indexAt(long logIndex) {
        Entry valid = at(logIndex);
        return valid == null ? 0 : valid.logIndex;
    }

    /** Returns the configuration in effect at the given index, or an empty array if none. */
    byte[] validAt(long logIndex) {
        return configurationOf(at(logIndex));
    }

    private @Nullable Entry at(long logIndex) {
        Entry valid = null;
        for (Entry entry : entries) {
            if (entry.logIndex <= logIndex) {
                valid = entry;
            }
        }
        return valid;
    }

    private static byte[] configurationOf(@Nullable Entry entry) {
        return entry == null ? NONE : entry.configuration;
    }
}
