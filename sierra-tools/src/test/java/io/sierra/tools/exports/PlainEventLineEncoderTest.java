package io.sierra.tools.exports;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.resp.RespValue;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.tools.JsonPayloads;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class PlainEventLineEncoderTest {
    private static final List<String> NAMES =
            List.of("a", "order-1", "</a>\177", "x".repeat(255), "a\"b", "a\\b", "a\tb", "größe");
    private static final List<String> DATA =
            List.of("", "{}", "[1, 2]", "{\"a\":\"größe\\n\"}", "{\n}", "7", "null", "text", "\0");
    private static final List<Long> NUMBERS = List.of(0L, 9L, 10L, 1_000L, Long.MAX_VALUE);

    static LongStream seeds() {
        return RandomTestSeeds.from(1, 2, 10);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void preparedLine_equalsTheLineOfTheGenerator(long seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        for (int round = 0; round < 2_000; round++) {
            Map<String, RespValue> event = new HashMap<>();
            event.put("stream_id", text(pick(NAMES, random)));
            event.put("event_name", text(pick(NAMES, random)));
            event.put("payload", text(pick(DATA, random)));
            event.put("metadata", text(pick(DATA, random)));
            addIdsAndNumbers(event, pick(NUMBERS, random), random);
            if (round % 10 == 0) {
                event.put("erased", text(pick(NAMES, random)));
            }

            assertSameLines(new RespValue.Dictionary(event), /* embedsAllJson= */ round % 3 == 0);
        }
    }

    @Test
    void linesAroundTheCapacity_areComplete() throws IOException {
        int plain = 0;
        for (int length = 3_700; length < 4_100; length++) {
            Map<String, RespValue> entries = new HashMap<>();
            entries.put("stream_id", text("s"));
            entries.put("event_name", text("A"));
            entries.put("payload", text("[\"" + "x".repeat(length) + "\"]"));
            entries.put("metadata", text("{}"));
            addIdsAndNumbers(entries, Long.MAX_VALUE - 10, new SplittableRandom(1));
            RespValue.Dictionary event = new RespValue.Dictionary(entries);

            assertSameLines(event, /* embedsAllJson= */ false);
            plain += new PlainEventLineEncoder(_ -> true).encode(event) == null ? 0 : 1;
        }
        assertThat(plain).isBetween(1, 399);
    }

    private static void addIdsAndNumbers(
            Map<String, RespValue> event, long number, SplittableRandom random) {
        for (String key : List.of("event_id", "partition_key")) {
            event.put(key, text(new UUID(random.nextLong(), random.nextLong()).toString()));
        }
        for (String key :
                List.of("timestamp", "stream_version", "partition_id", "partition_sequence")) {
            event.put(key, new RespValue.Int(number - random.nextInt(4)));
        }
    }

    private static void assertSameLines(RespValue.Dictionary event, boolean embedsAllJson)
            throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (EventLineWriter writer =
                new EventLineWriter(JsonPayloads.FACTORY.createGenerator(out), embedsAllJson)) {
            writer.write(EventLineWriter.Event.of(event));
            writer.flush();
            String expected = out.toString(UTF_8);
            out.reset();
            writer.prepare(event).run();
            writer.flush();

            assertThat(out.toString(UTF_8)).isEqualTo(expected);
        }
    }

    private static <T> T pick(List<T> values, SplittableRandom random) {
        return values.get(random.nextInt(values.size()));
    }

    private static RespValue text(String text) {
        return new RespValue.Text(text.getBytes(UTF_8));
    }
}
