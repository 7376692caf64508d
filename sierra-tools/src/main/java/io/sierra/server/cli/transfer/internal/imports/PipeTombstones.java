package io.sierra.server.cli.transfer.internal.imports;

import io.sierra.protocol.id.KeyRule;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Collects the tombstones of a pipe for the waiting lines, and warns that the tombstones come too
 * late for the lines that did not wait.
 */
final class PipeTombstones {
    private static final String LATE_ERASURE =
            "this tombstone and later ones do not erase the lines that the import has already"
                    + " stored. If the input contains the contents of erased events, repeat the"
                    + " import with --erase";
    private static final String LATE_EXPIRY =
            "this tombstone and later ones do not remove the lines that the import has already"
                    + " stored. If the input contains expired events, remove them with ETRIM";

    private final PartitionKeyMapper keys;
    private final ImportLog log;
    private final ImportTombstoneIndex index = new ImportTombstoneIndex();
    private final List<ImportBatch.Item> currentBatch = new ArrayList<>();
    private final Set<String> printedWarnings = new HashSet<>();

    /** The first exported line that did not wait. Tombstones cover only exported lines. */
    private long firstStoredLine = Long.MAX_VALUE;

    PipeTombstones(KeyRule keyRule, ImportLog log) {
        this.keys = new PartitionKeyMapper(keyRule);
        this.log = log;
    }

    void add(ImportBatch.Item tombstone) {
        currentBatch.add(tombstone);
    }

    void onStoredWithoutWaiting(List<ImportBatch.Item> items) {
        for (ImportBatch.Item item : items) {
            if (item.event().isExported()) {
                firstStoredLine = Math.min(firstStoredLine, item.location().lineNumber());
            }
        }
    }

    /** Keeps the batch's tombstones only if lines wait, because a pipe may never end. */
    void endBatch(boolean linesWait) {
        for (ImportBatch.Item tombstone : currentBatch) {
            EventFile.Location location = tombstone.location();
            if (linesWait) {
                index.add(location, tombstone.event(), keys);
            }
            String warning =
                    ErasureImporter.isErasureTombstone(tombstone.event())
                            ? LATE_ERASURE
                            : LATE_EXPIRY;
            if (firstStoredLine < location.lineNumber() && printedWarnings.add(warning)) {
                log.warn(location + ": " + warning);
            }
        }
        currentBatch.clear();
    }

    ImportTombstoneIndex index() {
        return index;
    }
}
