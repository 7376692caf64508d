package io.sierra.server.commands.subscriptions;

import io.sierra.server.commands.ArgumentCursor;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Detects options among the stream ids of ESUB that belong to EREAD, or after {@code WITH}. Without
 * this check, {@code ESUB s COUNT 5} would subscribe to the streams {@code COUNT} and {@code 5}.
 */
final class MisplacedOptionDetector {
    private MisplacedOptionDetector() {}

    /** Rejects the next argument if it starts such an option, and consumes nothing. */
    static void rejectMisplaced(ArgumentCursor words) {
        if (!words.isUtf8()) {
            return;
        }
        int position = words.position();
        String word = words.takeText("stream id");
        String problem = problemWith(word, words);
        words.rewindTo(position);
        if (problem != null && !words.options().idsLikeOptions().contains(word)) {
            throw ArgumentCursor.invalidArgument(
                    "%s. To use this word as a stream id, list that stream first or add the id to the setting stream.ids_like_options"
                            .formatted(problem));
        }
    }

    /** An option counts in any case if its value identifies it, and otherwise in upper case. */
    private static @Nullable String problemWith(String word, ArgumentCursor rest) {
        String option = word.toUpperCase(Locale.ROOT);
        boolean isOption =
                switch (option) {
                    case "COUNT", "BLOCK", "NAMES", "HEARTBEAT" -> rest.takeNumber();
                    case "FORMAT" -> rest.isKeyword("JSON");
                    case "CAUGHTUP", "STREAMPREFIX" -> word.equals(option);
                    default -> false;
                };
        if (!isOption) {
            return null;
        }
        return option.equals("COUNT") || option.equals("BLOCK")
                ? "%s is not an option of ESUB: use WINDOW to limit the unacknowledged events, or poll with EREAD"
                        .formatted(word)
                : "write WITH before " + word;
    }
}
