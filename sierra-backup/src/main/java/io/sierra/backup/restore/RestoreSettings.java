package io.sierra.backup.restore;

import io.sierra.storage.SegmentCodec;
import io.sierra.storage.archive.ArchiveGracePeriod;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The settings of the server that will run on a restored directory.
 *
 * @param coldDirectory {@code archive.directory}; null without cold storage
 * @param isDrill true for a trial copy, which never writes to cold storage
 * @param keepsSequences true to omit the jumps, so that new events may reuse sequences
 */
public record RestoreSettings(
        SegmentCodec codec,
        @Nullable String coldDirectory,
        ArchiveGracePeriod timing,
        boolean isDrill,
        boolean keepsSequences) {
    /** Stores all segments on the local disk, in the format of the backup. */
    public static final RestoreSettings DEFAULT =
            new RestoreSettings(
                    SegmentCodec.NONE,
                    /* coldDirectory= */ null,
                    ArchiveGracePeriod.DEFAULT,
                    /* isDrill= */ false);

    /** Creates the settings of a restore with jumps. */
    public RestoreSettings(
            SegmentCodec codec,
            @Nullable String coldDirectory,
            ArchiveGracePeriod timing,
            boolean isDrill) {
        this(codec, coldDirectory, timing, isDrill, /* keepsSequences= */ false);
    }

    public RestoreSettings withoutSequenceJumps() {
        return new RestoreSettings(
                codec, coldDirectory, timing, isDrill, /* keepsSequences= */ true);
    }

    public boolean isCompressionEnabled() {
        return codec != SegmentCodec.NONE;
    }

    public boolean mayArchive() {
        return coldDirectory != null && !isDrill;
    }

    /** Returns true if a file is in the cold storage that this restore may use. */
    boolean archivesTo(String file) {
        return coldDirectory != null
                && !isDrill
                && Path.of(file).startsWith(Path.of(coldDirectory).toAbsolutePath());
    }
}
