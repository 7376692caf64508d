package io.sierra.server.commands.server;

import io.sierra.cluster.Node;
import io.sierra.cluster.membership.internal.TopologyAdmin;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.archive.internal.RestoreDrillGuard;
import io.sierra.storage.backup.internal.AsItWasMark;
import io.sierra.storage.backup.internal.DrillAuthorship;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;

/** The fields of {@code ECUT AVAILABLE} that tell a backup how the store was restored. */
record RestoreFields(boolean isDrill, Optional<Instant> drillTime, boolean isAsItWas) {
    static final RestoreFields NONE =
            new RestoreFields(/* isDrill= */ false, Optional.empty(), /* isAsItWas= */ false);

    /** Reads the marks of a node. Blocks. */
    static RestoreFields of(Node node, Path directory) throws IOException {
        TopologyAdmin cluster = node.topology();
        return new RestoreFields(
                RestoreDrillGuard.isMarked(directory)
                        || (cluster != null && cluster.hasDrillPeer()),
                DrillAuthorship.restoreTimeOf(directory),
                AsItWasMark.isIn(directory));
    }

    int count() {
        return (isDrill ? 1 : 0) + (drillTime.isPresent() ? 1 : 0) + (isAsItWas ? 1 : 0);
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
    }
}
