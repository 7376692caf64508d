package io.sierra.tools.store;

import io.sierra.backup.BackupManifest;
import io.sierra.backup.restore.StandbyDataDirectory;
import java.io.PrintWriter;
import java.nio.file.Path;

/**
 * Prints the result of {@code restore --prepare}, which downloads a backup in advance so that a
 * later restore is fast.
 */
final class StandbyRestoreReport {
    private StandbyRestoreReport() {}

    static void print(
            StandbyDataDirectory.Status status, Path directory, double seconds, PrintWriter out) {
        BackupManifest base = status.base();
        out.printf(
                "prepared backup %s in %s: %,d events; %,d of %,d segments downloaded in %.1f s%n",
                base.id(),
                directory,
                status.events(),
                status.downloadedSegments(),
                base.segments().size(),
                seconds);
        status.coldDirectory()
                .ifPresent(
                        cold -> out.println("the oldest segments are in cold storage, in " + cold));
        out.printf(
                "a promotion would apply %,d bytes of deltas, up to the recovery point %s%n",
                status.deltaBytes(), status.recoveryPoint());
    }
}
