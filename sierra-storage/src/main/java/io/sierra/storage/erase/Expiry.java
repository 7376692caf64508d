package io.sierra.storage.erase;

import java.util.List;

/**
 * The additional fields of a tombstone ({@link Tombstone}) that makes events expire. Expired events
 * are always the oldest of their stream, so readers can search for the first remaining event.
 */
public sealed interface Expiry {
    /**
     * Expiry of the oldest events of one stream.
     *
     * @param isAll true if the stream is deleted, so that its next event starts a new generation
     * @param snapshotsEnd the stream's snapshots below this partition sequence expire as well
     */
    record Trim(boolean isAll, long snapshotsEnd) implements Expiry {
        /** Event name of a trim tombstone. */
        public static final String EVENT_NAME = "StreamTrimmed";
    }

    /**
     * Expiry of the events in a sequence range whose stream names start with a prefix. Streams
     * whose names start with {@code $} are never affected, except deadline records by their own
     * prefix.
     *
     * @param except excluded streams: exact names, and prefixes that end with {@code *}
     */
    record Prefix(String prefix, List<String> except) implements Expiry {
        /** Event name of a prefix tombstone. */
        public static final String EVENT_NAME = "PrefixExpired";

        public Prefix {
            except = List.copyOf(except);
        }
    }
}
