package io.sierra.client.test;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.annotation.JsonFormat;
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
import java.time.ZonedDateTime;
import java.util.Currency;
import java.util.Date;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TimeZone;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.json.JsonMapper;

/** Checks that an application can switch between Jackson 2 and 3 without affecting its events. */
class JacksonCompatibilityTest {
    private static final Codec JACKSON_2 = new JacksonCodec(new ObjectMapper());
    private static final Codec JACKSON_3 = new Jackson3Codec();

    enum Size {
        LARGE;

        @Override
        public String toString() {
            return "groß";
        }
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS)
    sealed interface PaymentMethod {}

    record Card(String number) implements PaymentMethod {}

    @EventName("Mixed")
    record MixedFields(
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
            PaymentMethod way) {
        public int getComputed() {
            return 2 * eTag;
        }
    }

    record NoFields() {}

    record LegacyTypes(
            Date date,
            URI address,
            Locale locale,
            Month month,
            DayOfWeek day,
            Currency currency,
            char letter,
            Map<Locale, Size> texts,
            Map<Size, Float> prices) {}

    record TimeValues(
            Instant at, LocalDate day, LocalDateTime local, OffsetDateTime zoned, Duration took) {}

    record Line(String item, int count) {}

    private static final MixedFields MIXED =
            new MixedFields(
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
                new NoFields(),
                new LegacyTypes(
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
        return Stream.of(JACKSON_2, JACKSON_3);
    }

    @ParameterizedTest
    @MethodSource("records")
    void jackson2And3_writeIdenticalBytes_andReadEachOther(Object value) {
        assertThat(new String(JACKSON_3.encode(value), UTF_8))
                .isEqualTo(new String(JACKSON_2.encode(value), UTF_8));
        assertThat(JACKSON_3.decode(JACKSON_2.encode(value), value.getClass())).isEqualTo(value);
        assertThat(JACKSON_2.decode(JACKSON_3.encode(value), value.getClass())).isEqualTo(value);
    }

    @Test
    void times_areWrittenAsText_andReadFromTextOrNumbers() {
        OffsetDateTime zoned = OffsetDateTime.parse("2026-12-24T18:00:00.123456Z");
        TimeValues times =
                new TimeValues(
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
        assertThat(JACKSON_3.encode(times)).isEqualTo(texts.encode(times));
        assertThat(JACKSON_3.decode(new JacksonCodec(numbers).encode(times), TimeValues.class))
                .isEqualTo(times);
        assertThat(new JacksonCodec(numbers).decode(JACKSON_3.encode(times), TimeValues.class))
                .isEqualTo(times);
        OffsetDateTime berlin = OffsetDateTime.parse("2026-12-24T18:00+01:00");
        assertThat(JACKSON_3.decode(JACKSON_3.encode(berlin), OffsetDateTime.class).toString())
                .isEqualTo(berlin.toString());
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void decode_toleratesAddedOrMissingFields_butRejectsRenamedFields(Codec codec) {
        assertThat(read(codec, "{'item':'a'}")).isEqualTo(new Line("a", 0));
        assertThat(read(codec, "{'item':'a','new':1,'count':2}")).isEqualTo(new Line("a", 2));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> read(codec, "{'item':'a','number':2}"))
                .withMessageContaining("count");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> read(codec, "{'item':'a','count':'x'}"))
                .withMessageStartingWith("count: ");
    }

    @EventName("Booked")
    record Booked(ZonedDateTime arrival, OffsetDateTime paid, Set<Integer> rooms) {}

    @EventName("Formatted")
    record Formatted(@JsonFormat(pattern = "yyyy-MM-dd'T'HH:mmXXX") ZonedDateTime arrival) {}

    @Test
    void zonesAndSetOrder_surviveEveryMapper_unlessAFormatDropsThem() {
        ZonedDateTime arrival = ZonedDateTime.parse("2027-03-27T11:00+01:00[Europe/Berlin]");
        Booked booked =
                new Booked(
                        arrival, arrival.toOffsetDateTime(), new LinkedHashSet<>(List.of(3, 1, 2)));
        List<Codec> codecs =
                List.of(
                        JACKSON_3,
                        new Jackson3Codec(new JsonMapper()),
                        new JacksonCodec(new ObjectMapper().registerModule(new JavaTimeModule())));
        for (Codec codec : codecs) {
            Booked read = EventTypes.of(Booked.class, codec).storedAndRead(booked);
            assertThat(read).isEqualTo(booked);
            assertThat(read.rooms()).containsExactly(3, 1, 2);
            byte[] old = "{\"arrival\":\"2027-03-27T11:00:00+01:00\"}".getBytes(UTF_8);
            assertThat(codec.decode(old, Booked.class).arrival().toInstant())
                    .isEqualTo(arrival.toInstant());
        }
        Formatted formatted =
                EventTypes.of(Formatted.class, JACKSON_3).storedAndRead(new Formatted(arrival));
        assertThat(formatted.arrival().toOffsetDateTime()).isEqualTo(arrival.toOffsetDateTime());
    }

    /** Each row has a mapper, what 0.2.0 or 0.4.0 wrote with it, and what that release read. */
    @ParameterizedTest
    @CsvSource(
            textBlock =
                    """
                    keep, "2026-01-01T00:30:00+01:00", 2026-01-01T00:30+01:00
                    numbers, 1767223800.000000000, 2025-12-31T23:30Z
                    plain, "2026-01-01T00:30:00+01:00", 2025-12-31T23:30Z
                    tokyo, "2026-01-01T08:30:00+09:00", 2026-01-01T08:30+09:00[Asia/Tokyo]
                    numbers, "2026-01-01T00:30:00+01:00", 2026-01-01T00:30+01:00
                    plain, "2026-01-01T00:30:00+01:00[CET]", 2026-01-01T00:30+01:00[CET]
                    tokyo, "2026-01-01T00:30:00+01:00", 2026-01-01T00:30+01:00
                    """)
    void storedTime_readsAsInTheReleaseThatWroteIt(String mapper, String stored, String read) {
        JsonMapper.Builder builder = JsonMapper.builder();
        Codec codec =
                switch (mapper) {
                    case "numbers" ->
                            new JacksonCodec(
                                    new ObjectMapper().registerModule(new JavaTimeModule()));
                    case "tokyo" ->
                            new Jackson3Codec(
                                    builder.defaultTimeZone(TimeZone.getTimeZone("Asia/Tokyo"))
                                            .build());
                    case "keep" ->
                            new Jackson3Codec(
                                    builder.disable(
                                                    DateTimeFeature
                                                            .ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
                                            .build());
                    default -> new Jackson3Codec(builder.build());
                };
        assertThat(codec.decode(stored.getBytes(UTF_8), ZonedDateTime.class)).hasToString(read);
    }

    private static Line read(Codec codec, String json) {
        return codec.decode(json.replace('\'', '"').getBytes(UTF_8), Line.class);
    }

    @Test
    void append_retriedWithOtherCodec_returnsOriginalResult() {
        try (SierraClient client = TestStore.open(/* nodes= */ null)) {
            List<Appended> answers =
                    codecs().map(codec ->
                                    client.store(EventTypes.of(MixedFields.class, codec))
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
