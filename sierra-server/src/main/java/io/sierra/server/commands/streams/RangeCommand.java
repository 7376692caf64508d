package io.sierra.server.commands.streams;

import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.Request;
import io.sierra.server.text.UnsignedLongParser;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * {@code XRANGE <stream_id> <start> <end> [COUNT <n>]} and, in reverse, {@code XREVRANGE
 * <stream_id> <end> <start> [COUNT <n>]}: returns a stream's events as Redis entries.
 */
final class RangeCommand implements ServerCommand.NonTransactional {
    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        StreamId streamId = words.takeStreamId("stream id");
        RangeBound from = takeBound(words);
        RangeBound to = takeBound(words);
        long count =
                words.takeKeyword("COUNT")
                        ? words.takeNumber("number after COUNT")
                        : Long.MAX_VALUE;
        words.requireEnd();
        boolean isBackwards = words.command().equals("xrevrange");
        RangeBound first = isBackwards ? to : from;
        RangeBound last = isBackwards ? from : to;
        EventSelection times = new EventSelection(first.fromMillis(), last.toMillis());
        return new RedisStreamRead(
                streamId,
                /* isCacheable= */ !isBackwards && times.isEverything(),
                (stream, context, out, gap) -> {
                    if (stream == null) {
                        out.writeArrayHeader(0);
                        return;
                    }
                    EntryIdResolver positions =
                            EntryIdResolver.forReaderThread(
                                    context, stream.id(), stream.key(), stream.watermark());
                    long start =
                            first.version() == RangeBound.NONE
                                    ? 0
                                    : first.resolve(positions, /* isAfter= */ first.isExclusive());
                    long end =
                            last.version() == RangeBound.NONE
                                    ? Long.MAX_VALUE
                                    : last.resolve(positions, /* isAfter= */ !last.isExclusive());
                    ScanRange range =
                            start < end
                                    ? new ScanRange(start, end - 1, isBackwards, times)
                                    : new ScanRange(1, 0, isBackwards, times);
                    EntryRangeRead.write(stream, range, count, context, out, gap);
                });
    }

    private static RangeBound takeBound(ArgumentCursor words) {
        byte[] word = words.peekWord();
        RangeBound bound =
                word == null ? null : RangeBound.parse(new String(word, StandardCharsets.UTF_8));
        if (bound == null) {
            throw words.unexpectedArgumentError(
                    "id of an entry (-, +, milliseconds or milliseconds-version)");
        }
        words.skip();
        return bound;
    }

    /**
     * The start or end of a range of entries. An id with a version is a position in the stream (see
     * {@link EntryIdResolver}), except that {@code 0-<n>} means version n. As in Redis, {@code
     * (0-0} excludes only an entry with exactly that id. An id without a version selects entries by
     * time.
     *
     * @param version {@link #NONE} if the id is only a time
     * @param isExclusive true if the named event or time is outside the range
     */
    private record RangeBound(long millis, long version, boolean isExclusive) {
        private static final long NONE = -1;
        private static final RangeBound OLDEST = new RangeBound(0, 0, /* isExclusive= */ false);
        private static final RangeBound NEWEST =
                new RangeBound(Long.MAX_VALUE, Long.MAX_VALUE, /* isExclusive= */ false);

        static @Nullable RangeBound parse(String text) {
            if (text.equals("-")) {
                return OLDEST;
            }
            if (text.equals("+")) {
                return NEWEST;
            }
            boolean isExclusive = text.startsWith("(");
            String[] numbers = (isExclusive ? text.substring(1) : text).split("-", 3);
            for (String number : numbers) {
                if (!UnsignedLongParser.isValid(utf8(number))) {
                    return null;
                }
            }
            return switch (numbers.length) {
                case 1 -> new RangeBound(numberOf(numbers[0]), NONE, isExclusive);
                case 2 -> new RangeBound(numberOf(numbers[0]), numberOf(numbers[1]), isExclusive);
                default -> null;
            };
        }

        private static long numberOf(String digits) {
            return UnsignedLongParser.parseClamped(utf8(digits));
        }

        private static byte[] utf8(String text) {
            return text.getBytes(StandardCharsets.UTF_8);
        }

        /** Returns the first version at this id, or after this id if {@code isAfter}. */
        long resolve(EntryIdResolver positions, boolean isAfter) throws IOException {
            if (isExclusive && millis == 0 && version == 0 && !positions.hasEntry(EntryId.MIN)) {
                return 0;
            }
            if (millis == 0 || (millis == Long.MAX_VALUE && version == Long.MAX_VALUE)) {
                return isAfter ? next(version) : version;
            }
            EntryId id = new EntryId(millis, version);
            return isAfter ? positions.firstVersionAfter(id) : positions.firstVersionAtOrAfter(id);
        }

        long fromMillis() {
            if (version != NONE || millis == 0) {
                return EventSelection.ALL.fromMillis();
            }
            return isExclusive ? next(millis) : millis;
        }

        /** Returns the exclusive end of the time range. */
        long toMillis() {
            if (version != NONE) {
                return EventSelection.ALL.toMillis();
            }
            return isExclusive ? millis : next(millis);
        }

        private static long next(long number) {
            return number == Long.MAX_VALUE ? number : number + 1;
        }
    }
}
