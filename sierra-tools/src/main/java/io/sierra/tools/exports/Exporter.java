package io.sierra.tools.exports;

import io.sierra.client.resp.RespValue;
import io.sierra.storage.erase.Tombstone;
import io.sierra.tools.ProgressBar;
import io.sierra.tools.remote.ExportScanSpec;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.ScanCursor;
import io.sierra.tools.remote.ScanMerger;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads the selected events from a server and writes them as JSON Lines, with the partitions merged
 * by time.
 */
final class Exporter implements ScanMerger.Receiver {

    private final ReconnectingClient link;
    private final ExportFilter filter;
    private final EventLineWriter writer;
    private final @Nullable DeadlineExporter deadlines;
    private final ProgressBar progress;
    private final @Nullable FeedOrderGuard order;
    private final @Nullable ConcurrentTrimGuard trims;
    private long expected;

    /** The number of positions that the scans have passed, which includes skipped events. */
    private long passed;

    private long written;

    Exporter(
            ReconnectingClient link,
            ExportFilter filter,
            ExportPermissions permissions,
            EventLineWriter writer,
            @Nullable DeadlineExporter deadlines,
            ProgressBar progress) {
        this.link = link;
        this.filter = filter;
        this.writer = writer;
        this.deadlines = deadlines;
        this.progress = progress;
        boolean copiesStore = filter.copiesStreams() && filter.scope().isWholeStore();
        this.order =
                copiesStore && !permissions.mayBackUp() ? new FeedOrderGuard(permissions) : null;
        boolean hasTombstones =
                filter.copiesStreams() && filter.scope().includesSystemStream(Tombstone.STREAM);
        this.trims =
                filter.selectsWholeStreams() && !hasTombstones
                        ? new ConcurrentTrimGuard(link)
                        : null;
    }

    /** Writes the events and deadlines of the scans. Returns the number of events. */
    long export(List<ExportScanSpec> scans) throws IOException {
        expected = scans.stream().mapToLong(ExportScanSpec::count).sum();
        try (trims) {
            read(scans);
            if (trims != null) {
                trims.finish();
            }
        }
        if (deadlines != null) {
            deadlines.finish(writer);
        }
        return written;
    }

    private void read(List<ExportScanSpec> scans) throws IOException {
        if (scans.getFirst().isOfStream()) {
            for (ExportScanSpec scan : scans) {
                var _ = ScanMerger.merge(List.of(scan), link, this);
            }
        } else {
            var _ = ScanMerger.merge(scans, link, this);
        }
    }

    @Override
    public List<RespValue.Dictionary> select(ExportScanSpec scan, List<RespValue.Dictionary> page)
            throws IOException {
        List<RespValue.Dictionary> selected = new ArrayList<>();
        for (RespValue.Dictionary event : page) {
            if ((deadlines == null || deadlines.onRead(event, scan)) && filter.matches(event)) {
                selected.add(event);
            }
        }
        if (trims != null) {
            trims.check(selected);
        }
        Set<RespValue> obsolete = ObsoleteSnapshotFinder.in(selected, link);
        if (!obsolete.isEmpty()) {
            selected.removeIf(obsolete::contains);
        }
        return selected;
    }

    @Override
    public void onAdvance(long positions) {
        passed += positions;
        progress.update(passed, (double) passed / Math.max(passed, expected));
    }

    @Override
    public ScanCursor.Delivery prepare(RespValue.Dictionary reply) throws IOException {
        written++;
        ErasureLineWriter erasure =
                Arrays.equals(reply.bytes("stream_id"), Tombstone.STREAM.utf8())
                        ? ErasureLineWriter.of(EventLineWriter.Event.of(reply), writer)
                        : null;
        ScanCursor.Delivery delivery =
                erasure == null ? writer.prepare(reply) : () -> erasure.writeFrom(link);
        return order == null ? delivery : order.guard(reply, delivery);
    }

    @Override
    public void onEnd(ExportScanSpec scan) throws IOException {
        if (deadlines != null) {
            deadlines.onEnd(scan, writer);
        }
    }
}
