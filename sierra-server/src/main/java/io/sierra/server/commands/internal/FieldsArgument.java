package io.sierra.server.commands.internal;

import io.sierra.server.commands.Words;
import io.sierra.server.resp.internal.EventFields;
import io.sierra.server.resp.internal.EventFields.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Parses the options {@code FORMAT JSON} and {@code FIELDS <n> <field> …} of the commands that read
 * events.
 */
public final class FieldsArgument {
    private static final List<Field> ALL = List.of(Field.values());

    private FieldsArgument() {}

    /**
     * Consumes the arguments after the keyword.
     *
     * @param earlier the selection so far, to detect a repeated option
     */
    public static EventFields take(Words words, EventFields earlier) {
        Words.requireFirst(earlier.isMap(), "FIELDS");
        requireOneForm(!earlier.isJson());
        long count = words.takeNumber("number of fields after FIELDS");
        if (count < 1 || count > ALL.size()) {
            throw Words.invalidArgument(
                    "number of fields must be 1 to %d, but got %s"
                            .formatted(ALL.size(), Long.toUnsignedString(words.number())));
        }
        List<Field> selected = new ArrayList<>((int) count);
        while (selected.size() < count) {
            Field field = takeField(words, selected.size() + 1, count);
            if (selected.contains(field)) {
                throw Words.invalidArgument("field " + field.key() + " already specified");
            }
            selected.add(field);
        }
        return new EventFields(selected, /* isJson= */ false);
    }

    /** Like {@link #take}, for the keyword {@code FORMAT}. */
    public static EventFields takeFormat(Words words, EventFields earlier) {
        Words.requireFirst(!earlier.isJson(), "FORMAT");
        if (!words.takeKeyword("JSON")) {
            throw words.unexpected("JSON after FORMAT");
        }
        requireOneForm(earlier.isMap());
        return EventFields.JSON;
    }

    private static void requireOneForm(boolean isOne) {
        if (!isOne) {
            throw Words.invalidArgument("FIELDS cannot be combined with FORMAT JSON");
        }
    }

    private static Field takeField(Words words, int number, long count) {
        for (Field field : ALL) {
            if (words.takeKeyword(field.name())) {
                return field;
            }
        }
        String keys = ALL.stream().map(Field::key).collect(Collectors.joining(", "));
        throw words.unexpected(
                "field %d of %d after FIELDS (one of %s)".formatted(number, count, keys));
    }
}
