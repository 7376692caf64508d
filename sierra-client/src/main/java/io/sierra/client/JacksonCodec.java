package io.sierra.client;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonMappingException.Reference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import io.sierra.client.internal.codec.RenamedField;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;

/**
 * JSON by the application's own mapper of Jackson 2, or CBOR by a mapper for it. {@link
 * Jackson3Codec} is for 3.
 */
public final class JacksonCodec implements Codec {
    private final ObjectWriter writer;
    private final ObjectReader reader;

    /** Reads what has fields that the class lacks. */
    private final ObjectReader passing;

    /** The same, if no field of the class is missing. */
    private final ObjectReader whole;

    /**
     * Uses {@code mapper}, except that decimals in maps always keep their exact value, and fields
     * that a class lacks are always passed over. If a field of the class is missing as well, it may
     * have been renamed: a mapper that refuses unknown fields then refuses the object.
     */
    public JacksonCodec(ObjectMapper mapper) {
        writer = mapper.writer();
        reader = mapper.reader().with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS);
        passing = reader.without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
        whole = passing.with(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES);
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
            return read(bytes, type);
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

    private <T> T read(byte[] bytes, Class<T> type) throws IOException {
        try {
            return reader.forType(type).readValue(bytes);
        } catch (UnrecognizedPropertyException e) {
            return readPassing(bytes, type);
        }
    }

    private <T> T readPassing(byte[] bytes, Class<T> type) throws IOException {
        try {
            return whole.forType(type).readValue(bytes);
        } catch (MismatchedInputException missing) {
            T value = passing.forType(type).readValue(bytes);

            if (RenamedField.isBetween(
                    shapeOf(reader.readTree(bytes)), shapeOf(reader.readTree(encode(value))))) {
                throw missing;
            }
            return value;
        }
    }

    /** Maps and lists without values. The mapper's own may depend on its settings. */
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
