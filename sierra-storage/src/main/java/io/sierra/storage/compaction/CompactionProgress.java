package io.sierra.storage.compaction;

import org.jspecify.annotations.Nullable;

/**
 * The progress of one bucket's compaction. Applications receive it as an {@code EraseStatus}, which
 * describes the fields.
 */
public record CompactionProgress(
        int pending, int segmentsLeft, long oldestMillis, @Nullable String problem) {
    /** Prefix of a problem text that names a stream. */
    public static final String CORRUPTION_PREFIX = "damage keeps in the files ";
}
