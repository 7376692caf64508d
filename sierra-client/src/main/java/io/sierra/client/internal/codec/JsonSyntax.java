package io.sierra.client.internal.codec;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks that a text is one JSON value, which the clients of other languages can parse. */
public final class JsonSyntax {
    private static final Pattern STRING =
            Pattern.compile(
                    "\"(?:[^\"\\\\\\x00-\\x1f]++|\\\\[\"\\\\/bfnrt]|\\\\u\\p{XDigit}{4})*+\"");
    private static final Pattern LITERAL =
            Pattern.compile("true|false|null|-?(?:0|[1-9]\\d*)(?:\\.\\d+)?(?:[eE][+-]?\\d+)?");

    private final String text;
    private int position;

    private JsonSyntax(String text) {
        this.text = text;
    }

    public static boolean isValid(String text) {
        JsonSyntax json = new JsonSyntax(text);
        return json.value() && json.skipSpace() == text.length();
    }

    private boolean value() {
        if (take('{')) {
            return elements('}');
        }
        return take('[') ? elements(']') : take(STRING) || take(LITERAL);
    }

    private boolean elements(char end) {
        if (take(end)) {
            return true;
        }
        do {
            boolean isValueNext = end == ']' || (take(STRING) && take(':'));
            if (!isValueNext || !value()) {
                return false;
            }
        } while (take(','));
        return take(end);
    }

    private boolean take(char expected) {
        boolean isNext = skipSpace() < text.length() && text.charAt(position) == expected;
        if (isNext) {
            position++;
        }
        return isNext;
    }

    private boolean take(Pattern expected) {
        Matcher token = expected.matcher(text).region(skipSpace(), text.length());
        boolean isNext = token.lookingAt();
        if (isNext) {
            position = token.end();
        }
        return isNext;
    }

    private int skipSpace() {
        while (position < text.length() && " \t\r\n".indexOf(text.charAt(position)) >= 0) {
            position++;
        }
        return position;
    }
}
