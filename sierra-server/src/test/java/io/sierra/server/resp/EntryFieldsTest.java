package io.sierra.server.resp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.text.JsonDocument;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EntryFieldsTest {
    private static final List<String> PIECES =
            List.of(
                    "{", "}", "[", "]", "\"", "\\", ":", ",", " ", "\n", "\0", "/", "u", "1", "{}",
                    "[1, 2]", "größe", "客户", "😀");

    @Test
    void encode_embedsJsonObjectsAndArraysAndQuotesOtherValues() {
        byte[] payload =
                EntryFields.encode(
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
        assertThat(EntryFields.encode(fields("a", "", "a", "b")))
                .containsExactly(1, 0, 0, 0, 1, 'a', 0, 0, 0, 0, 0, 0, 0, 1, 'a', 0, 0, 0, 1, 'b');
        assertThat(EntryFields.encode(List.of(new byte[0], new byte[] {-1})))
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

            byte[] payload = EntryFields.encode(fields);

            assertThat(EntryFields.decode(payload)).containsExactlyElementsOf(fields);
            assertThat(payload[0] == 1 || new JsonDocument().is(payload, payload.length)).isTrue();
        }
    }

    @Test
    void decode_acceptsWhitespaceAndEscapes() {
        byte[] payload = " { \"gr\\u00f6\" : \"\\ud83d\\ude00\\/\" , \"a\": [ ] } ".getBytes(UTF_8);

        assertThat(EntryFields.decode(payload))
                .containsExactlyElementsOf(fields("grö", "😀/", "a", "[ ]"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "", "{}", "[]", "{\"a\":1}", "{\"a\":\"b\"}x", "{\"a\":\"b\\", "{\"a\":\"\\x\"}",
                "{\"a\":\"\\ud83d\"}", "{\"a\":\"\\u12\"}", "{\"a\":{", "{\"a\":", "\1",
                        "\1\0\0\0\0", "\1\0\0\0\7a"
            })
    void decode_invalidPayload_returnsNull(String payload) {
        assertThat(EntryFields.decode(payload.getBytes(UTF_8))).isNull();
    }

    private static List<byte[]> fields(String... texts) {
        return Stream.of(texts).map(text -> text.getBytes(UTF_8)).toList();
    }
}
