package io.sierra.client;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonMappingException.Reference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.cfg.MutableConfigOverride;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.sierra.client.internal.codec.RenamedFieldDetector;
import io.sierra.client.internal.codec.TimeFormatDetector;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * A codec for Jackson 2, which writes JSON or the mapper's other format, such as CBOR. For Jackson
 * 3, see {@link Jackson3Codec}.
 */
public final class JacksonCodec implements Codec {
    private final ObjectWriter writer;
    private final ObjectReader reader;

    /** A reader that converts times to the mapper's zone. */
    private final ObjectReader adjustingReader;

    /** Null if the mapper does not convert times. */
    private final @Nullable TimeFormatDetector times;

    /**
     * Creates a codec that uses {@code mapper} with these overrides: times are written with their
     * zone and offset, sets keep their order, decimals in maps keep their exact value, and unknown
     * fields are ignored. If a payload has both an unknown and a missing field, a field was
     * probably renamed, so a mapper that fails on unknown fields still rejects it.
     *
     * <p>If the mapper alone would have written the same times, its setting {@code
     * ADJUST_DATES_TO_CONTEXT_TIME_ZONE} decides how they are read.
     */
    public JacksonCodec(ObjectMapper mapper) {
        ObjectMapper adapted = preservingValues(mapper);
        writer =
                adapted.writer()
                        .with(SerializationFeature.WRITE_DATES_WITH_ZONE_ID)
                        .without(SerializationFeature.WRITE_DATES_WITH_CONTEXT_TIME_ZONE);
        reader =
                adapted.reader()
                        .with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
                        .without(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE);
        adjustingReader = reader.with(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE);
        times =
                mapper.getDeserializationConfig()
                                .isEnabled(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
                        ? new TimeFormatDetector(
                                reader.getConfig().getTimeZone(),
                                mapper.writer()::writeValueAsBytes,
                                writer::writeValueAsBytes)
                        : null;
    }

    /** Returns a copy that writes times with a zone as text, and keeps the order of sets. */
    private static ObjectMapper preservingValues(ObjectMapper mapper) {
        ObjectMapper copy;
        try {
            copy = mapper.copy();
        } catch (IllegalStateException e) {
            return mapper; // a subclass that cannot be copied; an append warns of lost zones
        }
        JsonFormat.Value text = JsonFormat.Value.forShape(JsonFormat.Shape.STRING);
        for (Class<?> type : List.of(ZonedDateTime.class, OffsetDateTime.class)) {
            MutableConfigOverride override = copy.configOverride(type);
            override.setFormat(JsonFormat.Value.merge(text, override.getFormat()));
        }
        if (mapper.copy().convertValue(mapper.createArrayNode(), Set.class).getClass()
                == HashSet.class) {
            copy.registerModule(
                    new SimpleModule("ordered sets")
                            .addAbstractTypeMapping(Set.class, LinkedHashSet.class));
        }
        return copy;
    }

    @Override
    public byte[] encode(Object value) {
        try {
            return writer.writeValueAsBytes(value);
        } catch (JsonProcessingException e) {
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
        } catch (JsonMappingException e) {
            String field =
                    e.getPath().stream()
                            .map(Reference::getFieldName)
                            .filter(Objects::nonNull)
                            .collect(Collectors.joining("."));
            throw new IllegalArgumentException(
                    field.isEmpty()
                            ? e.getOriginalMessage()
                            : field + ": " + e.getOriginalMessage(),
                    e);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(e.getOriginalMessage(), e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private <T> T read(ObjectReader base, byte[] bytes, Class<T> type) throws IOException {
        try {
            return base.forType(type).readValue(bytes);
        } catch (UnrecognizedPropertyException e) {
            return readLeniently(
                    base.without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES), bytes, type);
        }
    }

    private <T> T readLeniently(ObjectReader lenientReader, byte[] bytes, Class<T> type)
            throws IOException {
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
                    .map(JacksonCodec::shapeOf)
                    .toList();
        }
        Map<String, Object> fields = new HashMap<>();
        for (Iterator<String> names = node.fieldNames(); names.hasNext(); ) {
            String name = names.next();
            fields.put(name, shapeOf(node.path(name)));
        }
        return fields;
    }
}
