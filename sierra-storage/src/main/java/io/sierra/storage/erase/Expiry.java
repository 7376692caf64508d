package io.sierra.storage.erase;

import java.util.List;

/**
 * What an order that lets events expire says beyond an {@link Erasure}. Expired events are always
 * the oldest ones of their stream: readers search for the first one that is left.
 */
public sealed interface Expiry {
    /** End of the name of the stream that has the snapshots of another one. */
    String SNAPSHOTS_SUFFIX = "~";

    /**
     * Expiry of the oldest events of one stream.
     *
     * @param isAll whether the stream's life ends: its next event begins a new one
     * @param snapshotsEnd exclusive end of the sequences whose snapshots of the stream expire, too
     */
    record Trim(boolean isAll, long snapshotsEnd) implements Expiry {
        /** Name of such an order. */
        public static final String EVENT_NAME = "StreamTrimmed";
    }

    /**
     * Expiry of events in a range of sequences, by the beginning of their streams' names. It never
     * concerns names that begin with {@code $}.
     *
     * @param except streams that it leaves alone: names, and prefixes that end with {@code *}
     */
    record Prefix(String prefix, List<String> except) implements Expiry {
        /** Name of such an order. */
        public static final String EVENT_NAME = "PrefixExpired";

        public Prefix {
            except = List.copyOf(except);
        }
    }
}
