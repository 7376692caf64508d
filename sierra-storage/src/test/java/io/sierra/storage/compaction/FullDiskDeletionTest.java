package io.sierra.storage.compaction;

import static io.sierra.storage.testing.CheckFindingRecorder.assertVerifies;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.ManuallySteppedExecutors;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.write.SegmentSizeThresholds;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that deletion frees a full disk without waiting for the compaction delay. */
final class FullDiskDeletionTest {
    private static final long MIB = 1 << 20;
    private static final long RESERVE = 32 * MIB;
    private static final StreamId LOG = StreamId.of("log");
    private static final StreamId KEPT = StreamId.of("客户");

    private final MemoryDevice disk = new MemoryDevice();
    private ManuallySteppedExecutors background = new ManuallySteppedExecutors(2);
    private long segmentBytes;
    private long nowMillis = 1_700_000_000_000L;
    private @Nullable EventStore store;

    private EventStore store() {
        return Objects.requireNonNull(store);
    }

    private void open(long segmentSizeBytes) throws IOException {
        segmentBytes = segmentSizeBytes;
        background = new ManuallySteppedExecutors(2);
        store =
                TestStores.open(
                        new FaultyDevice(disk),
                        StoreOptions.defaults()
                                .withPartitioning(1, 1)
                                .withSegmentSizeBytes(segmentBytes),
                        SegmentSizeThresholds.DEFAULT,
                        background,
                        () -> Instant.ofEpochMilli(nowMillis),
                        /* seed= */ 1);
    }

    @AfterEach
    void close() throws IOException {
        store().close();
    }

    private boolean append(StreamId stream, int bytes) {
        var _ = background.settle(1_000);
        byte[] payload = new byte[bytes];
        Arrays.fill(payload, (byte) 'x');
        AppendResult result =
                store().append(
                                new NewEvent(
                                        stream,
                                        TestEventFactory.utf8("Line"),
                                        null,
                                        ExpectedVersion.any(),
                                        NewEvent.NOW,
                                        payload,
                                        new byte[0]));
        if (result instanceof AppendResult.Refused(Failure failure)) {
            assertThat(failure).isInstanceOf(Failure.DiskFull.class);
        }
        return result instanceof AppendResult.Appended;
    }

    private void fill(StreamId stream) {
        for (int bytes : new int[] {50_000, 0}) {
            boolean hasRoom = true;
            while (hasRoom) hasRoom = append(stream, bytes);
        }
    }

    /** Runs a few seconds' worth of background work. */
    private void work() throws IOException {
        for (int second = 0; second < 5; second++) {
            nowMillis += 1_000;
            store().engine().bucket(0).runMaintenance();
            assertThat(background.settle(5_000)).isTrue();
        }
    }

    @ParameterizedTest(name = "segments of {0} bytes, restart: {1}")
    @CsvSource({"131072, false", "131072, true", "268435456, false", "268435456, true"})
    @SystemTest
    void trimOnAFullDisk_isAcceptedAndAppendsResume(long segmentSizeBytes, boolean restarts)
            throws IOException {
        disk.setUsableBytes(RESERVE + 5 * MIB);
        open(segmentSizeBytes);
        append(KEPT, 10);
        fill(LOG);
        if (restarts) {
            store().close();
            open(segmentBytes);
            fill(LOG); // closing released the unused part of the open segment
        }

        assertThat(store().trimAll(LOG)).isPositive();
        assertThat(append(KEPT, 0)).as("appends leave the reserve alone").isFalse();
        work();

        assertThat(store().eraseStatus(null)).isEqualTo(EraseStatus.NOTHING);
        assertThat(append(KEPT, 50_000)).isTrue();
        assertThat(store().streamVersion(KEPT)).isEqualTo(1);
        assertVerifies(disk.copy());
    }

    @Test
    @SystemTest
    void tombstonesOnAFullDisk_canRollIntoNewSegments() throws IOException {
        disk.setUsableBytes(RESERVE + 3 * MIB);
        open(StoreOptions.MIN_SEGMENT_BYTES);
        for (int i = 0; i < 700; i++) {
            append(LOG, 0);
        }
        fill(KEPT);

        for (int before = 1; before <= 700; before++) {
            var _ = background.settle(1_000);
            assertThat(store().trim(LOG, before)).isEqualTo(1);
        }
    }

    @Test
    void segmentWithFewestSurvivors_isCompactedFirstToFreeSpace() throws IOException {
        open(4 * MIB);
        append(LOG, 10);
        for (int i = 0; i < 80; i++) {
            append(KEPT, 50_000);
        }
        for (int i = 0; i < 200; i++) {
            append(LOG, 50_000);
        }
        disk.setUsableBytes(3 * MIB);

        store().trimAll(LOG);
        work();

        assertThat(store().eraseStatus(null)).isEqualTo(EraseStatus.NOTHING);
        assertThat(disk.usableBytes()).isGreaterThan(10 * MIB);
    }

    @ParameterizedTest(name = "operator frees space: {0}")
    @ValueSource(booleans = {true, false})
    void tooLittleSpaceToCompact_statusReportsTheBytesToFree(boolean freesSpace)
            throws IOException {
        open(StoreOptions.defaults().segmentSizeBytes());
        append(LOG, 10);
        for (int i = 0; i < 120; i++) {
            append(KEPT, 50_000);
        }
        disk.setUsableBytes(3 * MIB);
        store().trimAll(LOG);
        work();

        Matcher problem =
                Pattern.compile("disk full: free (\\d+) bytes.*")
                        .matcher(String.valueOf(store().eraseStatus(null).problem()));
        assertThat(problem.matches()).as("%s", store().eraseStatus(null)).isTrue();
        if (freesSpace) {
            disk.setUsableBytes(disk.usableBytes() + Long.parseLong(problem.group(1)) + 4_096);
        } else {
            store().trim(KEPT, 110);
        }
        work();

        assertThat(store().eraseStatus(null)).isEqualTo(EraseStatus.NOTHING);
        assertVerifies(disk.copy());
    }
}
