package io.sierra.protocol.argument;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An option of the append commands, and the ways in which an argument can resemble it. No method
 * allocates, or reads more than the first bytes of an argument.
 */
enum AppendOption {
    PAYLOAD,
    METADATA,
    TIMESTAMP,
    FRACTION,
    EXPECTED_VERSION,
    EVENT_ID,
    PARTITION_KEY,
    IF_EXISTS;

    /** No keyword is longer, even with typos and leading dashes. */
    static final int MAX_KEYWORD_BYTES = 20;

    private static final List<AppendOption> ALL = List.of(values());
    private static final int LETTERS_PER_TYPO = 8;
    private static final int MIN_UUID_BYTES = 32;
    private static final int MAX_UUID_BYTES = 45;

    private final int maxTypos = Math.max(1, name().length() / LETTERS_PER_TYPO);
    private final boolean isEnglishWord = name().indexOf('_') < 0;
    private final long characters =
            charactersOf(name().getBytes(StandardCharsets.US_ASCII), 0, name().length());

    /**
     * Returns the option whose keyword the first {@code length} bytes spell or misspell in any
     * case, or null. Leading dashes are ignored, as in {@code --payload}.
     */
    static @Nullable AppendOption resembledBy(byte[] word, int length) {
        if (length > MAX_KEYWORD_BYTES) {
            return null;
        }
        int start = 0;
        while (start < length && word[start] == '-') {
            start++;
        }
        if (start == length || !isLetter(word[start])) {
            return null;
        }
        long present = charactersOf(word, start, length);
        for (int i = 0; i < ALL.size(); i++) {
            AppendOption option = ALL.get(i);
            // A typo removes at most one character, which rules out most words quickly.
            if (Long.bitCount(option.characters & ~present) <= option.maxTypos
                    && option.matches(word, start, length, 0, option.maxTypos)) {
                return option;
            }
        }
        return null;
    }

    /** Returns a set with a bit for each character, in any case. Characters may share a bit. */
    private static long charactersOf(byte[] word, int start, int end) {
        long set = 0;
        for (int i = start; i < end; i++) {
            set |= 1L << upperCase(word[i]);
        }
        return set;
    }

    /** Returns true if the word is the keyword of an option, in any case. */
    static boolean isKeyword(byte[] word) {
        AppendOption option = resembledBy(word, word.length);
        return option != null && option.isSpelledBy(word);
    }

    /** Returns true if the word is this keyword without a typo, in any case. */
    boolean isSpelledBy(byte[] word) {
        return matches(word, 0, word.length, 0, /* typos= */ 0);
    }

    /** Returns true for a word such as {@code payloads} or {@code metadata2}, which is no typo. */
    boolean isExtendedBy(byte[] word, int length) {
        if (length != name().length() + 1 || !matches(word, 0, length - 1, 0, /* typos= */ 0)) {
            return false;
        }
        byte added = word[length - 1];
        return added != word[length - 2] && added != ':' && added != '=' && added != ' ';
    }

    /** Returns true if the keyword also occurs in ordinary names and texts. */
    boolean isEnglishWord() {
        return isEnglishWord;
    }

    boolean takesAnyValue() {
        return this == PAYLOAD || this == METADATA;
    }

    /** Returns true if the bytes from {@code start} have the shape of this option's value. */
    boolean accepts(byte[] value, int start) {
        int length = value.length - start;
        boolean isNumeric = length > 0 && isNumberOrTime(value[start], value[value.length - 1]);
        return switch (this) {
            case PAYLOAD, METADATA -> true;
            case TIMESTAMP, FRACTION -> isNumeric;
            case EXPECTED_VERSION ->
                    isNumeric
                            || equalsIgnoringCase(value, start, "ANY")
                            || equalsIgnoringCase(value, start, "EXISTS")
                            || equalsIgnoringCase(value, start, "EMPTY");
            case EVENT_ID -> isUuid(value, start);
            case PARTITION_KEY -> isUuid(value, start) || (length > 0 && value[start] == '{');
            case IF_EXISTS -> false;
        };
    }

    /** A typo is an added, missing or wrong letter, or two swapped letters. */
    private boolean matches(byte[] word, int start, int end, int keywordStart, int typos) {
        String keyword = name();
        if (Math.abs((end - start) - (keyword.length() - keywordStart)) > typos) {
            return false;
        }
        int i = start;
        int k = keywordStart;
        while (i < end && k < keyword.length() && upperCase(word[i]) == keyword.charAt(k)) {
            i++;
            k++;
        }
        if (i == end || k == keyword.length()) {
            return true; // the difference in length is within the limit
        }
        if (typos == 0) {
            return false;
        }
        boolean isSwap =
                i + 1 < end
                        && k + 1 < keyword.length()
                        && upperCase(word[i]) == keyword.charAt(k + 1)
                        && upperCase(word[i + 1]) == keyword.charAt(k);
        return matches(word, i + 1, end, k, typos - 1)
                || matches(word, i, end, k + 1, typos - 1)
                || matches(word, i + 1, end, k + 1, typos - 1)
                || (isSwap && matches(word, i + 2, end, k + 2, typos - 1));
    }

    private static boolean isNumberOrTime(byte first, byte last) {
        return (isDigit(first) || first == '+' || first == '-') && (isDigit(last) || last == 'Z');
    }

    /** Accepts 32 hexadecimal digits with any of the usual decorations, such as braces. */
    private static boolean isUuid(byte[] value, int start) {
        if (value.length - start > MAX_UUID_BYTES) {
            return false;
        }
        int digits = 0;
        for (int i = start; i < value.length; i++) {
            digits += Character.digit(value[i], 16) >= 0 ? 1 : 0;
        }
        return digits >= MIN_UUID_BYTES;
    }

    private static boolean equalsIgnoringCase(byte[] value, int start, String upperCase) {
        boolean isEqual = value.length - start == upperCase.length();
        for (int i = 0; isEqual && i < upperCase.length(); i++) {
            isEqual = upperCase(value[start + i]) == upperCase.charAt(i);
        }
        return isEqual;
    }

    private static boolean isDigit(byte character) {
        return character >= '0' && character <= '9';
    }

    private static boolean isLetter(byte character) {
        return upperCase(character) >= 'A' && upperCase(character) <= 'Z';
    }

    private static int upperCase(byte letter) {
        return letter >= 'a' && letter <= 'z' ? letter - ('a' - 'A') : letter;
    }
}
