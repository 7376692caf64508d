package io.sierra.tools.imports;

import io.sierra.tools.format.EventLine;
import io.sierra.tools.format.SnapshotLine;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** A dry run of an import: compares the file's lines with the server before anything is stored. */
final class ImportDryRun {
    private final ReconnectingClient link;
    private final ImportFileSummary prescan;
    private final ReimportDetector reimports;
    private final boolean canExpire;
    private final SnapshotMismatchPredictor predictor = new SnapshotMismatchPredictor();

    /** Creates a dry run. Unless events can expire, only streams with snapshots are compared. */
    ImportDryRun(
            ReconnectingClient link,
            ImportFileSummary prescan,
            ReimportDetector reimports,
            boolean canExpire) {
        this.link = link;
        this.prescan = prescan;
        this.reimports = reimports;
        this.canExpire = canExpire;
    }

    void compare(List<ImportBatch.Item> batch) throws IOException {
        List<ImportBatch.Item> items =
                batch.stream().filter(item -> needsComparison(item.event())).toList();
        List<StreamRef> streams = items.stream().map(item -> item.event().streamRef()).toList();
        Map<StreamRef, StreamBounds> bounds = StreamBounds.of(streams, link);
        List<EventLine> probed = new ArrayList<>();
        for (ImportBatch.Item item : items) {
            if (boundsOf(item, bounds).exists()) {
                probed.add(item.event());
            }
        }
        var versions = ExistingEventIdProbe.versionsOf(probed, link).iterator();
        for (ImportBatch.Item item : items) {
            StreamBounds streamBounds = boundsOf(item, bounds);
            record(
                    item,
                    streamBounds.exists() ? versions.next() : ExistingEventIdProbe.MISSING,
                    streamBounds);
        }
        reimports.checkAges(link);
    }

    private boolean needsComparison(EventLine line) {
        return !line.isDeadline()
                && !TombstoneLines.isErasure(line)
                && (canExpire
                        || prescan.hasSnapshotsOf(line.streamRef())
                        || SnapshotLine.of(line) != null);
    }

    private static StreamBounds boundsOf(
            ImportBatch.Item item, Map<StreamRef, StreamBounds> bounds) {
        return Objects.requireNonNull(bounds.get(item.event().streamRef()));
    }

    private void record(ImportBatch.Item item, long version, StreamBounds bounds) {
        EventLine line = item.event();
        boolean hasSnapshots = prescan.hasSnapshotsOf(line.streamRef());
        if (prescan.isStoredUnderOtherId(item)) {
            reimports.onStored(item, bounds.first(), bounds);
            long position = prescan.positionOf(item);
            if (hasSnapshots && position >= 0) {
                predictor.onStored(line, position, bounds);
            }
        } else if (version == ExistingEventIdProbe.MISSING) {
            reimports.onMissing(item, bounds);
            if (hasSnapshots) {
                predictor.onMissing(line, bounds);
            }
        } else {
            reimports.onStored(item, version, bounds);
            if (hasSnapshots) {
                predictor.onStored(line, version, bounds);
            }
        }
        SnapshotLine snapshot = SnapshotLine.of(line);
        if (snapshot != null) {
            predictor.onSnapshot(snapshot, /* isStored= */ version != ExistingEventIdProbe.MISSING);
        }
    }

    /** Predicts which snapshots will not match; call after the last line. */
    SnapshotMismatchPredictor.Forecast snapshots() throws IOException {
        return predictor.forecast(prescan.tombstones(), link);
    }
}
