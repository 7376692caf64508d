package io.sierra.server.commands.server;

import io.sierra.backup.RestoreDrillBackupDetector;
import io.sierra.cluster.Node;
import io.sierra.cluster.node.Cluster;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.archive.RestoreDrillArchiveGuard;
import io.sierra.storage.meta.RestoreOrigin;
import io.sierra.storage.meta.SkippedErasuresMarkerFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;

/**
 * Reply fields that tell a backup tool, when it queries the server with {@code ECUT AVAILABLE}, how
 * the store was restored: from which continuous backup, as a test copy ({@code --drill}), or
 * without applying the erasures that followed the recovery point ({@code --as-it-was}).
 */
record RestoreStatusFields(
        boolean isDrill,
        Optional<Instant> drillTime,
        boolean isAsItWas,
        Optional<RestoreOrigin.Chain> chain) {
    static final RestoreStatusFields NONE =
            new RestoreStatusFields(
                    /* isDrill= */ false,
                    Optional.empty(),
                    /* isAsItWas= */ false,
                    Optional.empty());

    /** Reads the marks of a node. Blocks. */
    static RestoreStatusFields of(Node node, Path directory) throws IOException {
        Cluster cluster = node.cluster();
        return new RestoreStatusFields(
                RestoreDrillArchiveGuard.isMarked(directory)
                        || (cluster != null && cluster.topology().hasDrillPeer()),
                RestoreDrillBackupDetector.restoreTimeOf(directory),
                SkippedErasuresMarkerFile.isIn(directory),
                Optional.ofNullable(node.restoreState().origin()).map(RestoreOrigin::chain));
    }

    int count() {
        return (isDrill ? 1 : 0)
                + (drillTime.isPresent() ? 1 : 0)
                + (isAsItWas ? 1 : 0)
                + (chain.isPresent() ? 1 : 0);
    }

    void write(RespWriter out) {
        if (isDrill) {
            out.bulk("drill");
            out.bool(true);
        }
        if (drillTime.isPresent()) {
            out.bulk("drill_time");
            out.integer(drillTime.get().toEpochMilli());
        }
        if (isAsItWas) {
            out.bulk("as_it_was");
            out.bool(true);
        }
        if (chain.isPresent()) {
            out.bulk("origin");
            out.mapHeader(3);
            out.bulk("history");
            out.bulk(chain.get().history().toString());
            out.bulk("base");
            out.bulk(chain.get().baseId());
            out.bulk("last_delta");
            out.integer(chain.get().lastDelta());
        }
    }
}
