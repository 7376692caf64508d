package io.sierra.tools.imports;

import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamBounds;
import java.io.IOException;
import java.util.List;

/**
 * Detects stream versions that do not increase during an import from a pipe, which, unlike a file,
 * is not validated in advance.
 */
final class PipedVersionOrderCheck {
    private final ImportOptions options;
    private final PartitionKeyRule keyRule;
    private final ReimportDetector reimports;
    private final ImportProgressReporter log;
    private LineConflictDetector versions;

    PipedVersionOrderCheck(
            ImportOptions options,
            PartitionKeyRule keyRule,
            ReimportDetector reimports,
            ImportProgressReporter log) {
        this.options = options;
        this.keyRule = keyRule;
        this.reimports = reimports;
        this.log = log;
        this.versions = new LineConflictDetector(options, keyRule, 0, 1);
    }

    /** Notes the line's version; returns false if the version does not increase. */
    boolean advances(ImportBatch.Item item) {
        if (!options.checksVersionOf(item.event())) {
            return true;
        }
        if (versions.sizeBytes() > ImportFileValidator.TABLE_BYTES) {
            log.warn(
                    item.location()
                            + ": too many streams to compare further versions with earlier lines;"
                            + " import a file instead of a pipe");
            versions = new LineConflictDetector(options, keyRule, 0, 1);
        }
        return versions.advances(item.event());
    }

    /** Returns true if the line's event is stored or has expired. Send all earlier lines first. */
    boolean isRepeat(ImportBatch.Item item, ReconnectingClient link) throws IOException {
        if (ExistingEventIdProbe.isStored(item.event(), link)) {
            return true;
        }
        return reimports.wasReached(item)
                && StreamBounds.of(List.of(item.event().streamRef()), link).values().stream()
                        .anyMatch(StreamBounds::hasLostEvents);
    }
}
