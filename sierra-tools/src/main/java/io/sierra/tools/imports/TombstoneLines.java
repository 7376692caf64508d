package io.sierra.tools.imports;

import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.tools.format.EventLine;
import java.util.Set;

/** Recognizes the tombstones (records of erasures and trims) among the lines of an import file. */
final class TombstoneLines {
    private static final Set<String> EXPIRY_EVENT_NAMES =
            Set.of(Expiry.Trim.EVENT_NAME, Expiry.Prefix.EVENT_NAME);

    private TombstoneLines() {}

    static boolean isErasure(EventLine line) {
        return line.name().equals(Tombstone.EVENT_NAME) && line.streamId().equals(Tombstone.STREAM);
    }

    /** Returns true if a trim or a retention policy wrote the tombstone. */
    static boolean isExpiry(EventLine line) {
        return EXPIRY_EVENT_NAMES.contains(line.name()) && line.streamId().equals(Tombstone.STREAM);
    }
}
