package io.sierra.server.commands.feed;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The text of a token of the feed: {@code <position>[.<filter version>][@<start>]}.
 *
 * @param position the encoded token; empty before the first poll
 * @param filterVersion 0 if there is none
 * @param startMillis the consumer's start; 0 if there is none
 */
record TokenText(String position, long filterVersion, long startMillis) {
    static final TokenText EMPTY = new TokenText("", /* filterVersion= */ 0, /* startMillis= */ 0);

    private static final Pattern PARTS =
            Pattern.compile("([^.@]*+)(?:\\.(\\d{1,18}))?(?:@(\\d{1,15}))?");

    /** A text with a malformed suffix becomes a position, which its decoder then rejects. */
    static TokenText parse(String text) {
        Matcher parts = PARTS.matcher(text);
        return parts.matches()
                ? new TokenText(parts.group(1), number(parts, 2), number(parts, 3))
                : new TokenText(text, /* filterVersion= */ 0, /* startMillis= */ 0);
    }

    private static long number(Matcher parts, int group) {
        return parts.group(group) == null ? 0 : Long.parseLong(parts.group(group));
    }

    String format() {
        String version = filterVersion == 0 ? "" : "." + filterVersion;
        String start = startMillis == 0 ? "" : "@" + startMillis;
        return position + version + start;
    }
}
