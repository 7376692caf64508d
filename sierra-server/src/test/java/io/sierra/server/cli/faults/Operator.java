package io.sierra.server.cli.faults;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.storage.check.IncompletePartitionMarker;
import io.sierra.storage.check.PendingRewind;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.meta.HistoryIdFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs the tools on a data directory, and follows the advice that concerns single files. */
record Operator(Path home, Path data) {
    private static final Pattern DELETE =
            Pattern.compile(
                    "(/\\S+) is corrupt: (stop the server and |the server ignores the file, and you"
                            + " can )?delete");

    private static final Pattern CORRUPT_SEGMENT =
            Pattern.compile("corrupt: (/\\S+data\\.evts) at ");

    CommandLineResult run(String command, String... options) {
        return CommandLineResult.onStore(home, data.toString(), command, options);
    }

    static boolean advisesDeletion(String message) {
        return DELETE.matcher(message).find();
    }

    /** Returns true if {@code verify} has found corruption that the scrub skips. */
    static boolean reportsCorruptColdSegment(String message) {
        return CORRUPT_SEGMENT
                .matcher(message)
                .results()
                .anyMatch(finding -> Files.isSymbolicLink(Path.of(finding.group(1))));
    }

    /** Deletes the files that a message names for deletion; returns false if there are none. */
    boolean deleteAdvisedFiles(String message) throws IOException {
        boolean isAdvised = false;
        for (Matcher advice = DELETE.matcher(message); advice.find(); isAdvised = true) {
            Files.delete(Path.of(advice.group(1)));
        }
        return isAdvised;
    }

    /** Creates the files that restores, clones, healing and accepted losses leave behind. */
    void addFilesOfPastRecoveries() throws IOException {
        try (Device device = FileDevice.open(data)) {
            for (HistoryIdFile file : HistoryIdFile.values()) {
                file.create(device);
            }
            IncompletePartitionMarker.create(device, 0);
            AtomicFile.write(device, "gap-0", new byte[0]);
            var _ = PendingRewind.create(device, Map.of(0, 1_000_000L));
        }
    }
}
