package io.sierra.server.cli.store;

import io.sierra.storage.backup.BackupManifest;
import io.sierra.storage.backup.internal.restore.Standby;
import java.io.PrintWriter;
import java.nio.file.Path;

/** The output of {@code restore --prepare}. */
final class StandbyReport {
    private StandbyReport() {}

    static void print(Standby.Status status, Path directory, double seconds, PrintWriter out) {
        BackupManifest base = status.base();
        out.printf(
                "prepared backup %s in %s: %,d events; %,d of %,d segments downloaded in %.1f s%n",
                base.id(),
                directory,
                base.events(),
                status.downloadedSegments(),
                base.segments().size(),
                seconds);
        status.coldDirectory()
                .ifPresent(
                        cold -> out.println("the oldest segments are in cold storage, in " + cold));
        out.printf(
                "a promotion would apply %,d bytes of deltas, up to the recovery point %s%n",
                status.deltaBytes(), status.recoveryPoint());
        out.flush();
    }
}
