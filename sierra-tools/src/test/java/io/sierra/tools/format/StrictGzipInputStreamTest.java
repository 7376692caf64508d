package io.sierra.tools.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Random;
import java.util.zip.CRC32;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StrictGzipInputStreamTest {
    private static final int HEADER_BYTES = 10;
    private static final byte[] FIRST = pack("first ".repeat(100).getBytes(StandardCharsets.UTF_8));
    private static final byte[] SECOND = pack("second".getBytes(StandardCharsets.UTF_8));

    @Test
    void read_multipleMembersFromPipe_areConcatenated() throws IOException {
        byte[] packed = join(FIRST, SECOND, pack(new byte[0]), SECOND);

        for (int readBytes = 1; readBytes <= packed.length; readBytes++) {
            assertThat(unpack(pipe(packed, readBytes)))
                    .isEqualTo("first ".repeat(100) + "secondsecond");
        }
    }

    @Test
    void read_flushedLine_isReturnedBeforeTheMemberEnds() throws IOException {
        ByteArrayOutputStream sent = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(sent, /* syncFlush= */ true)) {
            out.write("line\n".getBytes(StandardCharsets.UTF_8));
            out.flush();

            try (var in =
                    StrictGzipInputStream.open(new ByteArrayInputStream(sent.toByteArray()))) {
                assertThat(in.read(new byte[1024])).isEqualTo(5);
            }
        }
    }

    @Test
    void read_largeInput_isDecompressedExactly() throws IOException {
        byte[] text = new byte[300_000];
        new Random(7).nextBytes(text);

        try (InputStream in = StrictGzipInputStream.open(new ByteArrayInputStream(pack(text)))) {
            assertThat(in.readAllBytes()).isEqualTo(text);
        }
    }

    /** The header has a two-byte extra field, a name, a comment and a header checksum. */
    @Test
    void read_optionalHeaderFields_areSkipped() throws IOException {
        byte[] fields = HexFormat.of().parseHex("1f8b081e00000000000302004142" + "6e00" + "6300");
        CRC32 crc = new CRC32();
        crc.update(fields);
        byte[] header =
                join(fields, new byte[] {(byte) crc.getValue(), (byte) (crc.getValue() >> 8)});
        byte[] plain = pack("hi".getBytes(StandardCharsets.UTF_8));
        byte[] packed = join(header, Arrays.copyOfRange(plain, 10, plain.length));

        assertThat(unpack(new ByteArrayInputStream(packed))).isEqualTo("hi");
    }

    /** Flips bits at an offset in the second member; negative offsets count from its end. */
    @ParameterizedTest
    @CsvSource({
        "0, expected a gzip member at offset",
        "2, expected a gzip member at offset",
        "10, the gzip data is corrupt",
        "-8, the gzip data is corrupt",
        "-1, the gzip data is corrupt"
    })
    void read_corruptSecondMember_throws(int offset, String problem) {
        byte[] corrupted = SECOND.clone();
        corrupted[offset < 0 ? corrupted.length + offset : offset] ^= 0x55;

        assertFails(join(FIRST, corrupted), problem);
    }

    @Test
    void read_trailingGarbage_throwsWithOffset() {
        String problem = "expected a gzip member at offset " + FIRST.length + " of the file";
        assertFails(join(FIRST, new byte[] {'\n'}), problem);
        assertFails(join(FIRST, new byte[512]), problem);
        for (int length = 1; length < HEADER_BYTES; length++) {
            assertFails(join(FIRST, Arrays.copyOf(SECOND, length)), problem);
        }
    }

    @Test
    void read_truncatedMember_throws() {
        for (int length = HEADER_BYTES; length < SECOND.length; length++) {
            assertFails(join(FIRST, Arrays.copyOf(SECOND, length)), "unexpected end of file");
        }
        assertThatIOException()
                .isThrownBy(() -> unpack(pipe(Arrays.copyOf(FIRST, 2), 1)))
                .withMessageContaining("unexpected end of file");
    }

    /** Checks the error, and that the first member precedes it, wherever the reads end. */
    private static void assertFails(byte[] packed, String problem) {
        for (int readBytes = 1; readBytes <= packed.length; readBytes++) {
            InputStream source = pipe(packed, readBytes);
            ByteArrayOutputStream text = new ByteArrayOutputStream();
            assertThatIOException()
                    .isThrownBy(() -> StrictGzipInputStream.open(source).transferTo(text))
                    .withMessageContaining(problem);
            assertThat(text.toString(StandardCharsets.UTF_8)).startsWith("first ".repeat(100));
        }
    }

    /** Returns a stream that seems empty between its short reads. */
    private static InputStream pipe(byte[] bytes, int readBytes) {
        return new ByteArrayInputStream(bytes) {
            @Override
            public synchronized int read(byte[] target, int offset, int length) {
                return super.read(target, offset, Math.min(length, readBytes));
            }

            @Override
            public synchronized int available() {
                return 0;
            }
        };
    }

    private static String unpack(InputStream packed) throws IOException {
        try (InputStream in = StrictGzipInputStream.open(packed)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static byte[] pack(byte[] text) {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(packed)) {
            out.write(text);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        return packed.toByteArray();
    }

    private static byte[] join(byte[]... parts) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            all.writeBytes(part);
        }
        return all.toByteArray();
    }
}
