package io.sierra.tools.exports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.storage.erase.SnapshotStreamNaming;
import io.sierra.tools.imports.PartitionKeyMapper;
import io.sierra.tools.remote.ExportScanSpec;
import io.sierra.tools.remote.ReconnectingClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Applies the options of an export to a server: what to scan, and whether the user may. */
final class ExportPlan {
    private final ReconnectingClient link;
    private final ExportFilter filter;
    private final PartitionKeyRule keyRule;
    private final OptionalInt onlyPartition;
    private final ExportPermissions permissions;

    ExportPlan(ReconnectingClient link, ExportFilter filter) throws IOException {
        this.link = link;
        this.filter = filter;
        this.keyRule = PartitionKeyMapper.detectKeyRule(link);
        this.onlyPartition = filter.scope().onlyPartition(link.partitionCount(), keyRule);
        this.permissions = new ExportPermissions(link, filter, onlyPartition.orElse(0));
    }

    ExportPermissions permissions() {
        return permissions;
    }

    PartitionKeyRule keyRule() {
        return keyRule;
    }

    /** Returns the scans, or throws if they would silently omit a part of the selection. */
    List<ExportScanSpec> scans() throws IOException {
        permissions.requireSelection();
        StreamId stream = filter.scope().stream();
        List<ExportScanSpec> scans = stream == null ? partitionScans() : scansOf(stream);
        return new ExportFilterPushdown(filter, scans, link).filteredScans();
    }

    private List<ExportScanSpec> partitionScans() throws IOException {
        return onlyPartition.isEmpty()
                ? ExportScanSpec.ofStore(link)
                : List.of(ExportScanSpec.ofPartition(link, onlyPartition.getAsInt()));
    }

    private List<ExportScanSpec> scansOf(StreamId stream) throws IOException {
        PartitionKey given = filter.scope().streamKey();
        List<ExportScanSpec> scans = new ArrayList<>();
        scans.add(
                ExportScanSpec.ofStream(
                        link, stream.toString(), given == null ? null : given.toString()));
        String key = (given == null ? keyRule.keyOf(stream) : given).toString();
        // Without the records, DeadlineExporter lists the pending deadline.
        if (filter.includesDeadlines()
                && Deadline.isAllowedOn(stream)
                && permissions.mayRead(StreamId.of(Deadline.PREFIX + stream))) {
            scans.add(ExportScanSpec.ofStream(link, Deadline.PREFIX + stream, key));
        }
        StreamId snapshots = readableSnapshotsOf(stream);
        if (snapshots != null) {
            ExportScanSpec scan = ExportScanSpec.ofStream(link, snapshots.toString(), key);
            if (scan.events() > 0) {
                scans.add(scan.bounded()); // later snapshots may cover unexported events
            }
        }
        return scans;
    }

    private @Nullable StreamId readableSnapshotsOf(StreamId stream) throws IOException {
        StreamId snapshots = SnapshotStreamNaming.snapshotStreamOf(stream);
        if (snapshots == null
                || filter.isForApplicationEvents()
                || SystemStreamKind.of(stream.toString()) != null) {
            return null;
        }
        if (permissions.mayRead(snapshots)) {
            return snapshots;
        }
        permissions.reject(
                "this user may not read the snapshots in " + snapshots, "add --events-only");
        return null;
    }

    /** Returns null if the export has no deadlines. */
    @Nullable DeadlineExporter deadlines() {
        StreamId stream = filter.scope().stream();
        return filter.includesDeadlines()
                ? new DeadlineExporter(
                        link,
                        stream == null ? filter.scope().prefix() : stream.toString(),
                        event ->
                                includesStream(event.text("stream_id"), keyIn(event))
                                        && filter.matches(event))
                : null;
    }

    boolean includesStream(String id, PartitionKey key) {
        return filter.scope().includes(id, key, link.partitionCount(), keyRule);
    }

    static PartitionKey keyIn(RespValue.Dictionary reply) throws IOException {
        return PartitionKey.of(UUID.fromString(reply.text("partition_key")));
    }
}
