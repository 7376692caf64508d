package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Reads an index file whose page checksums are valid, absent or corrupt. */
final class IndexPageChecksumTest {
    private static final IndexFileId ID =
            new IndexFileId(IndexFixture.BUCKET, IndexKind.EVENT, 0, 1);

    /** The tests use the second block, because opening a file verifies the whole first block. */
    private static final int BLOCK = IndexBlock.LENGTH;

    private static final int CHECKSUMS_LENGTH = IndexBlock.PAGE_COUNT * Integer.BYTES;

    private final MemoryDevice device = new MemoryDevice();
    private byte[] bytes;

    @BeforeEach
    void writeIndex() throws IOException {
        try (IndexFixture fixture =
                IndexFixture.open(device, new IndexModel(new Random(1), 20), 2)) {
            fixture.addSegments(2, 5_000);
        }
        try (DeviceFile file = device.openForReading(ID.path())) {
            bytes = new byte[(int) file.size()];
            file.read(ByteBuffer.wrap(bytes), 0);
        }
        assertThat(bytes.length).isGreaterThan(2 * IndexBlock.LENGTH);
    }

    private long read(int offsetInBlock) throws IOException {
        IndexFile file =
                IndexFile.open(ID, MemorySegment.ofArray(bytes), new VerifiedPageSet(bytes.length));
        return file.longAt(
                file.position(IndexBlock.PAYLOAD_LENGTH + (long) offsetInBlock, Long.BYTES));
    }

    private void assertCorrupt(int offsetInBlock) {
        assertThatThrownBy(() -> read(offsetInBlock)).isInstanceOf(CorruptIndexException.class);
    }

    private List<IndexCheck.Problem> verify() throws IOException {
        try (DeviceFile file = device.open(ID.path())) {
            file.write(ByteBuffer.wrap(bytes), 0);
            file.sync();
        }
        IndexCheck check = new IndexCheck(device, IndexFixture.BUCKET);
        List<IndexCheck.Problem> problems = new ArrayList<>();
        try (MergedIndexView sources = new MergedIndexView(check)) {
            var _ = check.openAndVerify(new SegmentRange(0, 1), sources, problems, _ -> {});
        }
        return problems;
    }

    @Test
    void corruptPage_failsOnlyTheReadsThatOverlapThePage() throws IOException {
        long expected = read(0);
        for (int page = IndexBlock.PAGE_LENGTH;
                page < IndexBlock.LENGTH;
                page += IndexBlock.PAGE_LENGTH) {
            bytes[BLOCK + page] ^= 1;

            assertThat(read(0)).isEqualTo(expected);
            assertCorrupt(page);
            assertCorrupt(page - Integer.BYTES);

            bytes[BLOCK + page] ^= 1;
        }
    }

    @Test
    void fileWithoutPageChecksums_isVerifiedByItsBlockChecksums() throws IOException {
        long expected = read(0);
        for (int block = 0; block < bytes.length; block += IndexBlock.LENGTH) {
            int end = Math.min(block + IndexBlock.LENGTH, bytes.length);
            Arrays.fill(bytes, end - CHECKSUMS_LENGTH, end, (byte) 0);
        }

        assertThat(read(0)).isEqualTo(expected);
        assertThat(verify()).isEmpty();

        bytes[BLOCK] ^= 1;
        assertCorrupt(0);
    }

    @Test
    void corruptPageChecksum_isReportedByVerify_andReadsUseTheBlockChecksum() throws IOException {
        long expected = read(0);
        bytes[BLOCK + IndexBlock.LENGTH - CHECKSUMS_LENGTH] ^= 1;

        assertThat(read(0)).isEqualTo(expected);
        assertThat(verify()).extracting(IndexCheck.Problem::path).containsExactly(ID.path());

        bytes[BLOCK] ^= 1;
        assertCorrupt(0);
    }
}
