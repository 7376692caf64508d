package io.sierra.server.commands;

import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.text.SpellingSuggester;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Detects misspelt options in commands that accept an option or a stream id at the same position.
 * Without this check, {@code ESUB s FORM 3} would subscribe to the streams {@code FORM} and {@code
 * 3}.
 */
public final class MisspelledOptionDetector {
    private final List<String> options;
    private final int shortest;
    private final int longest;

    /** Creates a detector for the given option names, which must be upper-case ASCII. */
    public MisspelledOptionDetector(String... options) {
        this.options = List.of(options);
        this.shortest = this.options.stream().mapToInt(String::length).min().orElseThrow() - 1;
        this.longest = this.options.stream().mapToInt(String::length).max().orElseThrow() + 1;
    }

    /**
     * Rejects the next argument if it looks like a misspelt option: it has no lower-case letters,
     * is one typo away from an option, and is followed by a valid value for that option.
     *
     * @param takeValue consumes a value of the given option, or throws if the value is invalid
     */
    public void rejectIfMisspelled(ArgumentCursor words, Consumer<String> takeValue) {
        byte[] word = words.peekWord();
        String intended =
                word == null || !isInCapitals(word)
                        ? null
                        : intendedOption(word, words.options().idsLikeOptions());
        if (intended != null && isFollowedByValue(words, () -> takeValue.accept(intended))) {
            throw ArgumentCursor.invalidArgument(
                    "did you mean %s instead of '%s'? To use this word as a stream id, list that stream first or add the id to the setting stream.ids_like_options"
                            .formatted(intended, new String(word, StandardCharsets.UTF_8)));
        }
    }

    private static boolean isFollowedByValue(ArgumentCursor words, Runnable takeValue) {
        int word = words.position();
        words.skip();
        try {
            takeValue.run();
            return true;
        } catch (CommandRejectedException _) {
            return false;
        } finally {
            words.rewindTo(word);
        }
    }

    /** Returns true if the word has the length of an option and no lower-case letters. */
    private boolean isInCapitals(byte[] word) {
        if (word.length < shortest || word.length > longest) {
            return false;
        }
        for (byte letter : word) {
            if (letter >= 'a' && letter <= 'z') {
                return false;
            }
        }
        return true;
    }

    private @Nullable String intendedOption(byte[] word, Set<String> streams) {
        String text = new String(word, StandardCharsets.UTF_8);
        for (String option : options) {
            if (SpellingSuggester.isOneEditApart(text, option) && !streams.contains(text)) {
                return option;
            }
        }
        return null;
    }
}
