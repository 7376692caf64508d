package io.sierra.storage.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.PollingSupport;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the preallocated spare file is used when it is ready, but is never required. */
@Timeout(120)
@IntegrationTest
final class SpareSegmentTest {
    private static final String SPARE = "buckets/00000/spare.evts";

    /** Larger than the range that is preallocated when the spare file is first requested. */
    private static final int SEGMENT_BYTES = 30 << 20;

    private static final StoreOptions OPTIONS =
            StoreOptions.defaults().withPartitioning(2, 1).withSegmentSizeBytes(SEGMENT_BYTES);

    private static final String MEBIBYTE = "x".repeat(1 << 20);

    /** Appends until the whole spare file is requested. Returns the payload digests. */
    private static List<String> appendUntilWanted(TestStore disk) throws IOException {
        for (int i = 0; i < 13; i++) {
            disk.append(0, MEBIBYTE);
        }
        return new ArrayList<>(disk.payloads(0));
    }

    private static void awaitSpare(TestStore disk) throws IOException {
        while (!disk.disk().exists(SPARE) || sizeOf(disk, SPARE) < SEGMENT_BYTES) {
            PollingSupport.pause();
        }
        LockSupport.parkNanos(
                TimeUnit.MILLISECONDS.toNanos(20)); // the spare is then most likely synced
    }

    /** Appends one event, or more if the spare file has yet to be synced. */
    private static List<String> appendUntilNextSegment(TestStore disk) throws IOException {
        long segments = disk.bucket().status().segments();
        List<String> appended = new ArrayList<>();
        while (disk.bucket().status().segments() == segments) {
            disk.append(0, "more");
            appended.add("more");
        }
        return appended;
    }

    private static long sizeOf(TestStore disk, String path) throws IOException {
        try (DeviceFile file = disk.disk().openForReading(path)) {
            return file.size();
        }
    }

    @Test
    void smallSegment_preparesNoSpareFile() throws IOException {
        try (TestStore disk = new TestStore(OPTIONS)) {
            for (int i = 0; i < 7; i++) {
                disk.append(0, MEBIBYTE);
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
            assertThat(disk.disk().exists(SPARE)).isFalse();
        }
    }

    @Test
    void spareFile_becomesTheNextSegmentBeforeTheOpenSegmentGrows() throws IOException {
        try (TestStore disk = new TestStore(OPTIONS)) {
            List<String> appended = appendUntilWanted(disk);
            awaitSpare(disk);
            appended.addAll(appendUntilNextSegment(disk));
            assertThat(disk.disk().exists(SPARE)).isFalse();
            assertThat(sizeOf(disk, TestStore.dataFile(0))).isGreaterThan(9 << 20);
            assertThat(sizeOf(disk, TestStore.dataFile(1))).isEqualTo(SEGMENT_BYTES);
            assertThat(disk.payloads(0)).isEqualTo(appended);
            disk.restart();
            assertThat(disk.payloads(0)).isEqualTo(appended);
            assertThat(disk.findings()).isEmpty();
        }
    }

    /** A segment that was preallocated is filled before the next spare file is used. */
    @Test
    @SystemTest
    void preallocatedSegment_isFilledCompletely() throws IOException {
        try (TestStore disk = new TestStore(OPTIONS)) {
            int appended = appendUntilWanted(disk).size();
            awaitSpare(disk);
            while (disk.bucket().status().segments() < 3) {
                disk.append(0, MEBIBYTE);
                appended++;
            }
            long end = disk.frames(1).getLast().end();
            assertThat(SEGMENT_BYTES - end).isLessThan(2 << 20);
            assertThat(disk.payloads(0)).hasSize(appended);
        }
    }

    /** An early roll would waste most of the preallocated segment at each restart. */
    @Test
    @SystemTest
    void preallocatedSegment_isNotRolledEarlyAfterARestart() throws IOException {
        try (TestStore disk = new TestStore(OPTIONS)) {
            appendUntilWanted(disk);
            awaitSpare(disk);
            appendUntilNextSegment(disk);
            disk.restart();
            appendUntilWanted(disk);
            awaitSpare(disk);
            disk.append(0, "more");
            assertThat(disk.bucket().status().segments()).isEqualTo(2);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @SystemTest
    void crashWhileSwitchingToTheSpareFile_losesNoEvents(boolean powerIsLost) throws IOException {
        boolean finished = false;
        for (int operations = 0; !finished; operations += TestScale.sampled(11, 1)) {
            try (TestStore disk = new TestStore(OPTIONS)) {
                List<String> appended = appendUntilWanted(disk);
                awaitSpare(disk);
                disk.faults().crashAfter(operations);
                while (disk.tryAppend(0, "more") instanceof AppendResult.Appended) {
                    appended.add("more");
                }
                finished = disk.bucket().status().segments() == 2;
                if (powerIsLost) {
                    disk.losePower();
                } else {
                    disk.kill();
                }
                disk.start();
                assertThat(disk.payloads(0)).as("after %d", operations).startsWith(all(appended));
                assertThat(disk.disk().exists(SPARE)).isFalse();
                disk.append(0, "after");
                assertThat(disk.payloads(0)).endsWith("after");
            }
        }
    }

    private static String[] all(List<String> payloads) {
        return payloads.toArray(String[]::new);
    }

    @Test
    @SystemTest
    void failedPreallocation_doesNotBlockAppends() throws IOException {
        for (Operation operation : List.of(Operation.CREATE, Operation.WRITE, Operation.SYNC)) {
            try (TestStore disk = new TestStore(OPTIONS)) {
                disk.faults().failAt(operation, "spare");
                int appended = appendUntilWanted(disk).size();
                while (disk.bucket().status().segments() < 3) {
                    disk.append(0, MEBIBYTE);
                    appended++;
                }
                assertThat(disk.payloads(0)).hasSize(appended).hasSizeGreaterThan(56);
                while (disk.disk().exists(SPARE)) {
                    PollingSupport.pause(); // an attempt is still running
                }
            }
        }
    }

    /** A spare file must not take space that the open segments of any bucket may still need. */
    @ParameterizedTest
    @ValueSource(ints = {12, 26})
    void spareFile_isNotPreparedWhenDiskSpaceIsLow(int moreMebibytes) throws IOException {
        try (TestStore disk = new TestStore(OPTIONS)) {
            disk.faults().setUsableBytes((32L + 30 + moreMebibytes) << 20);
            long creates = disk.faults().count(Operation.CREATE);
            appendUntilWanted(disk);
            disk.append(0, MEBIBYTE);
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
            assertThat(disk.faults().count(Operation.CREATE)).isEqualTo(creates);
            assertThat(disk.bucket().status().segments()).isEqualTo(1);
        }
    }

    @Test
    @SystemTest
    void close_releasesTheSpareFile() throws IOException {
        try (TestStore disk = new TestStore(OPTIONS)) {
            appendUntilWanted(disk);
            awaitSpare(disk);
            disk.shutDown();
            assertThat(disk.disk().exists(SPARE)).isFalse();
            disk.start();
            appendUntilWanted(disk);
            awaitSpare(disk);
            disk.kill();
            assertThat(disk.disk().exists(SPARE)).isTrue();
            disk.start();
            assertThat(disk.disk().exists(SPARE)).isFalse();
        }
    }
}
