package io.sierra.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.CorruptFileException;
import io.sierra.storage.io.Device;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.util.Collection;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Lists the uncommitted entries that a restore has replaced with padding. The backup's copies still
 * have these entries, so a repair needs the list to leave them out.
 */
public final class RemovedEntriesFile {
    public static final String PATH = "removed-entries";

    private RemovedEntriesFile() {}

    /** Identifies an entry at its offset, because a leader may send the same entry again. */
    public static String formatLine(FrameReader entry) {
        return entry.partitionId() + " " + entry.fileOffset() + " " + entry.digest();
    }

    public static void write(Device store, Collection<String> lines) throws IOException {
        ChecksummedFile.write(store, PATH, String.join("\n", lines).getBytes(US_ASCII));
    }

    /** Returns no lines if the file does not exist. */
    public static Set<String> read(Device store) throws IOException {
        if (!store.exists(PATH)) {
            return Set.of();
        }
        try {
            return new String(ChecksummedFile.read(store, PATH), US_ASCII)
                    .lines()
                    .collect(Collectors.toSet());
        } catch (CorruptFileException e) {
            throw new IOException(
                    store.describe(PATH)
                            + " is corrupt: delete the file, and accept that a repair may bring"
                            + " back uncommitted events from the backup",
                    e);
        }
    }
}
