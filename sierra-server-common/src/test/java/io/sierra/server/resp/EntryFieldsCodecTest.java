package io.sierra.server.resp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.sierra.server.text.JsonValidator;
import io.sierra.storage.read.StoredBytes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EntryFieldsCodecTest {
    private static final List<String> PIECES =
            List.of(
                    "{", "}", "[", "]", "\"", "\\", ":", ",", " ", "\n", "\0", "/", "u", "1", "{}",
                    "[1, 2]", "größe", "客户", "😀");

    @Test
    void encode_embedsJsonObjectsAndArraysAndQuotesOtherValues() {
        byte[] payload =
                encode(
                        fields(
                                "größe",
                                "客户",
                                "data",
                                "{\"total\": 12.50}",
                                "n",
                                "1",
                                "b",
                                " []",
                                "c",
                                "\"\n\1"));

        assertThat(new String(payload, UTF_8))
                .isEqualTo(
                        "{\"größe\":\"客户\",\"data\":{\"total\": 12.50},\"n\":\"1\",\"b\":\" []\","
                                + "\"c\":\"\\\"\\n\\u0001\"}");
    }

    @Test
    void encode_duplicateNameOrInvalidUtf8_usesTheBinaryFormat() {
        assertThat(encode(fields("a", "", "a", "b")))
                .containsExactly(1, 0, 0, 0, 1, 'a', 0, 0, 0, 0, 0, 0, 0, 1, 'a', 0, 0, 0, 1, 'b');
        assertThat(encode(List.of(new byte[0], new byte[] {-1})))
                .containsExactly(1, 0, 0, 0, 0, 0, 0, 0, 1, -1);
    }

    @Test
    void randomFields_surviveARoundTrip() {
        Random random = new Random(1);
        for (int round = 0; round < 5_000; round++) {
            List<byte[]> fields = new ArrayList<>();
            for (int i = 2 + 2 * random.nextInt(round % 50 == 0 ? 40 : 3); i > 0; i--) {
                StringBuilder text = new StringBuilder();
                for (int pieces = random.nextInt(5); pieces > 0; pieces--) {
                    text.append(PIECES.get(random.nextInt(PIECES.size())));
                }
                fields.add(
                        random.nextInt(50) == 0
                                ? new byte[] {-61}
                                : text.toString().getBytes(UTF_8));
            }

            byte[] payload = encode(fields);

            assertThat(EntryFieldsCodec.decode(payload)).containsExactlyElementsOf(fields);
            assertThat(payload[0] == 1 || new JsonValidator().isValid(payload, payload.length))
                    .isTrue();
        }
    }

    @Test
    void decode_acceptsWhitespaceAndEscapes() {
        byte[] payload = " { \"gr\\u00f6\" : \"\\ud83d\\ude00\\/\" , \"a\": [ ] } ".getBytes(UTF_8);

        assertThat(EntryFieldsCodec.decode(payload))
                .containsExactlyElementsOf(fields("grö", "😀/", "a", "[ ]"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "", "{}", "[]", "{\"a\":1}", "{\"a\":\"b\"}x", "{\"a\":\"b\\", "{\"a\":\"\\x\"}",
                "{\"a\":\"\\ud83d\"}", "{\"a\":\"\\u12\"}", "{\"a\":{", "{\"a\":", "\1",
                        "\1\0\0\0\0", "\1\0\0\0\7a"
            })
    void decode_invalidPayload_returnsNull(String payload) throws IOException {
        assertThat(EntryFieldsCodec.decode(payload.getBytes(UTF_8))).isNull();
        assertThat(streamed(payload.getBytes(UTF_8), /* chunkBytes= */ 100)).isNull();
    }

    @Test
    void encode_inflatingEscapes_usesTheBinaryFormatAndReservesItsSize() {
        List<Long> reserved = new ArrayList<>();
        byte[] payload = EntryFieldsCodec.encode(fields("a", "\0".repeat(100_000)), reserved::add);

        assertThat(payload).hasSize(100_010).startsWith(1);
        assertThat(reserved).containsExactly(100_010L);
        assertThat(encode(fields("a", "\0".repeat(10_000)))).startsWith('{');
        assertThat(encode(fields("a", "some text\n".repeat(100_000)))).startsWith('{');
    }

    @Test
    void largeRandomFields_areStreamedIntact() throws IOException {
        Random random = new Random(2);
        for (int round = 0; round < 60; round++) {
            List<byte[]> fields = new ArrayList<>();
            for (int i = random.nextInt(8); i >= 0; i--) {
                StringBuilder text = new StringBuilder();
                for (int pieces = random.nextInt(3) * random.nextInt(3_000); pieces > 0; pieces--) {
                    text.append(PIECES.get(random.nextInt(PIECES.size())));
                }
                String array = "[" + "\"größe\", ".repeat(text.length() / 4) + "1]";
                String name = round % 5 == 0 ? "same" : "name" + i;
                fields.addAll(fields(name, random.nextBoolean() ? array : text.toString()));
            }
            assertThat(streamed(encode(fields), 1 + random.nextInt(300))).isEqualTo(array(fields));
        }
    }

    @Test
    void inflatedPayloadOfAnEarlierRelease_isStreamedIntact() throws IOException {
        String json = "{\"a\":\"" + "\\u0000\\ud83d\\ude00".repeat(20_000) + "\",\"b\":\"\"}";
        assertThat(streamed(json.getBytes(UTF_8), /* chunkBytes= */ 1_001))
                .isEqualTo(array(fields("a", "\0😀".repeat(20_000), "b", "")));
    }

    @Test
    void streamedPayloadOnTheHeap_countsAsHeldMemory() {
        RespBuffer frames = new RespBuffer(Unpooled.buffer());
        StoredBytes payload = StoredBytes.of(encode(fields("a", "x".repeat(100_000))));
        assertThat(StreamedEntryFields.write(payload, new RespWriter(frames, RespVersion.RESP2, 0)))
                .isTrue();
        assertThat(frames.heldBytes()).isGreaterThan(100_000);
        assertThat(frames.bytes().capacity()).isLessThan(1_000);
    }

    /** Returns the RESP array that is streamed for a payload, or null if the payload is invalid. */
    private static @Nullable ByteBuf streamed(byte[] payload, int chunkBytes) throws IOException {
        RespBuffer frames = new RespBuffer(Unpooled.buffer());
        RespWriter writer = new RespWriter(frames, RespVersion.RESP2, /* longFromBytes= */ 0);
        if (!StreamedEntryFields.write(StoredBytes.of(payload), writer)) {
            assertThat(frames.lengthBytes()).isZero();
            return null;
        }
        ByteBuf sent = Unpooled.buffer();
        while (frames.lengthBytes() > 0) {
            frames.writeNext(sent, chunkBytes);
        }
        return sent;
    }

    private static ByteBuf array(List<byte[]> fields) {
        ByteBuf bytes = Unpooled.buffer();
        RespWriter writer = new RespWriter(bytes, RespVersion.RESP2);
        writer.writeArrayHeader(fields.size());
        fields.forEach(writer::writeBulkString);
        return bytes;
    }

    private static List<byte[]> fields(String... texts) {
        return Stream.of(texts).map(text -> text.getBytes(UTF_8)).toList();
    }

    private static byte[] encode(List<byte[]> fields) {
        return EntryFieldsCodec.encode(fields, _ -> {});
    }
}
