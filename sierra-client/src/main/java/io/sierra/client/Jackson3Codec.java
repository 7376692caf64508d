package io.sierra.client;

import com.fasterxml.jackson.annotation.JsonFormat;
import io.sierra.client.internal.codec.RenamedFieldDetector;
import io.sierra.client.internal.codec.TimeFormatDetector;
import java.sql.Timestamp;
import java.time.Month;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Calendar;
import java.util.Date;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JacksonException.Reference;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.MapperBuilder;
import tools.jackson.databind.exc.MismatchedInputException;
import tools.jackson.databind.exc.UnrecognizedPropertyException;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.std.ToStringSerializer;

/** A JSON codec for Jackson 3 ({@code tools.jackson}). For Jackson 2, see {@link JacksonCodec}. */
public final class Jackson3Codec implements Codec {
    private final ObjectWriter writer;
    private final ObjectReader reader;

    /** A reader that converts times to the mapper's zone. */
    private final ObjectReader adjustingReader;

    /** Null if the mapper does not convert times. */
    private final @Nullable TimeFormatDetector times;

    /** Creates a codec with the {@link #defaultMapper}. */
    public Jackson3Codec() {
        this(defaultMapper().build());
    }

    /**
     * Creates a codec that uses {@code mapper} with the same overrides as {@link JacksonCodec}. In
     * addition, a primitive field that is missing in an older event is always read as 0.
     */
    public Jackson3Codec(ObjectMapper mapper) {
        ObjectMapper adapted = preservingValues(mapper);
        writer = adapted.writer();
        reader =
                adapted.reader()
                        .with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
                        .without(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES);
        adjustingReader = reader.with(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE);
        times =
                mapper.deserializationConfig()
                                .isEnabled(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
                        ? new TimeFormatDetector(
                                reader.getConfig().getTimeZone(),
                                mapper.writer()::writeValueAsBytes,
                                writer::writeValueAsBytes)
                        : null;
    }

    /** Returns a copy that keeps the zones of times and the order of sets. */
    private static ObjectMapper preservingValues(ObjectMapper mapper) {
        MapperBuilder<?, ?> builder;
        try {
            builder = mapper.rebuild();
        } catch (UnsupportedOperationException e) {
            return mapper; // a subclass that cannot be copied; an append warns of lost zones
        }
        builder.enable(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
                .disable(
                        DateTimeFeature.WRITE_DATES_WITH_CONTEXT_TIME_ZONE,
                        DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE);
        JsonFormat.Value text = JsonFormat.Value.forShape(JsonFormat.Shape.STRING);
        for (Class<?> type : List.of(ZonedDateTime.class, OffsetDateTime.class)) {
            builder.withConfigOverride(
                    type,
                    override ->
                            override.setFormat(JsonFormat.Value.merge(text, override.getFormat())));
        }
        if (mapper.readerFor(Set.class).readValue(mapper.createArrayNode()).getClass()
                == HashSet.class) {
            builder.addModule(
                    new SimpleModule("ordered sets")
                            .addAbstractTypeMapping(Set.class, LinkedHashSet.class));
        }
        return builder.build();
    }

    /**
     * Returns a builder for a mapper whose output matches Jackson 2's {@code new ObjectMapper()}.
     * Values of {@code java.time}, which that mapper rejects, are written as ISO 8601 and keep
     * their offsets.
     */
    public static JsonMapper.Builder defaultMapper() {
        JsonMapper.Builder mapper =
                JsonMapper.builderWithJackson2Defaults()
                        .enable(MapperFeature.DETECT_PARAMETER_NAMES)
                        .disable(
                                DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS,
                                DateTimeFeature.WRITE_DURATIONS_AS_TIMESTAMPS,
                                DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE);
        JsonFormat.Value millis = JsonFormat.Value.forShape(JsonFormat.Shape.NUMBER);
        for (Class<?> old :
                List.of(Date.class, Timestamp.class, java.sql.Date.class, Calendar.class)) {
            mapper.withConfigOverride(old, type -> type.setFormat(millis));
        }
        SimpleModule asBefore = new SimpleModule("as in Jackson 2");
        asBefore.addSerializer(Locale.class, ToStringSerializer.instance);
        asBefore.addKeySerializer(Locale.class, new LocaleKeySerializer());
        asBefore.addSerializer(Month.class, ToStringSerializer.instance);
        return mapper.addModule(asBefore);
    }

    @Override
    public byte[] encode(Object value) {
        try {
            return writer.writeValueAsBytes(value);
        } catch (JacksonException e) {
            throw new IllegalArgumentException(e.getOriginalMessage(), e);
        }
    }

    @Override
    public <T> T decode(byte[] bytes, Class<T> type) {
        try {
            if (times == null) {
                return read(reader, bytes, type);
            }
            List<String> stored = times.affectedIn(bytes);
            T asWritten = stored.isEmpty() ? null : read(reader, bytes, type);
            return asWritten != null && times.wereWrittenWithZones(stored, asWritten)
                    ? asWritten
                    : read(adjustingReader, bytes, type);
        } catch (JacksonException e) {
            String field =
                    e.getPath().stream()
                            .map(Reference::getPropertyName)
                            .filter(Objects::nonNull)
                            .collect(Collectors.joining("."));
            throw new IllegalArgumentException(
                    field.isEmpty()
                            ? e.getOriginalMessage()
                            : field + ": " + e.getOriginalMessage(),
                    e);
        }
    }

    private <T> T read(ObjectReader base, byte[] bytes, Class<T> type) {
        try {
            return base.forType(type).readValue(bytes);
        } catch (UnrecognizedPropertyException e) {
            return readLeniently(
                    base.without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES), bytes, type);
        }
    }

    private <T> T readLeniently(ObjectReader lenientReader, byte[] bytes, Class<T> type) {
        try {
            return lenientReader
                    .with(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
                    .forType(type)
                    .readValue(bytes);
        } catch (MismatchedInputException missing) {
            T value = lenientReader.forType(type).readValue(bytes);

            if (RenamedFieldDetector.isRenamedBetween(
                    shapeOf(reader.readTree(bytes)), shapeOf(reader.readTree(encode(value))))) {
                throw missing;
            }
            return value;
        }
    }

    /** Returns the structure of a JSON value as maps and lists, independent of mapper settings. */
    private static Object shapeOf(JsonNode node) {
        if (node.isArray()) {
            return StreamSupport.stream(node.spliterator(), false)
                    .map(Jackson3Codec::shapeOf)
                    .toList();
        }
        Map<String, Object> fields = new HashMap<>();
        node.propertyNames().forEach(name -> fields.put(name, shapeOf(node.path(name))));
        return fields;
    }

    /** Writes {@code en_GB}, where Jackson 3.3 writes {@code en-GB}. */
    private static final class LocaleKeySerializer extends ValueSerializer<Locale> {
        @Override
        public void serialize(Locale key, JsonGenerator json, SerializationContext context) {
            json.writeName(key.toString());
        }
    }
}
