package io.sierra.server.spec;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Parses {@code commands.json}. Uses the streaming parser because Jackson's data binding classes
 * would add almost 0.1 s to every startup.
 */
final class CommandTableReader {
    private final JsonParser json;
    private final Map<String, String> releases = new HashMap<>();
    private final Map<String, ReadKind> readKinds = new HashMap<>();

    private CommandTableReader(JsonParser json) {
        this.json = json;
    }

    static CommandTable read(InputStream in) throws IOException {
        try (JsonParser json = new JsonFactory().createParser(in)) {
            json.nextToken();
            CommandTableReader reader = new CommandTableReader(json);
            List<CommandSpec> commands = reader.list(reader::command);
            return new CommandTable(commands, reader.releases, reader.readKinds);
        }
    }

    /** Reads a JSON value, from the parser's current token to the value's last token. */
    private interface ValueReader<T> {
        T read() throws IOException;
    }

    /** The JSON fields of a command or argument. Empty fields are omitted in the file. */
    private static final class Fields {
        final Map<String, String> scalars = new HashMap<>();
        final Map<String, List<String>> words = new HashMap<>();
        List<ArgumentSpec> arguments = List.of();
        List<CommandSpec> subcommands = List.of();

        String text(String name, String otherwise) {
            String text = scalars.remove(name);
            return text == null ? otherwise : text;
        }

        int number(String name) {
            return Integer.parseInt(text(name, "0"));
        }

        List<String> words(String name) {
            List<String> list = words.remove(name);
            return list == null ? List.of() : list;
        }

        void rejectUnknownFields() throws IOException {
            if (!scalars.isEmpty() || !words.isEmpty()) {
                throw new IOException("unknown fields " + scalars.keySet() + words.keySet());
            }
        }
    }

    private <T> List<T> list(ValueReader<T> element) throws IOException {
        List<T> list = new ArrayList<>();
        for (JsonToken next; (next = json.nextToken()) != JsonToken.END_ARRAY; ) {
            if (next == null) {
                throw new IOException("the list is truncated");
            }
            list.add(element.read());
        }
        return List.copyOf(list);
    }

    private Fields fields() throws IOException {
        Fields fields = new Fields();
        while (json.nextToken() == JsonToken.FIELD_NAME) {
            String name = json.currentName();
            boolean isList = json.nextToken() == JsonToken.START_ARRAY;
            switch (name) {
                case "arguments" -> fields.arguments = list(this::argument);
                case "subcommands" -> fields.subcommands = list(() -> specOf(fields()));
                default -> {
                    if (isList) {
                        fields.words.put(name, list(json::getText));
                    } else {
                        fields.scalars.put(name, json.getText());
                    }
                }
            }
        }
        return fields;
    }

    private CommandSpec command() throws IOException {
        Fields fields = fields();
        String since = fields.scalars.remove("since");
        String reads = fields.scalars.remove("reads");
        CommandSpec command = specOf(fields);
        if (reads == null) {
            throw new IOException(command.name() + " does not declare its kind of read");
        }
        readKinds.put(command.name(), ReadKind.valueOf(reads.toUpperCase(Locale.ROOT)));
        if (since != null) {
            releases.put(command.name(), since);
        }
        return command;
    }

    private static CommandSpec specOf(Fields fields) throws IOException {
        CommandSpec command =
                new CommandSpec(
                        fields.text("name", ""),
                        fields.text("class", ""),
                        fields.number("arity"),
                        fields.words("flags"),
                        fields.number("firstKey"),
                        fields.number("lastKey"),
                        fields.number("keyStep"),
                        fields.words("aclCategories"),
                        fields.text("summary", ""),
                        fields.text("group", ""),
                        fields.text("complexity", "O(1)"),
                        fields.arguments,
                        fields.subcommands);
        fields.rejectUnknownFields();
        return command;
    }

    private ArgumentSpec argument() throws IOException {
        Fields fields = fields();
        String token = fields.scalars.remove("token");
        ArgumentSpec argument =
                new ArgumentSpec(
                        fields.text("name", ""),
                        fields.text("type", ""),
                        token,
                        fields.words("flags"),
                        fields.arguments);
        fields.rejectUnknownFields();
        return argument;
    }
}
