package io.sierra.server.cli.transfer.internal.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Random;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StrictGzipInputStreamTest {
    private static final byte[] FIRST = pack("first ".repeat(100).getBytes(StandardCharsets.UTF_8));
    private static final byte[] SECOND = pack("second".getBytes(StandardCharsets.UTF_8));

    /** The JDK's stream would mistake a momentarily empty pipe for the end of the file. */
    @Test
    void read_multipleMembersFromPipe_areConcatenated() throws IOException {
        InputStream pipe =
                new ByteArrayInputStream(join(FIRST, SECOND, pack(new byte[0]), SECOND)) {
                    @Override
                    public synchronized int read(byte[] target, int offset, int length) {
                        return super.read(target, offset, Math.min(length, 7));
                    }

                    @Override
                    public synchronized int available() {
                        return 0;
                    }
                };

        assertThat(unpack(pipe)).isEqualTo("first ".repeat(100) + "secondsecond");
    }

    @Test
    void read_largeInput_isDecompressedExactly() throws IOException {
        byte[] text = new byte[300_000];
        new Random(7).nextBytes(text);

        try (InputStream in = new StrictGzipInputStream(new ByteArrayInputStream(pack(text)))) {
            assertThat(in.readAllBytes()).isEqualTo(text);
        }
    }

    /** The header has a two-byte extra field, a name, a comment and a header checksum. */
    @Test
    void read_optionalHeaderFields_areSkipped() throws IOException {
        byte[] header =
                HexFormat.of().parseHex("1f8b081e00000000000302004142" + "6e00" + "6300" + "0000");
        byte[] plain = pack("hi".getBytes(StandardCharsets.UTF_8));
        byte[] packed = join(header, Arrays.copyOfRange(plain, 10, plain.length));

        assertThat(unpack(new ByteArrayInputStream(packed))).isEqualTo("hi");
    }

    /** Flips bits at an offset in the second member; negative offsets count from its end. */
    @ParameterizedTest
    @CsvSource({
        "0, expected a gzip member at offset",
        "2, unknown compression method",
        "10, corrupt",
        "-8, checksum mismatch",
        "-1, checksum mismatch"
    })
    void read_corruptSecondMember_throwsWithOffset(int offset, String problem) {
        byte[] damaged = SECOND.clone();
        damaged[offset < 0 ? damaged.length + offset : offset] ^= 0x55;

        assertFails(join(FIRST, damaged), problem);
    }

    @Test
    void read_trailingGarbage_throwsWithOffset() {
        assertFails(join(FIRST, new byte[] {'\n'}), "unexpected end of file");
        assertFails(join(FIRST, new byte[512]), "expected a gzip member at offset");
        for (int length = 1; length < SECOND.length; length++) {
            assertFails(join(FIRST, Arrays.copyOf(SECOND, length)), "unexpected end of file");
        }
    }

    private static void assertFails(byte[] packed, String problem) {
        assertThatExceptionOfType(IOException.class)
                .isThrownBy(() -> unpack(new ByteArrayInputStream(packed)))
                .withMessageContaining("at offset " + FIRST.length + " of the file")
                .withMessageContaining(problem);
    }

    private static String unpack(InputStream packed) throws IOException {
        try (InputStream in = new StrictGzipInputStream(packed)) {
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
