package io.sierra.storage.archive;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Where old segments go, and when.
 *
 * @param directory outside of the store, with a file named {@value Archiver#MARKER} in it; null if
 *     none is moved
 * @param after time from the end of a segment until it is moved
 */
public record ArchiveOptions(@Nullable String directory, Duration after) {
    /** Nothing is moved; what is in an archive stays there. */
    public static final ArchiveOptions OFF = new ArchiveOptions(null, Duration.ZERO);

    public ArchiveOptions {
        if (after.isNegative()) {
            throw new IllegalArgumentException("after must not be negative: " + after);
        }
    }
}
