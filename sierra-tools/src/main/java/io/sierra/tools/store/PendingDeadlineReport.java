package io.sierra.tools.store;

import io.sierra.backup.restore.HeldDeadlines;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.deadline.PendingDeadline;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.PartitionLoadingException;
import io.sierra.storage.read.StreamListNotReadyException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * After a restore, counts the store's pending deadlines (events scheduled to be appended later),
 * and says when the server will append the overdue ones.
 */
final class PendingDeadlineReport {
    private static final String FIRING =
            "Overdue deadlines fire as soon as a server starts on this directory.";

    private static final String HELD =
            """
            The restored deadlines are held, because later events may have canceled them.
            Repeat the lost appends, and then release the deadlines with ERESTORE DEADLINES.\
            """;

    private static final String STILL_HELD =
            """
            Deadlines that were held after an earlier restore stay held. All others fire.
            Repeat the lost appends, and then release the deadlines with ERESTORE DEADLINES.\
            """;

    /** How long the count may delay a restore. */
    private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** Leaves compaction to the server, which can return segments to cold storage. */
    private static final long NO_COMPACTION_MILLIS = TimeUnit.DAYS.toMillis(36_500);

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final long nowMillis = System.currentTimeMillis();
    private final long startNanos = System.nanoTime();
    private boolean isPartial;
    private String lastStream = "";
    private long pending;
    private long overdue;

    private PendingDeadlineReport() {}

    /** Prints nothing if no deadline is pending. A failure to count does not fail the restore. */
    static void print(Path directory, StoreMetadata meta, HeldDeadlines held, PrintWriter out) {
        String advice = adviceFor(held);
        StoreOptions options =
                StoreOptions.defaults()
                        .withPartitioning(meta.partitionCount(), meta.bucketCount())
                        .withSegmentSizeBytes(meta.segmentSizeBytes())
                        .withEraseDelayMillis(NO_COMPACTION_MILLIS);
        PendingDeadlineReport report = new PendingDeadlineReport();
        try (StoreEngine store =
                StoreEngine.open(FileDevice.open(directory), options, InstantSource.system())) {
            report.count(store.reader(), store.reader().watermarks(meta.partitioning()));
        } catch (IOException e) {
            out.printf("Pending deadlines were not counted: %s%n%s%n", e.getMessage(), advice);
            return;
        }
        if (report.pending > 0) {
            String bound = report.isPartial ? "at least " : "";
            out.printf(
                    "Pending deadlines: %s%,d; overdue: %s%,d.%n%s%n",
                    bound, report.pending, bound, report.overdue, advice);
        }
    }

    /** For a promotion, which must not wait for the catalog. */
    static void printWithoutCount(HeldDeadlines held, PrintWriter out) {
        out.printf(
                "The store may have pending deadlines, which a promotion does not count.%n%s%n",
                adviceFor(held));
    }

    private static String adviceFor(HeldDeadlines held) {
        return switch (held) {
            case NONE -> FIRING;
            case INHERITED -> STILL_HELD;
            case ALL -> HELD;
        };
    }

    private void count(EventReader reader, long[] watermarks) throws IOException {
        while (true) {
            try {
                PendingDeadline.forEach(
                        reader, watermarks, /* prefix= */ "", lastStream, this::add);
                return;
            } catch (StreamListNotReadyException | PartitionLoadingException e) {
                if (isOutOfTime()) {
                    throw e;
                }
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }
    }

    private boolean add(PendingDeadline deadline) {
        lastStream = deadline.streamId().toString();
        pending++;
        overdue += deadline.dueMillis() <= nowMillis ? 1 : 0;
        isPartial = isOutOfTime();
        return !isPartial;
    }

    private boolean isOutOfTime() {
        return System.nanoTime() - startNanos > MAX_WAIT_NANOS;
    }
}
