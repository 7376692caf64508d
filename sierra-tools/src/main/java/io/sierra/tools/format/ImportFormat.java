package io.sierra.tools.format;

import java.util.regex.Pattern;

/** The formats of import files. */
public enum ImportFormat {
    JSONL,
    /** One JSON array. */
    JSON,
    CSV,
    /** CSV in which a backslash escapes the next character. */
    MYSQL;

    private static final Pattern OBJECT_LINE =
            Pattern.compile("(?m)^[ \\[]*\\{ *\"[^\"]|^\\[\\s*\\{\\s*\"\\w");
    private static final Pattern ARRAY = Pattern.compile("\\[\\s*[{\\]](?![^\n]*(?<=])\\s*\n\\{)");
    private static final Pattern SEPARATOR = Pattern.compile("[,;\t|]");

    /** Detects the format from the first bytes. JSON Lines may begin with an invalid line. */
    public static ImportFormat of(String head) {
        if (ARRAY.matcher(head).lookingAt()) {
            return JSON;
        }
        return head.startsWith("{")
                        || OBJECT_LINE.matcher(head).find()
                        || !SEPARATOR.matcher(head).find()
                ? JSONL
                : CSV;
    }
}
