package io.sierra.server.config;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.yaml.YAMLParser;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/**
 * Reads a configuration file from Jackson tokens, which are the same for all formats. Rejects
 * constructs that would be silently misinterpreted.
 */
final class ConfigReader {
    private static final String NODES = "nodes";

    private final JsonParser tokens;
    private final Path file;
    private final Map<String, RawSettingValue> values = new LinkedHashMap<>();
    private final List<Map<String, RawSettingValue>> nodes = new ArrayList<>();

    ConfigReader(JsonParser tokens, Path file) {
        this.tokens = tokens;
        this.file = file;
    }

    /** Reads the file as one object with unique keys, or throws IllegalArgumentException. */
    ConfigFile read() throws IOException {
        boolean isRead = false;
        for (JsonToken token = tokens.nextToken(); token != null; token = tokens.nextToken()) {
            if (token == JsonToken.VALUE_NULL) {
                continue; // an empty YAML document
            }
            if (isRead) {
                throw problem("unexpected content after the end of the settings");
            }
            requireGroup(token, "the file");
            readGroup("", file.toString(), values);
            isRead = true;
        }
        return new ConfigFile(values, nodes);
    }

    private void readGroup(String prefix, String origin, Map<String, RawSettingValue> into)
            throws IOException {
        while (tokens.nextToken() == JsonToken.FIELD_NAME) {
            String key = prefix + tokens.currentName();
            JsonToken value = tokens.nextToken();
            if (value == JsonToken.START_OBJECT) {
                readGroup(key + ".", origin, into);
            } else if (value == JsonToken.START_ARRAY && key.equals(NODES)) {
                readNodes();
            } else if (value != JsonToken.VALUE_NULL || !mayBeEmpty(key)) {
                add(key, readValue(value, origin), into);
            }
        }
    }

    /** Returns true if a key may be null, as a YAML section with only comments is. */
    private static boolean mayBeEmpty(String key) {
        return key.equals(NODES) || ConfigOptions.isGroup(key);
    }

    private void add(String key, RawSettingValue value, Map<String, RawSettingValue> into) {
        if (into.put(key, value) != null) {
            throw problem(key + " is set twice");
        }
    }

    private void readNodes() throws IOException {
        for (JsonToken token = tokens.nextToken();
                token != JsonToken.END_ARRAY;
                token = tokens.nextToken()) {
            String name = NODES + "[" + nodes.size() + "]";
            requireGroup(token, name);
            Map<String, RawSettingValue> entry = new LinkedHashMap<>();
            readGroup("", file + ", " + name, entry);
            nodes.add(entry);
        }
    }

    private RawSettingValue readValue(JsonToken token, String origin) throws IOException {
        RawSettingValue.Form form =
                switch (token) {
                    case VALUE_STRING -> RawSettingValue.Form.TEXT;
                    case START_ARRAY -> RawSettingValue.Form.LIST;
                    case VALUE_NULL -> RawSettingValue.Form.NOTHING;
                    default -> RawSettingValue.Form.LITERAL;
                };
        return new RawSettingValue(
                form == RawSettingValue.Form.LIST ? list() : text(token),
                origin,
                form,
                /* isFromFile= */ true);
    }

    private String list() throws IOException {
        StringJoiner elements = new StringJoiner(",");
        for (JsonToken token = tokens.nextToken();
                token != JsonToken.END_ARRAY;
                token = tokens.nextToken()) {
            elements.add(text(token));
            tokens.skipChildren();
        }
        return elements.toString();
    }

    /** Returns a token's text, with numbers and booleans normalized across formats. */
    private String text(JsonToken token) throws IOException {
        if (tokens instanceof YAMLParser yaml && yaml.isCurrentAlias()) {
            throw problem("YAML aliases such as *" + tokens.getText() + " are not supported");
        }
        return switch (token) {
            case VALUE_NUMBER_INT -> tokens.getNumberValue().toString();
            case VALUE_NUMBER_FLOAT -> {
                double number = tokens.getDoubleValue();
                long whole = (long) number; // templates write 4194304 as 4.194304e+06
                yield whole == number ? Long.toString(whole) : tokens.getText();
            }
            case VALUE_TRUE -> "true";
            case VALUE_FALSE -> "false";
            case VALUE_NULL -> "null";
            default -> tokens.getText();
        };
    }

    private void requireGroup(JsonToken token, String what) {
        if (token != JsonToken.START_OBJECT) {
            throw problem(what + " must contain keys and values");
        }
    }

    private IllegalArgumentException problem(String text) {
        return new IllegalArgumentException(
                file + place(tokens.currentTokenLocation()) + ": " + text);
    }

    /** Formats a location as a suffix for the file name; empty if the location is unknown. */
    static String place(JsonLocation location) {
        return location == null || location.getLineNr() < 1
                ? ""
                : ", line " + location.getLineNr() + ", column " + location.getColumnNr();
    }
}
