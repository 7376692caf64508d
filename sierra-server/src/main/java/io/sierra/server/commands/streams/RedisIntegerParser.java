package io.sierra.server.commands.streams;

import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.resp.CommandRejectedException;
import java.nio.charset.StandardCharsets;

/** Parses signed integer arguments of Redis commands, with Redis's error texts. */
public final class RedisIntegerParser {
    private static final int MAX_LENGTH_BYTES = 20;

    private RedisIntegerParser() {}

    public static long take(ArgumentCursor words) {
        return take(words, "value");
    }

    /** Parses the next argument as an integer, which an error calls {@code name}. */
    public static long take(ArgumentCursor words, String name) {
        byte[] word = words.peekWord();
        if (word == null || word.length > MAX_LENGTH_BYTES) {
            throw noInteger(name);
        }
        try {
            long number = Long.parseLong(new String(word, StandardCharsets.US_ASCII));
            words.skip();
            return number;
        } catch (NumberFormatException _) {
            throw noInteger(name);
        }
    }

    public static long takeTimeout(ArgumentCursor words) {
        long millis = take(words, "timeout");
        if (millis < 0) {
            throw new CommandRejectedException("ERR timeout is negative");
        }
        return millis;
    }

    private static CommandRejectedException noInteger(String name) {
        return new CommandRejectedException("ERR " + name + " is not an integer or out of range");
    }
}
