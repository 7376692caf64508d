package io.sierra.server.config;

import java.util.Locale;
import java.util.regex.Pattern;

/** Builds error hints for invisible and typographic characters in text pasted from documents. */
final class UnusualCharacterHints {
    /** Quoted strings and comments, in which every character is allowed. */
    private static final Pattern FREE_TEXT =
            Pattern.compile("\"(?:[^\"\\\\]++|\\\\.)*+\"|'[^']*+'|#.*");

    private UnusualCharacterHints() {}

    /** Like {@link #hintFor}, for one line of a file, ignoring strings and comments. */
    static String hintForLine(String text, int lineNumber) {
        return lineNumber < 1
                ? ""
                : text.lines()
                        .skip(lineNumber - 1L)
                        .findFirst()
                        .map(line -> hintFor("the line", FREE_TEXT.matcher(line).replaceAll("")))
                        .orElse("");
    }

    /**
     * Names the first unusual character of a text, as a suffix for an error message.
     *
     * @param subject how the message refers to the text
     * @return empty if the text has no such character
     */
    static String hintFor(String subject, String text) {
        for (int character : text.codePoints().toArray()) {
            String remedy = remedyFor(character);
            if (!remedy.isEmpty()) {
                return String.format(
                        Locale.ROOT,
                        "; %s contains the character U+%04X (%s): %s",
                        subject,
                        character,
                        Character.getName(character),
                        remedy);
            }
        }
        return "";
    }

    private static String remedyFor(int character) {
        if (character == '\t' || (character >= ' ' && character <= '~')) {
            return "";
        }
        return switch (Character.getType(character)) {
            case Character.SPACE_SEPARATOR -> "replace it with a normal space";
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR ->
                    "remove it";
            case Character.INITIAL_QUOTE_PUNCTUATION, Character.FINAL_QUOTE_PUNCTUATION ->
                    "replace it with a straight quote";
            case Character.DASH_PUNCTUATION -> "replace it with -";
            case Character.START_PUNCTUATION,
                    Character.END_PUNCTUATION,
                    Character.OTHER_PUNCTUATION,
                    Character.CONNECTOR_PUNCTUATION,
                    Character.MATH_SYMBOL ->
                    "replace it with its ASCII equivalent";
            default -> "";
        };
    }
}
