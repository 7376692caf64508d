package io.sierra.server.text.internal;

import java.util.Locale;
import java.util.regex.Pattern;

/** Rewrites the exceptions that a message quotes for a reader who does not know Java. */
public final class ExceptionText {
    private static final Pattern CLASS_NAME =
            Pattern.compile(
                    "\\b(?:javax?|sun|io\\.sierra|io\\.netty)\\.(?:\\w+[.$]){0,8}(\\w+)Exception\\b(:"
                        + " )?");

    private ExceptionText() {}

    /** Replaces each exception class with words, such as "no such file". */
    public static String withoutClassNames(String text) {
        return CLASS_NAME
                .matcher(text)
                .replaceAll(name -> {
                    String words = name.group(1).replaceAll("(?<=[a-z])(?=[A-Z])", " ");
                    if (name.group(2) == null) {
                        return words.toLowerCase(Locale.ROOT) + " error";
                    }
                    return words.matches("(Unchecked )?IO|File System")
                            ? ""
                            : words.toLowerCase(Locale.ROOT) + ": ";
                });
    }
}
