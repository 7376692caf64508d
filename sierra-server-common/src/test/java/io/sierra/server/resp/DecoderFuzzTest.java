package io.sierra.server.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.RandomTestSeeds;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Random and mutated input must yield only requests or protocol errors. */
class DecoderFuzzTest {
    private static final RespLimits LIMITS = new RespLimits(1000, 2000, 100, 3, 128);
    private static final int ROUNDS = 2000;

    /** Favors RESP syntax, so that random input gets past the first byte. */
    private static final byte[] ALPHABET =
            "*$+:-_#,(=!~%>|0123456789\r\n\r\n\r\n \"'\\x?PINGtxt:"
                    .getBytes(StandardCharsets.US_ASCII);

    private static final String[] VALID = {
        "*2\r\n$4\r\nECHO\r\n$5\r\nhello\r\n",
        "*5\r\n$1\r\nx\r\n:12\r\n_\r\n=7\r\ntxt:abc\r\n*2\r\n%1\r\n+a\r\n:1\r\n~0\r\n",
        "PING \"a b\" 'c'\r\n",
        "*0\r\n\r\n",
        "*1\r\n$10\r\n0123456789\r\n",
    };

    static LongStream seeds() {
        return RandomTestSeeds.from(1, 8);
    }

    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @MethodSource("seeds")
    void randomBytesGiveRequestsOrProtocolErrors(long seed) {
        Random random = new Random(seed);
        for (int round = 0; round < ROUNDS; round++) {
            byte[] bytes = new byte[random.nextInt(200)];
            for (int i = 0; i < bytes.length; i++) {
                bytes[i] =
                        random.nextInt(10) == 0
                                ? (byte) random.nextInt(256)
                                : ALPHABET[random.nextInt(ALPHABET.length)];
            }
            decodeInPieces(bytes, random);
        }
    }

    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @MethodSource("seeds")
    void mutatedFramesGiveRequestsOrProtocolErrors(long seed) {
        Random random = new Random(seed);
        for (int round = 0; round < ROUNDS; round++) {
            byte[] bytes = validFrames(random, 1 + random.nextInt(4));
            for (int mutations = 1 + random.nextInt(3); mutations > 0; mutations--) {
                int position = random.nextInt(bytes.length);
                bytes[position] = ALPHABET[random.nextInt(ALPHABET.length)];
            }
            decodeInPieces(bytes, random);
        }
    }

    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @MethodSource("seeds")
    void randomlyChunkedValidFrames_doNotAffectDecodingOfTheNextFrame(long seed)
            throws ProtocolException {
        Random random = new Random(seed);
        for (int round = 0; round < ROUNDS; round++) {
            DecoderDriver driver = new DecoderDriver(LIMITS);
            feedInChunks(validFrames(random, random.nextInt(6)), driver, random);
            int before = driver.requests().size();
            driver.feed("*1\r\n$4\r\nLAST\r\n");

            assertThat(driver.requests()).hasSize(before + 1);
            assertThat(driver.requests().getLast().isKeyword(0, "LAST")).isTrue();
        }
    }

    private static byte[] validFrames(Random random, int count) {
        StringBuilder frames = new StringBuilder();
        for (int i = 0; i < count; i++) {
            frames.append(VALID[random.nextInt(VALID.length)]);
        }
        return frames.toString().getBytes(StandardCharsets.ISO_8859_1);
    }

    private static void decodeInPieces(byte[] bytes, Random random) {
        DecoderDriver driver = new DecoderDriver(LIMITS);
        try {
            feedInChunks(bytes, driver, random);
            // Only incomplete header lines stay in the buffer; string bodies are consumed.
            assertThat(driver.unreadBytes()).isLessThanOrEqualTo(LIMITS.maxInlineBytes() + 2);
        } catch (ProtocolException e) {
            String reply = e.errorReply();
            assertThat(reply == null || reply.startsWith("ERR Protocol error: ")).isTrue();
        }
        for (Arguments request : driver.requests()) {
            assertThat(bytesOf(request)).isLessThanOrEqualTo(LIMITS.maxRequestBytes());
            assertThat(request.count()).isLessThanOrEqualTo(LIMITS.maxArrayLength());
        }
    }

    private static long bytesOf(Arguments request) {
        long bytes = 0;
        for (int i = 0; i < request.count(); i++) {
            bytes += request.bytes(i).length;
        }
        return bytes;
    }

    private static void feedInChunks(byte[] bytes, DecoderDriver driver, Random random)
            throws ProtocolException {
        int start = 0;
        while (start < bytes.length) {
            int end = Math.min(bytes.length, start + 1 + random.nextInt(40));
            driver.feed(Arrays.copyOfRange(bytes, start, end));
            start = end;
        }
    }
}
