package io.sierra.server.commands;

import io.sierra.server.text.GlobPattern;

/**
 * Parses the glob patterns in a command's arguments, and rejects patterns that are too long,
 * because the cost of matching grows with their length.
 */
public final class GlobArgumentParser {
    private static final int MAX_LENGTH = 8192;

    private GlobArgumentParser() {}

    /** Parses a pattern, or rejects the command if the pattern is too long. */
    public static GlobPattern parse(String pattern) {
        checkTotalLength(pattern.length());
        return GlobPattern.of(pattern);
    }

    /** Rejects a command whose patterns together are too long. */
    public static void checkTotalLength(long length) {
        if (length > MAX_LENGTH) {
            throw ArgumentCursor.invalidArgument(
                    "the patterns of a command must be at most "
                            + MAX_LENGTH
                            + " characters in length");
        }
    }
}
