package io.sierra.storage.read;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Gives all cases of a letter one form: the upper case of its lower case. So {@code ß}, {@code ẞ}
 * and {@code ss} are the same, as are {@code σ} and {@code ς}, and every i with or without a dot.
 */
final class CaseFolding {
    /** Forms of the characters of 16 bits; null for those that are their own. */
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

    /** The form of a character, which may be several; null if {@link #simple} has it. */
    static @Nullable String full(int codePoint) {
        return codePoint < FORMS.length ? FORMS[codePoint] : null;
    }

    /** The form of a character for which {@link #full} has none. */
    static int simple(int codePoint) {
        return codePoint < FORMS.length ? codePoint : Character.toUpperCase(codePoint);
    }

    /** The code points of a text's form. */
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
