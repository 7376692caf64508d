package io.sierra.tools.store;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;

/**
 * Writes the metrics of a standby (a restore prepared in advance) to a file for the textfile
 * collector of the Prometheus node exporter. Only a successful run changes the file, so a run that
 * fails, hangs or never starts shows as an old time.
 *
 * @param directory the standby, which labels the metrics
 */
public record StandbyRestoreMetricsFile(Path file, Path directory) {
    /** Reports a standby that has never been prepared, unless the file exists. */
    public void createIfMissing() throws IOException {
        if (!Files.isRegularFile(file)) {
            write(Instant.EPOCH, Instant.EPOCH, /* deltaBytes= */ 0);
        }
    }

    /** Atomically replaces the file. */
    public void write(Instant success, Instant recoveryPoint, long deltaBytes) throws IOException {
        String text =
                gauge(
                                "last_success_timestamp_seconds",
                                "Time at which restore --prepare last succeeded, or 0.",
                                success.getEpochSecond())
                        + gauge(
                                "recovery_point_timestamp_seconds",
                                "Newest recovery point of the target at that time, or 0.",
                                recoveryPoint.getEpochSecond())
                        + gauge(
                                "delta_bytes",
                                "Size of the deltas that a promotion would have applied at that"
                                        + " time.",
                                deltaBytes);
        Path temporary = Path.of(file + ".tmp");
        try {
            Files.deleteIfExists(temporary);
            Files.writeString(temporary, text);
            PosixFileAttributeView permissions =
                    Files.getFileAttributeView(temporary, PosixFileAttributeView.class);
            if (permissions != null) { // the exporter runs as another user
                permissions.setPermissions(PosixFilePermissions.fromString("rw-r--r--"));
            }
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (FileSystemException e) {
            throw new IOException(
                    "cannot write --metrics-file %s: specify a file in an existing directory that this user can write to"
                            .formatted(file),
                    e);
        }
    }

    private String gauge(String name, String help, long value) {
        String label =
                directory
                        .toString()
                        .replace("\\", "\\\\")
                        .replace("\"", "\\\"")
                        .replace("\n", "\\n");
        return """
        # HELP sierradb_standby_%1$s %2$s
        # TYPE sierradb_standby_%1$s gauge
        sierradb_standby_%1$s{directory="%3$s"} %4$s
        """
                .formatted(name, help, label, value);
    }
}
