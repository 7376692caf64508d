package io.sierra.client.test;

import io.sierra.client.test.InMemoryEventStore.CommandException;
import io.sierra.client.test.InMemoryEventStore.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;

/** A scheduled event ({@code ELATER}) that waits for its due time in the in-memory test store. */
record InMemoryScheduledEvent(PartitionKey key, NewEvent event, long dueMillis) {
    private static final int MAX_STREAM_BYTES = 245;
    private static final Duration MAX_DELAY = Duration.ofDays(3653);
    private static final Instant MIN_TIME = Instant.ofEpochMilli(100_000_000_000L);

    /** Parses {@code ELATER} in the form that the client sends. */
    static InMemoryScheduledEvent of(ArgumentParser words, long nowMillis) throws CommandException {
        Duration delay = delayOf(words.next("time"), nowMillis);
        ParsedAppendCommand append = ParsedAppendCommand.of("EAPPEND", words);
        NewEvent event = append.events().get(0);
        if (delay.compareTo(MAX_DELAY) > 0) {
            throw new CommandException("INVALIDARG a deadline must be at most ten years ahead");
        }
        if (event.stream().startsWith("$")
                || StreamId.of(event.stream()).lengthBytes() > MAX_STREAM_BYTES) {
            throw new CommandException(
                    "INVALIDARG the id of a stream with a deadline must have at most %d bytes and not start with $"
                            .formatted(MAX_STREAM_BYTES));
        }
        return new InMemoryScheduledEvent(append.key(), event, nowMillis + delay.toMillis());
    }

    private static Duration delayOf(String time, long nowMillis) throws CommandException {
        try {
            if (time.startsWith("+P")) {
                return Duration.parse(time);
            }
            Instant due = Instant.parse(time);
            if (due.isBefore(MIN_TIME)) {
                throw new CommandException("INVALIDARG time must be after 1973, but got " + time);
            }
            return Duration.between(Instant.ofEpochMilli(nowMillis), due);
        } catch (DateTimeParseException e) {
            throw new CommandException(
                    "INVALIDARG the in-memory store takes only the times of Later.in and Later.at,"
                            + " but got "
                            + time);
        }
    }
}
