package io.sierra.server.commands.keys;

import io.sierra.protocol.event.OrderedTime;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.text.TimeText;
import io.sierra.server.text.UnsignedNumber;
import java.util.Arrays;

/**
 * The id that a client asks for in XADD. Either half may be {@code *}, and so may the whole; the
 * time 0 means the clock, too.
 *
 * @param time an {@link OrderedTime}
 * @param version that the entry has to get, or {@link #ANY}
 */
record NewEntryId(long time, long version) {
    static final long ANY = -1;

    private static final NewEntryId NEXT = new NewEntryId(OrderedTime.NOW, ANY);
    private static final ExpectedVersion NO_EXPECTATION = ExpectedVersion.any();

    /** Expectation that no stream meets: version 2^64 - 1. */
    private static final ExpectedVersion NEVER = ExpectedVersion.at(-1);

    /** Takes a mandatory id. */
    static NewEntryId take(Words words) {
        if (words.takeKeyword("*")) {
            return NEXT;
        }
        byte[] word = words.peekWord();
        if (word == null) {
            throw EntryId.invalid();
        }
        int dash = 0;
        while (dash < word.length && word[dash] != '-') {
            dash++;
        }
        long millis = halfIn(word, 0, dash);
        long version = dash == word.length ? 0 : halfIn(word, dash + 1, word.length);
        if (millis > 0 && !TimeText.isOfEvents(millis)) {
            throw new RefusedException(
                    "ERR The ID specified in XADD " + TimeText.outOfRange(millis + " ms"));
        }
        words.skip();
        return new NewEntryId(millis > 0 ? OrderedTime.at(millis) : OrderedTime.NOW, version);
    }

    private static long halfIn(byte[] word, int start, int end) {
        if (end == start + 1 && word[start] == '*') {
            return ANY;
        }
        byte[] digits = Arrays.copyOfRange(word, start, end);
        if (!UnsignedNumber.isValid(digits)) {
            throw EntryId.invalid();
        }
        return UnsignedNumber.parseCut(digits);
    }

    /** What has to hold for the stream before the entry. */
    ExpectedVersion expectation(boolean mayBeginStream) {
        if (version == ANY) {
            return mayBeginStream ? NO_EXPECTATION : ExpectedVersion.exists();
        }
        if (version == 0) {
            return mayBeginStream ? ExpectedVersion.empty() : NEVER;
        }
        return ExpectedVersion.at(version - 1);
    }
}
