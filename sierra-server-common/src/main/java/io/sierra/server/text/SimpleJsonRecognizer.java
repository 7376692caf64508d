package io.sierra.server.text;

/**
 * A fast path for JSON validation, which recognizes shallow ASCII objects and arrays without
 * escapes, exponents or line breaks. Every parser accepts such text, and every format can embed it
 * unchanged. Other text may still be JSON, so callers fall back to a complete check.
 */
public final class SimpleJsonRecognizer {
    /** The result for text that is not plain. It lies beyond every end. */
    private static final int NONE = Integer.MAX_VALUE - 1;

    private static final int MAX_DEPTH = 16;
    private static final int MAX_DIGITS = 32;

    /** Parsers limit the length of names. */
    private static final int MAX_NAME_BYTES = 1_024;

    private SimpleJsonRecognizer() {}

    /** Returns true if a range is exactly one plain object or array. */
    public static boolean isSimpleJson(byte[] text, int start, int end) {
        return container(text, start, end, 1) == end;
    }

    /** Returns the end of the plain object or array at {@code start}, or {@link #NONE}. */
    private static int container(byte[] text, int start, int end, int depth) {
        if (start >= end - 1 || depth > MAX_DEPTH || (text[start] != '{' && text[start] != '[')) {
            return NONE;
        }
        char closing = text[start] == '{' ? '}' : ']';
        int at = start + 1;
        if (text[at] == closing) {
            return at + 1;
        }
        while (at < end) {
            if (closing == '}') {
                int nameEnd = string(text, at, end);
                at = nameEnd - at > MAX_NAME_BYTES ? NONE : after(':', text, nameEnd, end);
            }
            at = at < end && text[at] == '"' ? string(text, at, end) : other(text, at, end, depth);
            if (at < end && text[at] == closing) {
                return at + 1;
            }
            at = after(',', text, at, end);
        }
        return NONE;
    }

    /** Returns the index after a separator and an optional space, or {@link #NONE}. */
    private static int after(char separator, byte[] text, int at, int end) {
        if (at >= end - 1 || text[at] != separator) {
            return NONE;
        }
        return text[at + 1] == ' ' ? at + 2 : at + 1;
    }

    /** Returns the index after the closing quote of a plain string, or {@link #NONE}. */
    private static int string(byte[] text, int start, int end) {
        if (start >= end || text[start] != '"') {
            return NONE;
        }
        int quote = ByteSearch.endOfPlainAscii(text, start + 1, end);
        return quote < end && text[quote] == '"' ? quote + 1 : NONE;
    }

    private static int other(byte[] text, int start, int end, int depth) {
        return start >= end
                ? NONE
                : switch (text[start]) {
                    case '{', '[' -> container(text, start, end, depth + 1);
                    case 't' -> word("true", text, start, end);
                    case 'f' -> word("false", text, start, end);
                    case 'n' -> word("null", text, start, end);
                    default -> {
                        int at = integer(text, text[start] == '-' ? start + 1 : start, end);
                        yield at < end && text[at] == '.' ? digits(text, at + 1, end) : at;
                    }
                };
    }

    /** Returns the end of an integer without a sign, or {@link #NONE}. */
    private static int integer(byte[] text, int start, int end) {
        return start < end && text[start] == '0' ? start + 1 : digits(text, start, end);
    }

    private static int digits(byte[] text, int start, int end) {
        int at = start;
        while (at < end && text[at] >= '0' && text[at] <= '9') {
            at++;
        }
        return at == start || at - start > MAX_DIGITS ? NONE : at;
    }

    private static int word(String word, byte[] text, int start, int end) {
        for (int i = 0; i < word.length(); i++) {
            if (start + i == end || text[start + i] != word.charAt(i)) {
                return NONE;
            }
        }
        return start + word.length();
    }
}
