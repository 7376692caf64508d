package io.sierra.storage.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.DiskOperationPause;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.segment.SegmentId;
import io.sierra.testing.PollingSupport;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests the bucket thread's calls while the spare file is being prepared. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
final class SpareSegmentPreparationTest {
    private static final String SPARE = "buckets/00000/spare.evts";
    private static final String TARGET = "buckets/00000/target";
    private static final int SIZE_BYTES = 3 << 20;

    @Test
    void handOver_whileTheSpareFileIsSyncing_doesNotBlock() throws Exception {
        FaultyDevice device = new FaultyDevice(new MemoryDevice());
        device.createDirectories(SegmentId.bucketDirectory(0));
        try (ExecutorService background = Executors.newSingleThreadExecutor();
                PreallocatedSegmentFile spare =
                        new PreallocatedSegmentFile(device, 0, SIZE_BYTES, background)) {
            try (DiskOperationPause sync = device.faults().pauseNext(Operation.SYNC)) {
                prepareAll(spare);
                sync.awaitReached();
                assertThat(spare.giveTo(TARGET)).isZero();
                spare.retry();
            }
            while (!spare.isReady()) {
                PollingSupport.pause();
            }
            assertThat(spare.giveTo(TARGET)).isEqualTo(SIZE_BYTES);
            assertThat(device.exists(TARGET)).isTrue();
        }
    }

    @Test
    void prepare_afterAnUnexpectedException_isRetriedForTheNextSegment() throws Exception {
        MemoryDevice memory = new MemoryDevice();
        memory.createDirectories(SegmentId.bucketDirectory(0));
        try (PreallocatedSegmentFile spare =
                new PreallocatedSegmentFile(
                        memory, 0, SIZE_BYTES, new FailOnceExecutor()::execute)) {
            prepareAll(spare);
            assertThat(spare.isReady()).isFalse();
            spare.retry();
            prepareAll(spare);
            assertThat(spare.isReady()).isTrue();
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void reservedFile_takesLargeAndSmallBatches_andIsZeroAfterThem(@TempDir Path directory)
            throws Exception {
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        try (FileDevice device = FileDevice.open(directory);
                MappingCache mappings = new MappingCache(device, 1);
                PreallocatedSegmentFile spare =
                        new PreallocatedSegmentFile(device, 0, SIZE_BYTES, Runnable::run)) {
            device.createDirectories(SegmentId.bucketDirectory(0));
            spare.setSkipsZeros(true);
            prepareAll(spare);
            assertThat(spare.giveTo(TARGET)).isEqualTo(SIZE_BYTES);
            var allocator =
                    new SegmentPreallocator(
                            device, mappings, TARGET, SIZE_BYTES, SIZE_BYTES, Runnable::run);
            try (SegmentWriter writer =
                    new SegmentWriter(
                            new SegmentId(0, 0, 0),
                            device.open(TARGET),
                            allocator,
                            0,
                            SIZE_BYTES,
                            SegmentWriter.allocateBatchBuffer(SIZE_BYTES))) {
                writer.setZeroedEnd(spare.zeroedEnd());
                writeBatches(writer, 20, 100_000, written);
                assertThat(writer.writesLargeBatches()).isTrue();
                writeBatches(writer, 1_000, 1_000, written);
                assertThat(writer.writesLargeBatches()).isFalse();
            }
        }

        assertThat(Files.readAllBytes(directory.resolve(TARGET)))
                .isEqualTo(Arrays.copyOf(written.toByteArray(), SIZE_BYTES));
    }

    private static void writeBatches(
            SegmentWriter writer, int count, int lengthBytes, ByteArrayOutputStream written)
            throws IOException {
        byte[] batch = new byte[lengthBytes];
        for (int i = 0; i < count; i++) {
            new Random(i).nextBytes(batch);
            writer.reserve(lengthBytes).put(batch);
            assertThat(writer.write()).isTrue();
            written.write(batch);
        }
    }

    /** Requests the whole spare file, as if the open segment were full. */
    private static void prepareAll(PreallocatedSegmentFile spare) {
        spare.prepare(SIZE_BYTES, 0);
        spare.prepare(SIZE_BYTES, SIZE_BYTES);
    }

    /** Filling the file at once would delay the writer's syncs. */
    @Test
    void prepare_fillsTheFileGraduallyAsTheOpenSegmentGrows() throws Exception {
        MemoryDevice memory = new MemoryDevice();
        memory.createDirectories(SegmentId.bucketDirectory(0));
        try (PreallocatedSegmentFile spare =
                new PreallocatedSegmentFile(memory, 0, SIZE_BYTES, Runnable::run)) {
            long addedBefore = 10 << 20;
            long lastLength = 0;
            for (int added = 0; added <= SIZE_BYTES / 16; added += 32 << 10) {
                spare.prepare(SIZE_BYTES, addedBefore + added);
                assertThat(lengthOf(memory, SPARE)).isBetween(lastLength, 16L * added + (1 << 20));
                lastLength = lengthOf(memory, SPARE);
            }
            assertThat(spare.isReady()).isFalse();
            assertThat(lastLength).isGreaterThan(SIZE_BYTES / 3);
            spare.prepare(SIZE_BYTES, addedBefore + SIZE_BYTES / 4);
            assertThat(spare.isReady()).isTrue();
        }
    }

    private static long lengthOf(MemoryDevice device, String path) throws IOException {
        try (DeviceFile file = device.openForReading(path)) {
            return file.size();
        }
    }

    /** An executor that runs tasks inline, but throws for the third task. */
    private static final class FailOnceExecutor {
        private int tasks;

        void execute(Runnable task) {
            tasks++;
            if (tasks == 3) {
                throw new IllegalStateException("as told");
            }
            task.run();
        }
    }
}
