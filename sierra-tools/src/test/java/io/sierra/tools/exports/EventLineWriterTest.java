package io.sierra.tools.exports;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonGenerator;
import io.sierra.server.text.JsonValidator;
import io.sierra.server.text.SimpleJsonRecognizer;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import io.sierra.tools.JsonPayloads;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.StringWriter;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

final class EventLineWriterTest {
    private static final String DOCUMENT =
            "{\"a\":[0,-1.50,true, false,null,{},[]],\"long name\": {\"b\":\"some longer text\"}}";
    private static final byte[] CHARACTERS = "{}[]\",: \\019.-eun\n\t\0\177ö".getBytes(UTF_8);

    static LongStream seeds() {
        return RandomTestSeeds.from(1, TestScale.sampled(2, 10));
    }

    /** A generator for characters takes no shortcut, so Jackson checks each payload. */
    @ParameterizedTest
    @SystemTest
    @MethodSource("seeds")
    void shortcutsForJson_agreeWithTheCompleteChecks(long seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        int plain = 0;
        for (int round = 0; round < 5_000; round++) {
            byte[] text =
                    (round % 4 == 0 ? DOCUMENT.replace("some", "größe 客户") : DOCUMENT)
                            .getBytes(UTF_8);
            for (int changes = random.nextInt(3); changes > 0; changes--) {
                text[random.nextInt(text.length)] = CHARACTERS[random.nextInt(CHARACTERS.length)];
            }
            byte[] payload =
                    Arrays.copyOf(text, round % 5 == 0 ? random.nextInt(text.length) : text.length);
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            StringWriter characters = new StringWriter();
            write(payload, JsonPayloads.FACTORY.createGenerator(bytes));
            write(payload, JsonPayloads.FACTORY.createGenerator(characters));

            assertThat(bytes.toString(UTF_8)).isEqualTo(characters.toString());
            if (SimpleJsonRecognizer.isSimpleJson(text, 0, payload.length)) {
                plain++;
                assertThat(JsonValidator.strict().isValid(payload, payload.length))
                        .as(characters.toString())
                        .isTrue();
            }
        }
        assertThat(plain).isBetween(500, 4_000);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    {"a":"x\\ud83d"}                | {"a":"x\\ufffd"}
                    {"\\uDE00":1}                   | {"\\ufffd":1}
                    "\\ude00\\ud83d"                | "\\ufffd\\ufffd"
                    ["\\ud83d\\ud83d\\uDE00"]       | ["\\ufffd\\ud83d\\uDE00"]
                    ["\\\\ud83d\\ude00$1"]          | ["\\\\ud83d\\ufffd$1"]
                    ["\\ud83d","\\ude00","\\u00e9"] | ["\\ufffd","\\ufffd","\\u00e9"]
                    """)
    void unpairedSurrogates_areReplacedOnlyWhenEmbeddingAllJson(String stored, String embedded)
            throws IOException {
        ByteArrayOutputStream forAnalysis = new ByteArrayOutputStream();
        ByteArrayOutputStream forImport = new ByteArrayOutputStream();

        write(
                stored.getBytes(UTF_8),
                JsonPayloads.FACTORY.createGenerator(forAnalysis),
                /* embedsAllJson= */ true);
        write(stored.getBytes(UTF_8), JsonPayloads.FACTORY.createGenerator(forImport));

        assertThat(forAnalysis.toString(UTF_8))
                .contains("\"payload\":" + embedded + ",\"metadata\":" + embedded);
        assertThat(forImport.toString(UTF_8)).doesNotContain("ufffd");
    }

    private static void write(byte[] payload, JsonGenerator generator) throws IOException {
        write(payload, generator, /* embedsAllJson= */ false);
    }

    private static void write(byte[] payload, JsonGenerator generator, boolean embedsAllJson)
            throws IOException {
        try (EventLineWriter writer = new EventLineWriter(generator, embedsAllJson)) {
            writer.write(
                    new EventLineWriter.Event(
                            "s",
                            "A",
                            /* isErased= */ false,
                            1,
                            payload,
                            payload,
                            "id",
                            "key",
                            0,
                            0,
                            0));
        }
    }
}
