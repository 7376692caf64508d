package io.sierra.server.text;

import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Makes error messages readable for users who do not know Java, by replacing the exception class
 * names in them with plain words. For example, {@code java.nio.file.NoSuchFileException: x} becomes
 * {@code no such file: x}.
 */
public final class ExceptionMessageSimplifier {
    private static final Pattern CLASS_NAME =
            Pattern.compile(
                    "\\b(?:javax?|sun|io\\.sierra|io\\.netty)\\.(?:\\w+[.$]){0,8}(\\w+)Exception\\b(:"
                        + " )?");

    private ExceptionMessageSimplifier() {}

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
