package io.sierra.tools.imports;

import io.sierra.protocol.id.PartitionKeyRule;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Collects the tombstones (records of erasures and trims) of a piped import, to apply them to the
 * lines that are still buffered. Warns that they come too late for the lines that are already
 * stored.
 */
final class PipedTombstoneCollector {
    private static final String LATE_ERASURE =
            "this tombstone and later ones do not erase the lines that the import has already"
                    + " stored. If the input contains the contents of erased events, repeat the"
                    + " import with --erase";
    private static final String LATE_EXPIRY =
            "this tombstone and later ones do not remove the lines that the import has already"
                    + " stored. If the input contains expired events, remove them with ETRIM";

    private final PartitionKeyMapper keys;
    private final ImportProgressReporter log;
    private final ImportTombstoneIndex index = new ImportTombstoneIndex();
    private final List<ImportBatch.Item> currentBatch = new ArrayList<>();
    private final Set<String> printedWarnings = new HashSet<>();

    /** The first exported line that did not wait. Tombstones cover only exported lines. */
    private long firstStoredLine = Long.MAX_VALUE;

    PipedTombstoneCollector(PartitionKeyRule keyRule, ImportProgressReporter log) {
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
            ImportFileReader.Location location = tombstone.location();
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
