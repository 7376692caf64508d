package io.sierra.server.commands;

import io.sierra.server.connection.RefusedException;
import io.sierra.server.text.DidYouMean;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tells a misspelt option from a stream id, in commands that take both in the same place. SierraDB
 * takes {@code EXPECTED_VERSON 3} after an event for the stream {@code EXPECTED_VERSON} with an
 * event {@code 3}.
 */
public final class OptionWords {
    private final List<String> options;
    private final int shortest;
    private final int longest;

    /**
     * The options of a command.
     *
     * @param options in upper case ASCII
     */
    public OptionWords(String... options) {
        this.options = List.of(options);
        this.shortest = this.options.stream().mapToInt(String::length).min().orElseThrow() - 1;
        this.longest = this.options.stream().mapToInt(String::length).max().orElseThrow() + 1;
    }

    /**
     * Refuses the next word if it stands where a stream id may and is nearly an option: written in
     * capitals, one slip away, and followed by a value of that option.
     *
     * @param takeValue takes a value of this option, or refuses what follows
     */
    public void refuseMisspelt(Words words, Consumer<String> takeValue) {
        byte[] word = words.peekWord();
        String meant =
                word == null || !isInCapitals(word)
                        ? null
                        : meantBy(word, words.options().idsLikeOptions());
        if (meant != null && isFollowed(words, () -> takeValue.accept(meant))) {
            throw Words.invalidArgument(
                    "did you mean %s instead of '%s'? To use this word as a stream id, list that stream first or add the id to the setting stream.ids_like_options"
                            .formatted(meant, new String(word, StandardCharsets.UTF_8)));
        }
    }

    private static boolean isFollowed(Words words, Runnable takeValue) {
        int word = words.position();
        words.skip();
        try {
            takeValue.run();
            return true;
        } catch (RefusedException _) {
            return false;
        } finally {
            words.backTo(word);
        }
    }

    /** Whether a word may be an option; most stream ids are ruled out after a letter or two. */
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

    private @Nullable String meantBy(byte[] word, Set<String> streams) {
        String text = new String(word, StandardCharsets.UTF_8);
        for (String option : options) {
            if (DidYouMean.isOneSlip(text, option) && !streams.contains(text)) {
                return option;
            }
        }
        return null;
    }
}
