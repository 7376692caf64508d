package io.sierra.protocol.argument;

import io.sierra.protocol.id.TextExcerpt;
import org.jspecify.annotations.Nullable;

/**
 * Rejects an append that parses, but would be stored with another meaning than its author intended:
 * an option or a JSON payload stands in the place of a stream id, an event name or a positional
 * payload.
 *
 * <p>The check applies only where a client's command is parsed, and never to stored or replicated
 * events. Each method returns the reason for the rejection, or null. For a correct append, it
 * allocates nothing and reads only the first bytes of a payload.
 */
public final class MistypedAppendCheck {
    /** Directly after the event name, exempts the name and the stream id from the check. */
    public static final String VERBATIM = "VERBATIM";

    /** Limits the white space that is skipped in an argument, and the text that an error quotes. */
    private static final int MAX_EXAMINED_BYTES = 64;

    private static final String KEEP_NAME =
            ". If the name is correct, write " + VERBATIM + " directly after it";

    private MistypedAppendCheck() {}

    /**
     * Checks the first two arguments of an event.
     *
     * @param next the argument after the name, or null at the end of the command
     */
    public static @Nullable String problemWithEvent(
            byte[] streamId, byte[] name, byte @Nullable [] next) {
        if (isJson(name) || isUnquotedJsonObject(name)) {
            return "the event name is missing, because '%s' looks like a JSON payload: write <stream_id> <event_name> PAYLOAD <payload>%s"
                    .formatted(quote(name), KEEP_NAME);
        }
        if (isOptionInsteadOfName(name, next)) {
            return "the event name is missing, because '%s' looks like an option: write <stream_id> <event_name> before the options%s"
                    .formatted(quote(name), KEEP_NAME);
        }
        AppendOption option = optionIn(streamId, streamId.length);
        if (option != null && !option.takesAnyValue() && option.accepts(name, 0)) {
            return "the stream id is missing, because '%s %s' looks like an option: write <stream_id> <event_name> before the options%s"
                    .formatted(quote(streamId), quote(name), KEEP_NAME);
        }
        return null;
    }

    private static boolean isOptionInsteadOfName(byte[] name, byte @Nullable [] next) {
        if (joinedOptionIn(name, /* mayBePhrase= */ true) != null) {
            return true;
        }
        AppendOption option = AppendOption.resembledBy(name, name.length);
        if (option == null || option == AppendOption.FRACTION) {
            return false;
        }
        boolean isKeyword = option.isSpelledBy(name);
        boolean isFollowedByOption = next != null && AppendOption.isKeyword(next);
        if (isKeyword && isUpperCase(name, name.length)) {
            return !isFollowedByOption || !option.isEnglishWord();
        }
        boolean isLowerCaseKeyword = isKeyword && Character.isLowerCase(name[0]);
        return (isLowerCaseKeyword || optionIn(name, name.length) != null)
                && next != null
                && !isFollowedByOption
                && option.accepts(next, 0);
    }

    /** Checks a payload that follows the event name without the keyword {@code PAYLOAD}. */
    public static @Nullable String problemWithPositionalPayload(byte[] payload) {
        AppendOption option = optionIn(payload, payload.length);
        if (option == null) {
            option = joinedOptionIn(payload, /* mayBePhrase= */ false);
        }
        if (option == null) {
            return null;
        }
        return "the payload '%s' looks like an option: %s. If it is the payload, write PAYLOAD before it"
                .formatted(quote(payload), formOf(option));
    }

    /**
     * Checks a word that starts a further event of {@code EMAPPEND} only because it is no option.
     *
     * @param name the next argument, or null at the end of the command
     */
    public static @Nullable String problemWithNextStream(byte[] streamId, byte @Nullable [] name) {
        if (isJson(streamId)) {
            return "expected a stream id, but got '%s': in EMAPPEND, write PAYLOAD before each payload"
                    .formatted(quote(streamId));
        }
        AppendOption option = joinedOptionIn(streamId, /* mayBePhrase= */ false);
        if (option != null) {
            return "expected a stream id, but got '%s': %s"
                    .formatted(quote(streamId), formOf(option));
        }
        option = AppendOption.resembledBy(streamId, streamId.length);
        if (option == null || name == null || !isMeantAs(option, streamId, name)) {
            return null;
        }
        if (option == AppendOption.FRACTION) {
            return option.isSpelledBy(streamId)
                    ? "EMAPPEND has no FRACTION option: use EAPPEND inside MULTI"
                    : null;
        }
        if (option == AppendOption.IF_EXISTS && option.isSpelledBy(streamId)) {
            return formOf(option) + ", and takes no value";
        }
        return "did you mean %s instead of '%s'? To use this word as a stream id, list that stream first or add the id to the setting stream.ids_like_options"
                .formatted(option, quote(streamId));
    }

    /** An upper-case word with an underscore is meant as the option even with an invalid value. */
    private static boolean isMeantAs(AppendOption option, byte[] word, byte[] value) {
        boolean isExtended = option.isExtendedBy(word, word.length);
        if (!option.isEnglishWord() && !isExtended && isUpperCase(word, word.length)) {
            return true;
        }
        return option.accepts(value, 0) && !(option.takesAnyValue() && isExtended);
    }

    /**
     * Returns the option that the first {@code length} bytes spell or misspell, or null. An English
     * word counts only in upper case.
     */
    private static @Nullable AppendOption optionIn(byte[] word, int length) {
        AppendOption option = AppendOption.resembledBy(word, length);
        if (option == null || option.isExtendedBy(word, length)) {
            return null;
        }
        if (option == AppendOption.FRACTION) { // never valid first, and one typo from many words
            return null;
        }
        return !option.isEnglishWord() || isUpperCase(word, length) ? option : null;
    }

    /**
     * Returns the option that one argument holds together with its value, as in {@code
     * EXPECTED_VERSION=5}, or null.
     *
     * @param mayBePhrase whether an English word and a space are ordinary text
     */
    private static @Nullable AppendOption joinedOptionIn(byte[] word, boolean mayBePhrase) {
        int limit = Math.min(word.length, AppendOption.MAX_KEYWORD_BYTES + 1);
        int end = 0;
        while (end < limit && !isSeparator(word[end])) {
            end++;
        }
        AppendOption option = end == limit ? null : optionIn(word, end);
        if (option == null
                || (word[end] == ':' && option != AppendOption.EXPECTED_VERSION) // as in an id
                || (isWhiteSpace(word[end]) && mayBePhrase && option.isEnglishWord())) {
            return null;
        }
        int value = end;
        while (value < Math.min(word.length, MAX_EXAMINED_BYTES) && isSeparator(word[value])) {
            value++;
        }
        return isUpperCase(word, end) || option.accepts(word, value) ? option : null;
    }

    private static boolean isSeparator(byte character) {
        return character == '=' || character == ':' || isWhiteSpace(character);
    }

    /** Tells JSON from names such as <code>{tag}</code> and {@code [legacy] Placed}. */
    private static boolean isJson(byte[] word) {
        boolean isQuoted = word.length > 0 && word[0] == '\''; // cmd.exe keeps single quotes
        int start = skipWhiteSpace(word, isQuoted ? 1 : 0);
        int second = skipWhiteSpace(word, start + 1);
        if (second >= word.length) {
            return false;
        }
        byte last = word[word.length - 1];
        return switch (word[start]) {
            case '{' -> word[second] == '"' || word[second] == '\'' || isOnly(word, second, '}');
            case '[' ->
                    "{[\"'".indexOf(word[second]) >= 0
                            || isOnly(word, second, ']')
                            || (Character.isDigit(word[second]) && last == ']');
            case '"' -> last == '"';
            default -> false;
        };
    }

    /** A shell removes the quotes of <code>{"total":12}</code>. A stream id may have that form. */
    private static boolean isUnquotedJsonObject(byte[] name) {
        if (name.length == 0 || name[0] != '{' || name[name.length - 1] != '}') {
            return false;
        }
        for (byte character : name) {
            if (character == ':') {
                return true;
            }
        }
        return false;
    }

    private static boolean isOnly(byte[] word, int index, char character) {
        return word[index] == character && index == word.length - 1;
    }

    private static int skipWhiteSpace(byte[] word, int start) {
        int index = start;
        while (index < Math.min(word.length, MAX_EXAMINED_BYTES) && isWhiteSpace(word[index])) {
            index++;
        }
        return index;
    }

    private static boolean isWhiteSpace(byte character) {
        return character == ' ' || character == '\n' || character == '\r' || character == '\t';
    }

    private static boolean isUpperCase(byte[] word, int length) {
        for (int i = 0; i < length; i++) {
            if (word[i] >= 'a' && word[i] <= 'z') {
                return false;
            }
        }
        return true;
    }

    private static String formOf(AppendOption option) {
        return option == AppendOption.IF_EXISTS
                ? "IF_EXISTS is valid only at the end of EMAPPEND"
                : "write %s and its value as two arguments".formatted(option);
    }

    private static String quote(byte[] word) {
        return TextExcerpt.of(word, MAX_EXAMINED_BYTES);
    }
}
