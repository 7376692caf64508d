package io.sierra.storage.archive;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Cold storage settings: where old segments move, and when.
 *
 * @param directory a directory outside the store that contains a file named {@value
 *     ColdStorageRoot#MARKER}; null to move nothing
 * @param after the age, counted from its sealing, at which a segment moves
 */
public record ArchiveOptions(@Nullable String directory, Duration after) {
    /** Moves no segments. Segments that are already in cold storage stay there. */
    public static final ArchiveOptions OFF = new ArchiveOptions(null, Duration.ZERO);

    public ArchiveOptions {
        if (after.isNegative()) {
            throw new IllegalArgumentException(
                    "the age at which segments move to cold storage (after) must not be negative: "
                            + after);
        }
    }
}
