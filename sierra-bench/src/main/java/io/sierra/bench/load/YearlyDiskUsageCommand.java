package io.sierra.bench.load;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures an embedded store's size after a simulated year of events: once without retention, and
 * once with a 30-day retention policy on 90% of the events.
 */
@Command(name = "year", description = "Bytes of a store after a year, without and with a rule.")
final class YearlyDiskUsageCommand implements Callable<Integer> {
    private static final int DAYS = 365;
    private static final int KEPT_DAYS = 30;
    private static final String EXPIRING = "telemetry-";
    private static final int SENSORS = 100;
    private static final int EVENTS_OF_AN_ORDER = 5;
    private static final byte[] NAME = "Measured".getBytes(StandardCharsets.UTF_8);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(25);

    @Option(names = "--dir", required = true)
    Path directory = Path.of("");

    @Option(names = "--events-a-day", defaultValue = "10000")
    int eventsADay;

    @Option(names = "--segment-bytes", defaultValue = "2097152")
    long segmentBytes;

    @Override
    public Integer call() throws IOException {
        long without = bytesAfterAYear(directory.resolve("for-ever"), /* hasRule= */ false);
        long with = bytesAfterAYear(directory.resolve("rule"), /* hasRule= */ true);
        System.out.printf(
                "%d bytes without a rule, %d with it: %.3f%n",
                without, with, (double) with / without);
        return 0;
    }

    private long bytesAfterAYear(Path store, boolean hasRule) throws IOException {
        StoreOptions options =
                StoreOptions.defaults()
                        .withPartitioning(32, 1)
                        .withSegmentSizeBytes(segmentBytes)
                        .withEraseDelayMillis(0);
        try (EventStore events = EventStore.open(store, options)) {
            Random random = new Random(1);
            List<long[]> ends = new ArrayList<>(List.of(new long[32]));
            long orderEvents = 0;
            for (int day = 1; day <= DAYS; day++) {
                List<CompletableFuture<AppendResult>> appends = new ArrayList<>();
                for (int i = 0; i < eventsADay; i++) {
                    String stream =
                            random.nextInt(10) == 0
                                    ? "order-%010d".formatted(orderEvents++ / EVENTS_OF_AN_ORDER)
                                    : "%s%06d".formatted(EXPIRING, random.nextInt(SENSORS));
                    appends.add(
                            events.appendAsync(
                                    new NewEvent(
                                            StreamId.of(stream),
                                            NAME,
                                            /* id= */ null,
                                            ExpectedVersion.any(),
                                            NewEvent.NOW,
                                            new byte[100],
                                            new byte[0])));
                }
                appends.forEach(append -> requireStored(append.join()));
                ends.add(events.engine().reader().watermarks(events.partitioning()));
                if (hasRule && day > KEPT_DAYS) {
                    expire(events, ends.get(day - KEPT_DAYS - 1), ends.get(day - KEPT_DAYS));
                }
            }
            while (events.eraseStatus(null).waiting() > 0) {
                events.eraseWhatIsDue();
                LockSupport.parkNanos(POLL_NANOS);
            }
            awaitIndexes(store);
        }
        return bytesOf(store);
    }

    /** Waits until the indexes are merged, and the indexes of expired events are rebuilt. */
    private static void awaitIndexes(Path store) {
        long before;
        do {
            before = bytesOf(store);
            LockSupport.parkNanos(QUIET_NANOS);
        } while (bytesOf(store) != before);
    }

    /** Returns the total size of a directory, tolerating concurrently deleted files. */
    private static long bytesOf(Path path) {
        File[] children = path.toFile().listFiles();
        return children == null
                ? path.toFile().length()
                : Stream.of(children).mapToLong(child -> bytesOf(child.toPath())).sum();
    }

    /** Expires one day of telemetry events. */
    private static void expire(EventStore events, long[] firsts, long[] ends) {
        IntStream.range(0, ends.length)
                .mapToObj(id ->
                        events.appendAsync(
                                Tombstone.partitionKeyOf(id),
                                List.of(
                                        ExpiryTombstoneFactory.createPrefixExpiry(
                                                id, EXPIRING, List.of(), firsts[id], ends[id]))))
                .toList()
                .forEach(append -> requireStored(append.join()));
    }

    private static void requireStored(AppendResult result) {
        if (result instanceof AppendResult.Refused(Failure failure)) {
            throw new IllegalStateException(failure.toString());
        }
    }
}
