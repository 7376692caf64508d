package io.sierra.storage.clone;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the node and data directory from which a clone is copied. File versions are comparable
 * only within one source.
 */
public record CloneSource(int node, long incarnation, UUID storeId, int bucketCount) {
    String encode() {
        return node + " " + incarnation + " " + storeId + " " + bucketCount;
    }

    /** Returns null if the text is corrupt. */
    static @Nullable CloneSource decode(String text) {
        String[] words = text.split(" ", -1);
        try {
            return words.length != 4
                    ? null
                    : new CloneSource(
                            Integer.parseInt(words[0]),
                            Long.parseLong(words[1]),
                            UUID.fromString(words[2]),
                            Integer.parseInt(words[3]));
        } catch (IllegalArgumentException _) {
            return null;
        }
    }
}
