package io.sierra.server.cli.transfer.internal.imports;

import io.sierra.protocol.id.KeyRule;
import io.sierra.server.cli.transfer.internal.remote.ReconnectingClient;
import io.sierra.server.cli.transfer.internal.remote.StreamBounds;
import java.io.IOException;
import java.util.List;

/** Finds versions that go back in a pipe, which is not validated in advance. */
final class PipeVersionCheck {
    private final ImportOptions options;
    private final KeyRule keyRule;
    private final ReimportDetector reimports;
    private final ImportLog log;
    private LineConflicts versions;

    PipeVersionCheck(
            ImportOptions options, KeyRule keyRule, ReimportDetector reimports, ImportLog log) {
        this.options = options;
        this.keyRule = keyRule;
        this.reimports = reimports;
        this.log = log;
        this.versions = new LineConflicts(options, keyRule, 0, 1);
    }

    /** Notes the line's version; returns false if the version does not increase. */
    boolean advances(ImportBatch.Item item) {
        if (!options.checksVersionOf(item.event())) {
            return true;
        }
        if (versions.sizeBytes() > ImportValidator.TABLE_BYTES) {
            log.warn(
                    item.location()
                            + ": too many streams to compare further versions with earlier lines;"
                            + " import a file instead of a pipe");
            versions = new LineConflicts(options, keyRule, 0, 1);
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
