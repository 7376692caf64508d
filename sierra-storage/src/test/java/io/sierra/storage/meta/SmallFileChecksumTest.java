package io.sierra.storage.meta;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.age.ClockJumpDetector;
import io.sierra.storage.bucket.CorruptionRecord;
import io.sierra.storage.check.PendingRewind;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class SmallFileChecksumTest {
    private static final StoreOptions OPTIONS =
            StoreOptions.defaults().withPartitioning(2, 2).withSegmentSizeBytes(1 << 20);
    private static final String CLOCK = "clock.txt";

    private final MemoryDevice disk = new MemoryDevice();

    private interface Check {
        void run() throws IOException;
    }

    @BeforeEach
    void create() throws IOException {
        EventStore.open(disk, OPTIONS).close();
    }

    private void forEachFlippedBit(String path, Check check) throws IOException {
        byte[] intact = AtomicFile.read(disk, path);
        for (int bit = 0; bit < intact.length * Byte.SIZE; bit++) {
            byte[] flipped = intact.clone();
            flipped[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
            AtomicFile.write(disk, path, flipped);
            check.run();
        }
    }

    private void write(String path, String text) throws IOException {
        AtomicFile.write(disk, path, text.getBytes(UTF_8));
    }

    @Test
    void checksum_matchesGoldenBytes() {
        String bits = String.format("%32s", Long.toBinaryString(0xA8DAB577L));

        assertThat(new String(ChecksummedFile.withChecksum("123456789".getBytes(UTF_8)), UTF_8))
                .isEqualTo("123456789\n\t" + bits.replace('0', ' ').replace('1', '\t') + "\n");
    }

    /** Earlier releases reject unknown fields and trailing tokens. */
    @Test
    void checksum_isInvisibleToAStrictJsonParser() throws IOException {
        ObjectMapper strict =
                new ObjectMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

        assertThat(strict.readValue(AtomicFile.read(disk, StoreMetadata.PATH), StoreMetadata.class))
                .isEqualTo(StoreMetadata.read(disk));
    }

    @Test
    void metaFile_withAnyFlippedBit_isCorrupt() throws IOException {
        forEachFlippedBit(
                StoreMetadata.PATH, () -> assertThat(StoreMetadata.readIfIntact(disk)).isEmpty());
    }

    @Test
    void corruptionRecord_withAnyFlippedBit_keepsTheBucketOffline() throws IOException {
        CorruptionRecord corruptionRecord = CorruptionRecord.read(disk, 0, List.of(0));
        corruptionRecord.add(0, "a bad sector");
        corruptionRecord.save();

        forEachFlippedBit(
                "buckets/00000/damage.json",
                () ->
                        assertThat(CorruptionRecord.read(disk, 0, List.of(0)).isUnparsable())
                                .isTrue());
    }

    @Test
    void pendingRewind_withAnyFlippedBit_isCorrupt() throws IOException {
        PendingRewind rewind = PendingRewind.create(disk, Map.of(0, 17L));

        forEachFlippedBit(
                "cut-" + rewind.millis() + ".json",
                () ->
                        assertThatIOException()
                                .isThrownBy(() -> PendingRewind.readAll(disk))
                                .withMessageContaining("is corrupt"));
    }

    @Test
    void clockFile_withAnyFlippedBitOrTruncated_isCorrupt() throws IOException {
        ClockJumpDetector.recordCheckTime(
                disk, Instant.ofEpochMilli(1_798_286_400_000L), List.of(12, 11));
        byte[] intact = AtomicFile.read(disk, CLOCK);
        ClockStateFile.verify(disk, 2);
        Check isCorrupt =
                () -> assertThatIOException().isThrownBy(() -> ClockStateFile.verify(disk, 2));

        forEachFlippedBit(CLOCK, isCorrupt);
        for (int length = 0; length < intact.length; length++) {
            AtomicFile.write(disk, CLOCK, Arrays.copyOf(intact, length));
            isCorrupt.run();
        }
    }

    /** An earlier release drops the plus sign, and keeps the outdated checksum as a range. */
    @Test
    void clockFile_rewrittenByAnEarlierRelease_isAccepted() throws IOException {
        write(CLOCK, "look 1798286400000 0 12,11\ndoubt 3735928559 0,0 0,0\n");

        ClockStateFile.verify(disk, 2);
    }

    @Test
    void open_storeOfAnEarlierRelease_addsTheChecksums() throws IOException {
        StoreMetadata meta = StoreMetadata.read(disk);
        AtomicFile.write(disk, StoreMetadata.PATH, ChecksummedFile.read(disk, StoreMetadata.PATH));
        write("cluster.json", "{}");
        write("buckets/00001/erased.json", "{\"format_version\": 1, \"carried_out\": {}}\n");

        EventStore.open(disk, OPTIONS).close();

        assertThat(StoreMetadata.read(disk)).isEqualTo(meta);
        for (String path :
                List.of(StoreMetadata.PATH, "cluster.json", "buckets/00001/erased.json")) {
            assertThat(ChecksummedFile.hasChecksum(AtomicFile.read(disk, path))).as(path).isTrue();
        }
    }
}
