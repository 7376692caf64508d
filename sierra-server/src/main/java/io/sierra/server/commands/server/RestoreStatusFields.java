package io.sierra.server.commands.server;

import io.sierra.backup.RestoreDrillBackupDetector;
import io.sierra.cluster.Node;
import io.sierra.cluster.node.Cluster;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.archive.RestoreDrillArchiveGuard;
import io.sierra.storage.meta.RestoreOrigin;
import io.sierra.storage.meta.RestoreState;
import io.sierra.storage.meta.SkippedErasuresMarkerFile;
import io.sierra.storage.meta.StoreLineage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Reply fields that tell a backup tool, when it queries the server with {@code ECUT AVAILABLE}, how
 * the store was restored: from which stores, from which continuous backup, as a test copy ({@code
 * --drill}), or without applying the erasures that followed the recovery point ({@code
 * --as-it-was}).
 */
record RestoreStatusFields(
        boolean isDrill,
        Optional<Instant> drillTime,
        boolean isAsItWas,
        OptionalLong heldBeforeMillis,
        Optional<RestoreOrigin.Chain> chain,
        Optional<StoreLineage> lineage) {
    static final RestoreStatusFields NONE =
            new RestoreStatusFields(
                    /* isDrill= */ false,
                    Optional.empty(),
                    /* isAsItWas= */ false,
                    OptionalLong.empty(),
                    Optional.empty(),
                    Optional.empty());

    /** Reads the marks of a node. Blocks. */
    static RestoreStatusFields of(Node node, Path directory) throws IOException {
        Cluster cluster = node.cluster();
        RestoreState state = node.restoreState();
        return new RestoreStatusFields(
                RestoreDrillArchiveGuard.hasDrillMarker(directory)
                        || (cluster != null && cluster.topology().hasPeerInRestoreDrill()),
                RestoreDrillBackupDetector.restoreTimeOf(directory),
                SkippedErasuresMarkerFile.existsIn(directory),
                state.origin() == null
                        ? OptionalLong.empty()
                        : OptionalLong.of(state.deadlinePauseCutoffMillis()),
                Optional.ofNullable(state.origin()).map(RestoreOrigin::chain),
                Optional.ofNullable(node.lineage()));
    }

    int count() {
        return (isDrill ? 1 : 0)
                + (drillTime.isPresent() ? 1 : 0)
                + (isAsItWas ? 1 : 0)
                + (heldBeforeMillis.isPresent() ? 1 : 0)
                + (chain.isPresent() ? 1 : 0)
                + (lineage.isPresent() ? 1 : 0);
    }

    void write(RespWriter out) {
        if (isDrill) {
            out.writeField("drill", true);
        }
        if (drillTime.isPresent()) {
            out.writeField("drill_time", drillTime.get().toEpochMilli());
        }
        if (isAsItWas) {
            out.writeField("as_it_was", true);
        }
        lineage.ifPresent(ids -> out.writeField("lineage", ids.encode()));
        if (heldBeforeMillis.isPresent()) {
            out.writeField("held_before", heldBeforeMillis.getAsLong());
        }
        if (chain.isPresent()) {
            out.writeBulkString("origin");
            out.writeMapHeader(3);
            out.writeField("history", chain.get().history().toString());
            out.writeField("base", chain.get().baseId());
            out.writeField("last_delta", chain.get().lastDelta());
        }
    }
}
