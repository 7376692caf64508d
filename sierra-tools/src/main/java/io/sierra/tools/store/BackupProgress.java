package io.sierra.tools.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupManifest;
import io.sierra.server.text.ControlCharacters;
import io.sierra.storage.io.FileAccess;
import io.sierra.storage.io.FileOwnership;
import io.sierra.tools.ProgressBar;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Shows the progress of a backup or restore and throttles its reads. */
final class BackupProgress implements BackupListener, AutoCloseable {
    private final PrintWriter err;
    private final ProgressBar progress;
    private final ReadThrottle throttle;
    private long plannedBytes;
    private long readBytes;
    private int passes = 1;
    private long corruptionCount;
    private final Set<String> shortcomings = new LinkedHashSet<>();
    private Set<String> reported = Set.of();
    private final TruncatedList applied = new TruncatedList();
    private final TruncatedList skipped = new TruncatedList();

    /** Counts lines but keeps only the first hundred for printing. A file may get all lines. */
    private static final class TruncatedList {
        private static final int MAX_LINES = 100;

        private final List<String> first = new ArrayList<>();
        private long count;
        private @Nullable Path path;
        private @Nullable PrintWriter file;

        void add(String line) {
            if (++count <= MAX_LINES) {
                first.add(ControlCharacters.escape(line));
            } else if (path != null) {
                try {
                    if (file == null) {
                        file =
                                new PrintWriter(
                                        FileAccess.newOutputStream(path),
                                        /* autoFlush= */ true,
                                        UTF_8);
                        FileOwnership.assignOwner(path);
                        first.forEach(file::println);
                    }
                    file.println(ControlCharacters.escape(line));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }

        void print(String heading, PrintWriter out) {
            if (count > 0) {
                out.printf("%s (%,d):%n", heading, count);
                first.forEach(line -> out.println("  " + line));
            }
            if (count > MAX_LINES) {
                out.printf(
                        "  and %,d more%s%n",
                        count - MAX_LINES,
                        file == null
                                ? ""
                                : file.checkError()
                                        ? "; cannot write the list to " + path
                                        : "; all are listed in " + path);
            }
        }
    }

    /** Creates a listener that reports corruption to {@code err} and limits the read rate. */
    BackupProgress(PrintWriter err, ProgressBar progress, long bytesPerSecond) {
        this.err = err;
        this.progress = progress;
        this.throttle = new ReadThrottle(bytesPerSecond);
    }

    @Override
    public void onBytesPlanned(long lengthBytes) {
        plannedBytes = lengthBytes;
    }

    @Override
    public void onBytesRead(long lengthBytes) {
        readBytes += lengthBytes;
        progress.update(readBytes / passes, plannedBytes == 0 ? Double.NaN : fraction());
        throttle.await(readBytes, progress.seconds());
    }

    private double fraction() {
        return Math.min(1, (double) readBytes / plannedBytes);
    }

    @Override
    public void onCorruption(String problem) {
        corruptionCount++;
        progress.clear();
        err.println("corrupt: " + ControlCharacters.escape(problem));
    }

    @Override
    public void onFileNotReused(String problem) {
        progress.clear();
        err.printf(
                "sierradb: warning: %s. The new backup does not depend on that data; check the"
                        + " older backups with --verify%n",
                ControlCharacters.escape(problem));
    }

    @Override
    public void onWarning(String problem) {
        progress.clear();
        err.println(
                "sierradb: "
                        + problem.lines()
                                .map(ControlCharacters::escape)
                                .collect(Collectors.joining(System.lineSeparator())));
    }

    @Override
    public void onIncomplete(String problem) {
        if (shortcomings.add(problem) && !reported.contains(problem)) {
            onWarning(problem);
        }
    }

    boolean isIncomplete() {
        return !shortcomings.isEmpty();
    }

    /** Suppresses the problems that an earlier run has already printed. */
    void continueAfter(BackupProgress earlier) {
        reported = earlier.shortcomings;
    }

    /** Makes the displayed size and rate count each byte once, although it is read repeatedly. */
    void setPasses(int count) {
        passes = count;
    }

    void listSkippedIn(Path file) {
        skipped.path = file;
    }

    @Override
    public void close() {
        if (skipped.file != null) {
            skipped.file.close();
        }
    }

    @Override
    public void onDeletionApplied(String deletion) {
        applied.add(deletion);
    }

    @Override
    public void onDeletionSkipped(String deletion) {
        skipped.add(deletion);
    }

    @Override
    public void onDivergedBackup(String backupId) {
        progress.clear();
        err.printf(
                "note: the history of backup %s has diverged from the restored backup, so its"
                        + " %s%n",
                backupId,
                backupId.contains("_")
                        ? "trims are not applied, and its erasures only to the events that both"
                                + " share, except that an erasure up to + also covers the earlier"
                                + " events of its stream"
                        : "tombstones are not applied");
    }

    /** Prints the deletions from later backups that a restore applied and skipped. */
    void printDeletions(PrintWriter out) {
        applied.print("applied deletions from later backups", out);
        skipped.print("skipped deletions from later backups", out);
    }

    /** Prints a note if the backup is not a point-in-time snapshot, as is usual under load. */
    static void printConsistencyNote(BackupManifest manifest, PrintWriter out) {
        if (!manifest.isOfOneInstant()) {
            out.println(
                    "note: the backup is not a point-in-time snapshot across partitions: it may"
                        + " contain an event but lack one that was acknowledged slightly earlier in"
                        + " another partition");
        }
    }

    long corruptionCount() {
        return corruptionCount;
    }

    /** Removes the progress bar and returns the elapsed seconds. */
    double end() {
        progress.clear();
        return progress.seconds();
    }
}
