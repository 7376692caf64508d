package io.sierra.server.commands;

import io.sierra.server.resp.EventReplyFormat;
import io.sierra.server.resp.EventReplyFormat.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Parses the options {@code FORMAT JSON} and {@code FIELDS <n> <field> …} of the commands that read
 * events.
 */
public final class EventFormatOptionParser {
    private static final List<Field> ALL = List.of(Field.values());

    private EventFormatOptionParser() {}

    /**
     * Consumes the arguments after the keyword.
     *
     * @param earlier the selection so far, to detect a repeated option
     */
    public static EventReplyFormat takeFields(ArgumentCursor words, EventReplyFormat earlier) {
        ArgumentCursor.requireNotDuplicate(earlier.isMap(), "FIELDS");
        requireOneForm(!earlier.isJson());
        long count = words.takeNumber("number of fields after FIELDS");
        if (count < 1 || count > ALL.size()) {
            throw ArgumentCursor.invalidArgument(
                    "number of fields must be 1 to %d, but got %s"
                            .formatted(ALL.size(), Long.toUnsignedString(words.parsedNumber())));
        }
        List<Field> selected = new ArrayList<>((int) count);
        while (selected.size() < count) {
            Field field = takeField(words, selected.size() + 1, count);
            if (selected.contains(field)) {
                throw ArgumentCursor.invalidArgument("field " + field.key() + " already specified");
            }
            selected.add(field);
        }
        return new EventReplyFormat(selected, /* isJson= */ false);
    }

    /** Like {@link #takeFields}, for the keyword {@code FORMAT}. */
    public static EventReplyFormat takeFormat(ArgumentCursor words, EventReplyFormat earlier) {
        ArgumentCursor.requireNotDuplicate(!earlier.isJson(), "FORMAT");
        words.requireKeyword("JSON", "JSON after FORMAT");
        requireOneForm(earlier.isMap());
        return EventReplyFormat.JSON;
    }

    private static void requireOneForm(boolean isOne) {
        if (!isOne) {
            throw ArgumentCursor.invalidArgument("FIELDS cannot be combined with FORMAT JSON");
        }
    }

    private static Field takeField(ArgumentCursor words, int number, long count) {
        for (Field field : ALL) {
            if (words.takeKeyword(field.name())) {
                return field;
            }
        }
        String keys = ALL.stream().map(Field::key).collect(Collectors.joining(", "));
        throw words.unexpectedArgumentError(
                "field %d of %d after FIELDS (one of %s)".formatted(number, count, keys));
    }
}
