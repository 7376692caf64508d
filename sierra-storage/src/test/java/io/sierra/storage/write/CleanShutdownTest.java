package io.sierra.storage.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that a clean shutdown seals a long open segment, to keep the next startup fast. */
final class CleanShutdownTest {
    private static final long SEGMENT_BYTES = 4 << 20;

    /** The payloads appended to partition 0. Partition 1 only fills segments. */
    private final List<String> appended = new ArrayList<>();

    private TestStore disk;

    @BeforeEach
    void open() throws IOException {
        disk =
                new TestStore(
                        StoreOptions.defaults()
                                .withPartitioning(2, 1)
                                .withSegmentSizeBytes(SEGMENT_BYTES));
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    @Test
    void close_sealsAndIndexesALongOpenSegment() throws IOException {
        append("first");
        appendMegabyte();
        append("last");

        disk.shutDown();

        assertThat(disk.disk().exists(TestStore.dataFile(1))).isTrue();
        for (String index : List.of("index.eidx", "partition.pidx", "stream.sidx")) {
            String file = TestStore.dataFile(0).replace("data.evts", index);
            assertThat(disk.disk().exists(file)).as(index).isTrue();
        }
        disk.start();
        assertThat(disk.payloads(0)).isEqualTo(appended);
        append("and on");
        assertThat(disk.payloads(0)).isEqualTo(appended);
        assertThat(disk.findings()).isEmpty();
    }

    @Test
    void close_leavesAShortSegmentOpen() throws IOException {
        append("one");

        for (int stop = 0; stop < 3; stop++) {
            disk.shutDown();
            disk.start();
        }

        assertThat(disk.bucket().status().segments()).isEqualTo(1);
        assertThat(disk.payloads(0)).isEqualTo(appended);
    }

    @Test
    void close_leavesTheSegmentOpenIfTheNextCannotBeCreated() throws IOException {
        append("first");
        appendMegabyte();
        disk.faults().failAt(Operation.CREATE, "0000000001");

        disk.shutDown();
        disk.faults().heal();
        disk.start();

        assertThat(disk.payloads(0)).isEqualTo(appended);
        append("and on");
        assertThat(disk.findings()).isEmpty();
    }

    @Test
    void powerLossAfterSealingOnClose_recoversNormally() throws IOException {
        append("first");
        appendMegabyte();
        disk.shutDown();

        disk.losePower();
        disk.start();

        assertThat(disk.payloads(0)).isEqualTo(appended);
        assertThat(disk.findings()).isEmpty();
    }

    /** A repair needs the newest segment unchanged, so the store must not roll it. */
    @Test
    void close_leavesACorruptSegmentUnchanged() throws IOException {
        append("first");
        appendMegabyte();
        disk.kill();
        disk.flip(0, 70);
        disk.start();
        disk.assertOffline(0);

        disk.shutDown();

        assertThat(disk.disk().exists(TestStore.dataFile(1))).isFalse();
        disk.flip(0, 70);
        disk.start();
        assertThat(disk.payloads(0)).isEqualTo(appended);
    }

    @Test
    void close_releasesPreallocatedSpace() throws IOException {
        append("first");
        appendMegabyte();

        disk.shutDown();

        assertThat(sizeOf(0)).isBetween(1L << 20, 1_200_000L);
        assertThat(sizeOf(1)).as("the next start reads all of it").isLessThan(1_000);
        disk.start();
        append("and on");
        disk.restart();
        assertThat(disk.payloads(0)).isEqualTo(appended);
        assertThat(disk.findings()).isEmpty();
    }

    /** A file that ends with an entry would look truncated to recovery. */
    @Test
    void close_onFullDiskWithoutEndMarker_doesNotTruncateTheFile() throws IOException {
        append("first");
        disk.kill();
        disk.start();
        disk.faults().setUsableBytes(1_000);

        disk.shutDown();

        disk.faults().heal();
        disk.start();
        assertThat(disk.findings()).isEmpty();
        append("and on");
        assertThat(disk.payloads(0)).isEqualTo(appended);
    }

    @Test
    void secondClose_changesNothing() throws IOException {
        append("first");
        EventStore closed = disk.store();
        disk.shutDown();
        disk.start();
        append("of the next one");

        closed.close();

        disk.restart();
        assertThat(disk.payloads(0)).isEqualTo(appended);
        assertThat(disk.findings()).isEmpty();
    }

    private long sizeOf(int segmentNumber) throws IOException {
        try (DeviceFile file = disk.disk().openForReading(TestStore.dataFile(segmentNumber))) {
            return file.size();
        }
    }

    private void appendMegabyte() {
        for (int i = 0; i < 11; i++) {
            disk.append(1, "x".repeat(100_000));
        }
    }

    private void append(String payload) {
        disk.append(0, payload);
        appended.add(payload);
    }
}
