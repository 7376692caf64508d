package io.sierra.server.config;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.dataformat.toml.TomlFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import io.sierra.server.text.NotUtf8Exception;
import io.sierra.server.text.TextFiles;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;

/**
 * The contents of a configuration file.
 *
 * @param values by dotted key, including unknown keys
 * @param nodes the entries of the {@code nodes} array, in order
 */
record ConfigFile(Map<String, RawSettingValue> values, List<Map<String, RawSettingValue>> nodes) {
    static final ConfigFile EMPTY = new ConfigFile(Map.of(), List.of());

    /** The supported file extensions, in search order. */
    static final List<String> EXTENSIONS = List.of("toml", "json", "yaml", "yml");

    /** Returns the {@code sierra.*} files in a directory. The first takes precedence. */
    static List<Path> in(Path directory) {
        return EXTENSIONS.stream()
                .map(extension -> directory.resolve("sierra." + extension))
                .filter(Files::isRegularFile)
                .toList();
    }

    /** Returns true unless all entries of {@link #nodes} have the same value for a key, or none. */
    boolean differsByNode(String key) {
        return nodes.stream()
                        .map(node -> Optional.ofNullable(node.get(key)).map(RawSettingValue::text))
                        .distinct()
                        .count()
                > 1;
    }

    /** Reads a file in the format of its extension, or throws IllegalArgumentException. */
    static ConfigFile read(Path file) {
        JsonFactory format = formatOf(file);
        try {
            return parse(format, TextFiles.read(file), file);
        } catch (NotUtf8Exception e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        } catch (NoSuchFileException e) {
            throw new IllegalArgumentException(file + ": no such file", e);
        } catch (AccessDeniedException e) {
            throw new IllegalArgumentException(file + ": permission denied", e);
        } catch (IOException e) {
            throw new IllegalArgumentException(file + ": cannot be read: " + e.getMessage(), e);
        }
    }

    private static ConfigFile parse(JsonFactory format, String text, Path file) throws IOException {
        try (JsonParser tokens = format.createParser(text)) {
            return new ConfigReader(tokens, file).read();
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(file + problemOf(e, text), e);
        }
    }

    private static JsonFactory formatOf(Path file) {
        String name = file.getFileName().toString();
        String extension = name.substring(name.lastIndexOf('.') + 1).toLowerCase(Locale.ROOT);
        return switch (extension) {
            case "toml" -> new TomlFactory();
            case "json" -> rejectingDuplicates(new JsonFactory());
            case "yaml", "yml" -> rejectingDuplicates(new YAMLFactory());
            default ->
                    throw new IllegalArgumentException(
                            file + ": the name must end in .toml, .json, .yaml or .yml");
        };
    }

    /** Makes a parser reject duplicate keys, as the TOML parser always does. */
    private static JsonFactory rejectingDuplicates(JsonFactory format) {
        return format.enable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION);
    }

    /** Formats the location and cause of a parse error, as a suffix for the file name. */
    private static String problemOf(JsonProcessingException e, String text) {
        if (e.getCause() instanceof MarkedYAMLException yaml && yaml.getProblemMark() != null) {
            // Jackson's location is only that of the last valid token.
            Mark mark = yaml.getProblemMark();
            return ", line %d, column %d: %s"
                            .formatted(mark.getLine() + 1, mark.getColumn() + 1, yaml.getProblem())
                    + UnusualCharacterHints.hintForLine(text, mark.getLine() + 1);
        }
        JsonLocation location = e.getLocation();
        return ConfigReader.place(location)
                + ": "
                + e.getOriginalMessage()
                + (location == null
                        ? ""
                        : UnusualCharacterHints.hintForLine(text, location.getLineNr()));
    }
}
