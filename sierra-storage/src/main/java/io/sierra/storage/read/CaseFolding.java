package io.sierra.storage.read;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Folds each letter to the upper case of its lower case. This equates {@code ß}, {@code ẞ} and
 * {@code ss}; {@code σ} and {@code ς}; and every i with or without a dot.
 */
final class CaseFolding {
    /** The folded form of each 16-bit character; null for characters without case. */
    private static final @Nullable String[] FORMS = forms();

    private CaseFolding() {}

    private static @Nullable String[] forms() {
        @Nullable String[] forms = new String[Character.MAX_VALUE + 1];
        for (int letter = 0; letter < forms.length; letter++) {
            int lower = Character.toLowerCase(letter);
            if (Character.isLowerCase(lower)) {
                forms[letter] = Character.toString(lower).toUpperCase(Locale.ROOT);
            }
        }
        return forms;
    }

    /** Returns a code point's folded form as a string, or null to use {@link #simple}. */
    static @Nullable String full(int codePoint) {
        return codePoint < FORMS.length ? FORMS[codePoint] : null;
    }

    /** Folds a code point for which {@link #full} returns null. */
    static int simple(int codePoint) {
        return codePoint < FORMS.length ? codePoint : Character.toUpperCase(codePoint);
    }

    /** Returns the code points of the case-folded text. */
    static int[] of(String text) {
        StringBuilder folded = new StringBuilder();
        text.codePoints()
                .forEach(codePoint -> {
                    String form = full(codePoint);
                    folded.append(form == null ? Character.toString(simple(codePoint)) : form);
                });
        return folded.codePoints().toArray();
    }
}
