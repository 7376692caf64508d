package io.sierra.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.e2e.AcknowledgedEventLog.Event;
import io.sierra.server.testing.RespReply;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The client-side state of one subscription, which validates each push. */
final class SubscriptionVerifier {
    private final String command;
    private final boolean ofStreams;
    private final long window;
    private final Map<String, EventSourceVerifier> sources = new LinkedHashMap<>();
    private final List<CaughtUp> caughtUps = new ArrayList<>();
    private String id = "";
    private long nextCursor;

    /** Exclusive upper bound on cursors, given the acknowledgements sent so far. */
    private long windowEnd;

    /** The positions in a caughtup push, and the events received per source at that time. */
    private record CaughtUp(Map<String, Long> positions, Map<String, Integer> seen) {}

    SubscriptionVerifier(
            String command, boolean ofStreams, long window, List<EventSourceVerifier> sources) {
        this.command = command;
        this.ofStreams = ofStreams;
        this.window = window;
        this.windowEnd = window;
        sources.forEach(source -> this.sources.put(source.name(), source));
    }

    void onConfirmed(String newId) {
        id = newId;
    }

    String id() {
        return id;
    }

    long nextCursor() {
        return nextCursor;
    }

    Iterable<EventSourceVerifier> sources() {
        return sources.values();
    }

    /** Records an acknowledgement before it is sent. The server clamps it to its last cursor. */
    void onAcknowledging(long cursor) {
        long cut = Math.min(cursor, windowEnd - 1);
        windowEnd = Math.max(windowEnd, cut + 1 + window);
    }

    void onPush(RespReply push) {
        switch (push.elements().get(0).string()) {
            case "message" -> onMessage(push);
            case "caughtup" -> onCaughtUp(push.elements().get(2));
            default -> throw new AssertionError(this + " got " + push);
        }
    }

    private void onMessage(RespReply push) {
        assertThat(push.elements().get(2).number()).as("cursor of %s", this).isEqualTo(nextCursor);
        assertThat(nextCursor).as("window of %s", this).isLessThan(windowEnd);
        nextCursor++;
        Event event = Event.of(push.elements().get(3));
        String source = ofStreams ? event.stream() : Integer.toString(event.partitionId());
        source(source).onEvent(event);
    }

    private EventSourceVerifier source(String name) {
        return Objects.requireNonNull(sources.get(name), () -> this + " has no " + name);
    }

    private void onCaughtUp(RespReply map) {
        Map<String, Long> positions = new LinkedHashMap<>();
        for (int i = 0; i < map.elements().size(); i += 2) {
            positions.put(map.elements().get(i).text(), map.elements().get(i + 1).number());
        }
        Map<String, Integer> seen = new LinkedHashMap<>();
        sources.forEach((name, source) -> seen.put(name, source.seen().size()));
        assertThat(positions.keySet()).as("%s", this).isEqualTo(seen.keySet());
        caughtUps.add(new CaughtUp(positions, seen));
    }

    /** Returns true if all events have arrived, and the caughtup push if it was requested. */
    boolean isComplete() {
        return sources.values().stream().allMatch(EventSourceVerifier::isComplete)
                && (!command.contains("CAUGHTUP") || !caughtUps.isEmpty());
    }

    /** Checks all sources once appends have finished. If {@code complete}, none may lack events. */
    void check(boolean complete) {
        for (EventSourceVerifier source : sources.values()) {
            source.check(complete);
        }
        for (CaughtUp caughtUp : caughtUps) {
            caughtUp.seen.forEach((name, seen) -> {
                long next = Objects.requireNonNull(caughtUp.positions.get(name));
                source(name).checkPosition(next, seen);
            });
        }
        if (complete && command.contains("CAUGHTUP")) {
            assertThat(caughtUps).as("%s", this).isNotEmpty();
        }
    }

    @Override
    public String toString() {
        return id + " " + command + " at " + nextCursor + ", window to " + windowEnd;
    }
}
