package io.sierra.server.commands.streams;

import io.sierra.protocol.event.MonotonicTimestamp;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.text.TimeParser;
import io.sierra.server.text.UnsignedLongParser;
import java.util.Arrays;

/**
 * The entry id that a client requests in XADD. The whole id or either half may be {@code *}. A time
 * of 0 also means the current time.
 *
 * @param time an {@link MonotonicTimestamp}
 * @param version the version that the entry must get, or {@link #ANY}
 */
record RequestedEntryId(long time, long version) {
    static final long ANY = -1;

    private static final RequestedEntryId NEXT = new RequestedEntryId(MonotonicTimestamp.NOW, ANY);
    private static final ExpectedVersion NO_EXPECTATION = ExpectedVersion.any();

    /** An expected version that no stream has: 2^64 - 1. */
    private static final ExpectedVersion NEVER = ExpectedVersion.at(-1);

    static RequestedEntryId take(ArgumentCursor words) {
        if (words.takeKeyword("*")) {
            return NEXT;
        }
        byte[] word = words.peekWord();
        if (word == null) {
            throw EntryId.invalidIdError();
        }
        int dash = 0;
        while (dash < word.length && word[dash] != '-') {
            dash++;
        }
        long millis = halfIn(word, 0, dash);
        long version = dash == word.length ? 0 : halfIn(word, dash + 1, word.length);
        if (millis > 0 && !TimeParser.isValidEventTime(millis)) {
            throw new CommandRejectedException(
                    "ERR The ID specified in XADD " + TimeParser.outOfRangeError(millis + " ms"));
        }
        words.skip();
        return new RequestedEntryId(
                millis > 0 ? MonotonicTimestamp.at(millis) : MonotonicTimestamp.NOW, version);
    }

    private static long halfIn(byte[] word, int start, int end) {
        if (end == start + 1 && word[start] == '*') {
            return ANY;
        }
        byte[] digits = Arrays.copyOfRange(word, start, end);
        if (!UnsignedLongParser.isValid(digits)) {
            throw EntryId.invalidIdError();
        }
        return UnsignedLongParser.parseClamped(digits);
    }

    boolean hasTime() {
        return time != MonotonicTimestamp.NOW;
    }

    /** Returns the expected version of the stream before this entry is appended. */
    ExpectedVersion expectation(boolean mayCreateStream) {
        if (version == ANY) {
            return mayCreateStream ? NO_EXPECTATION : ExpectedVersion.exists();
        }
        if (version == 0) {
            return mayCreateStream ? ExpectedVersion.empty() : NEVER;
        }
        return ExpectedVersion.at(version - 1);
    }
}
