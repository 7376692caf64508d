package io.sierra.server.commands.internal;

import io.sierra.server.commands.Words;
import io.sierra.server.text.GlobPattern;

/** Limits the glob patterns of a command, because matching a name takes time for each character. */
public final class GlobArguments {
    private static final int MAX_LENGTH = 8192;

    private GlobArguments() {}

    /** Parses a pattern, or rejects the command if the pattern is too long. */
    public static GlobPattern parse(String pattern) {
        requireLength(pattern.length());
        return GlobPattern.of(pattern);
    }

    /** Rejects a command whose patterns together are too long. */
    public static void requireLength(long length) {
        if (length > MAX_LENGTH) {
            throw Words.invalidArgument(
                    "the patterns of a command must be at most "
                            + MAX_LENGTH
                            + " characters in length");
        }
    }
}
