package io.sierra.crash;

import io.sierra.client.resp.RespValue.Dictionary;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * One EAPPEND, EMAPPEND or transaction and its known outcome. Owned by its writer while writers
 * run, otherwise by the checker.
 */
final class Attempt {
    /** Outcome according to replies or later reads. */
    enum Outcome {
        /** No answer came: the events may or may not be stored. */
        UNKNOWN,
        /** Acknowledged or seen: the events must stay at their positions for ever. */
        STORED,
        /** No answer came, and the events are not stored; they may be sent again. */
        ABSENT,
        /** Refused: the events must never appear. */
        REFUSED
    }

    /**
     * One event of the attempt.
     *
     * @param expected the words after EXPECTED_VERSION
     */
    record Sent(UUID id, String stream, String expected) {}

    record Position(int partitionId, long partitionSequence, long streamVersion) {
        /** Reads the reply to an EAPPEND. */
        static Position of(Dictionary reply) throws IOException {
            return new Position(
                    (int) reply.number("partition_id"),
                    reply.number("partition_sequence"),
                    reply.number("stream_version"));
        }
    }

    private final UUID partitionKey;
    private final List<Sent> events;
    private Outcome outcome = Outcome.UNKNOWN;
    private List<Position> positions = List.of();

    Attempt(UUID partitionKey, List<Sent> events) {
        this.partitionKey = partitionKey;
        this.events = List.copyOf(events);
    }

    UUID partitionKey() {
        return partitionKey;
    }

    List<Sent> events() {
        return events;
    }

    Outcome outcome() {
        return outcome;
    }

    /** Positions of the events in order; empty unless it is {@link Outcome#STORED}. */
    List<Position> positions() {
        return positions;
    }

    void stored(List<Position> where) {
        outcome = Outcome.STORED;
        positions = List.copyOf(where);
    }

    void refused() {
        outcome = Outcome.REFUSED;
    }

    void absent() {
        outcome = Outcome.ABSENT;
    }

    void sentAgain() {
        if (outcome == Outcome.ABSENT) {
            outcome = Outcome.UNKNOWN;
        }
    }

    /** The command, which is idempotent because it names the ids. */
    Object[] command() {
        if (events.size() == 1) {
            return commandOf(events.getFirst());
        }
        List<Object> words = new ArrayList<>(List.of("EMAPPEND", partitionKey));
        events.forEach(event -> addTo(words, event));
        return words.toArray();
    }

    /** The command that appends one of the events. */
    Object[] commandOf(Sent event) {
        List<Object> words = new ArrayList<>(List.of("EAPPEND"));
        addTo(words, event);
        words.addAll(List.of("PARTITION_KEY", partitionKey));
        return words.toArray();
    }

    private static void addTo(List<Object> words, Sent event) {
        words.add(event.stream());
        words.add(Content.nameOf(event.id()));
        words.add("EVENT_ID");
        words.add(event.id());
        if (!event.expected().equals("any")) {
            words.add("EXPECTED_VERSION");
            words.add(event.expected());
        }
        words.add("METADATA");
        words.add(Content.metadataOf(event.id()));
        words.add("PAYLOAD");
        words.add(Content.payloadOf(event.id()));
    }

    @Override
    public String toString() {
        return outcome + " under " + partitionKey + " " + events + " at " + positions;
    }
}
