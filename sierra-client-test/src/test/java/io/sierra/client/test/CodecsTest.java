package io.sierra.client.test;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import io.sierra.client.Appended;
import io.sierra.client.Codec;
import io.sierra.client.CommandId;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.Jackson3Codec;
import io.sierra.client.JacksonCodec;
import io.sierra.client.Metadata;
import io.sierra.client.SierraClient;
import io.sierra.protocol.version.ExpectedVersion;
import java.math.BigDecimal;
import java.net.URI;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.Month;
import java.time.OffsetDateTime;
import java.util.Currency;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** An application goes from Jackson 2 to Jackson 3 and back, and its events do not notice. */
class CodecsTest {
    private static final Codec TWO = new JacksonCodec(new ObjectMapper());
    private static final Codec THREE = new Jackson3Codec();

    enum Size {
        LARGE;

        @Override
        public String toString() {
            return "groß";
        }
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS)
    sealed interface Way {}

    record Card(String number) implements Way {}

    @EventName("Mixed")
    record Mixed(
            String zone,
            boolean isPaid,
            BigDecimal total,
            double share,
            UUID id,
            Size size,
            @Nullable String none,
            @JsonProperty("other_name") int eTag,
            List<Card> cards,
            Map<String, Long> counts,
            Way way) {
        public int getComputed() {
            return 2 * eTag;
        }
    }

    record Empty() {}

    record Old(
            Date date,
            URI address,
            Locale locale,
            Month month,
            DayOfWeek day,
            Currency currency,
            char letter,
            Map<Locale, Size> texts,
            Map<Size, Float> prices) {}

    record Times(
            Instant at, LocalDate day, LocalDateTime local, OffsetDateTime zoned, Duration took) {}

    record Line(String item, int count) {}

    private static final Mixed MIXED =
            new Mixed(
                    "größe 客户 😀 </\"\\\n\0",
                    true,
                    new BigDecimal("12.50"),
                    1e-7,
                    new UUID(1, 2),
                    Size.LARGE,
                    null,
                    7,
                    List.of(new Card("1")),
                    Map.of("b", Long.MAX_VALUE),
                    new Card("2"));

    static Stream<Object> records() {
        return Stream.of(
                MIXED,
                new Empty(),
                new Old(
                        Date.from(Instant.ofEpochMilli(1234)),
                        URI.create("a:b"),
                        Locale.GERMANY,
                        Month.MAY,
                        DayOfWeek.MONDAY,
                        Currency.getInstance("EUR"),
                        'ß',
                        Map.of(Locale.UK, Size.LARGE),
                        Map.of(Size.LARGE, 0.1f)));
    }

    static Stream<Codec> codecs() {
        return Stream.of(TWO, THREE);
    }

    @ParameterizedTest
    @MethodSource("records")
    void bothWriteTheSameBytes_andReadThem(Object value) {
        assertThat(new String(THREE.encode(value), UTF_8))
                .isEqualTo(new String(TWO.encode(value), UTF_8));
        assertThat(THREE.decode(TWO.encode(value), value.getClass())).isEqualTo(value);
        assertThat(TWO.decode(THREE.encode(value), value.getClass())).isEqualTo(value);
    }

    @Test
    void timesAreText_andThoseThatWereStoredAsNumbersAreRead() {
        OffsetDateTime zoned = OffsetDateTime.parse("2026-12-24T18:00:00.123456Z");
        Times times =
                new Times(
                        zoned.toInstant(),
                        zoned.toLocalDate(),
                        zoned.toLocalDateTime(),
                        zoned,
                        Duration.ofMillis(1500));
        ObjectMapper numbers = new ObjectMapper().registerModule(new JavaTimeModule());
        Codec texts =
                new JacksonCodec(
                        numbers.copy()
                                .disable(
                                        SerializationFeature.WRITE_DATES_AS_TIMESTAMPS,
                                        SerializationFeature.WRITE_DURATIONS_AS_TIMESTAMPS));
        assertThat(THREE.encode(times)).isEqualTo(texts.encode(times));
        assertThat(THREE.decode(new JacksonCodec(numbers).encode(times), Times.class))
                .isEqualTo(times);
        assertThat(new JacksonCodec(numbers).decode(THREE.encode(times), Times.class))
                .isEqualTo(times);
        OffsetDateTime berlin = OffsetDateTime.parse("2026-12-24T18:00+01:00");
        assertThat(THREE.decode(THREE.encode(berlin), OffsetDateTime.class).toString())
                .isEqualTo(berlin.toString());
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void fieldsMayComeAndGo_butNotBeRenamed(Codec codec) {
        assertThat(read(codec, "{'item':'a'}")).isEqualTo(new Line("a", 0));
        assertThat(read(codec, "{'item':'a','new':1,'count':2}")).isEqualTo(new Line("a", 2));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> read(codec, "{'item':'a','number':2}"))
                .withMessageContaining("count");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> read(codec, "{'item':'a','count':'x'}"))
                .withMessageStartingWith("count: ");
    }

    private static Line read(Codec codec, String json) {
        return codec.decode(json.replace('\'', '"').getBytes(UTF_8), Line.class);
    }

    @Test
    void appendThatTheNextReleaseRepeats_getsTheFirstAnswer() {
        try (SierraClient client = TestStore.open(/* nodes= */ null)) {
            List<Appended> answers =
                    codecs().map(codec ->
                                    client.store(EventTypes.of(Mixed.class, codec))
                                            .append(
                                                    "a",
                                                    ExpectedVersion.empty(),
                                                    List.of(MIXED),
                                                    CommandId.of("r"),
                                                    Metadata.NONE))
                            .toList();
            assertThat(answers.getLast()).isEqualTo(answers.getFirst());
        }
    }
}
