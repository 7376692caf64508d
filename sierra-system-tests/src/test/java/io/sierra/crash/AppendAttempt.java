package io.sierra.crash;

import io.sierra.client.resp.RespValue.Dictionary;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * One EAPPEND, EMAPPEND or transaction, and what is known about its outcome. Owned by its writer
 * thread while the load runs, otherwise by the checker.
 */
final class AppendAttempt {
    /** Outcome according to replies or later reads. */
    enum Outcome {
        /** No reply arrived: the events may or may not be stored. */
        UNKNOWN,
        /** Acknowledged or read back: the events must keep their positions permanently. */
        STORED,
        /** No reply arrived, and a check showed that the events are not stored. May be retried. */
        ABSENT,
        /** Rejected by the server: the events must never appear. */
        REJECTED
    }

    /**
     * One event of the attempt.
     *
     * @param expected the value of EXPECTED_VERSION
     */
    record SentEvent(UUID id, String stream, String expected) {}

    record Position(int partitionId, long partitionSequence, long streamVersion) {
        static Position of(Dictionary reply) throws IOException {
            return new Position(
                    (int) reply.number("partition_id"),
                    reply.number("partition_sequence"),
                    reply.number("stream_version"));
        }
    }

    private final UUID partitionKey;
    private final List<SentEvent> events;
    private Outcome outcome = Outcome.UNKNOWN;
    private List<Position> positions = List.of();

    AppendAttempt(UUID partitionKey, List<SentEvent> events) {
        this.partitionKey = partitionKey;
        this.events = List.copyOf(events);
    }

    UUID partitionKey() {
        return partitionKey;
    }

    List<SentEvent> events() {
        return events;
    }

    Outcome outcome() {
        return outcome;
    }

    /** Returns the positions of the events; empty unless the outcome is {@link Outcome#STORED}. */
    List<Position> positions() {
        return positions;
    }

    void stored(List<Position> where) {
        outcome = Outcome.STORED;
        positions = List.copyOf(where);
    }

    void rejected() {
        outcome = Outcome.REJECTED;
    }

    void absent() {
        outcome = Outcome.ABSENT;
    }

    void retried() {
        if (outcome == Outcome.ABSENT) {
            outcome = Outcome.UNKNOWN;
        }
    }

    /** Returns the append command, which is idempotent because it includes the event ids. */
    Object[] command() {
        if (events.size() == 1) {
            return commandOf(events.getFirst());
        }
        List<Object> words = new ArrayList<>(List.of("EMAPPEND", partitionKey));
        events.forEach(event -> addTo(words, event));
        return words.toArray();
    }

    /** Returns an EAPPEND command for a single event of this attempt. */
    Object[] commandOf(SentEvent event) {
        List<Object> words = new ArrayList<>(List.of("EAPPEND"));
        addTo(words, event);
        words.addAll(List.of("PARTITION_KEY", partitionKey));
        return words.toArray();
    }

    private static void addTo(List<Object> words, SentEvent event) {
        words.add(event.stream());
        words.add(EventContentGenerator.nameOf(event.id()));
        words.add("EVENT_ID");
        words.add(event.id());
        if (!event.expected().equals("any")) {
            words.add("EXPECTED_VERSION");
            words.add(event.expected());
        }
        words.add("METADATA");
        words.add(EventContentGenerator.metadataOf(event.id()));
        words.add("PAYLOAD");
        words.add(EventContentGenerator.payloadOf(event.id()));
    }

    @Override
    public String toString() {
        return outcome + " under " + partitionKey + " " + events + " at " + positions;
    }
}
