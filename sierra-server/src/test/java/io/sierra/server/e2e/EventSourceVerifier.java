package io.sierra.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.e2e.AcknowledgedEventLog.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Compares the events that a subscription received from one partition or stream with the events
 * that it should have received.
 *
 * <p>A client knows the position of LATEST only within bounds: no event acknowledged before the
 * command may be delivered, and every event sent after the confirmation must be.
 */
final class EventSourceVerifier {
    private final String name;
    private final Supplier<NavigableMap<Long, Event>> known;
    private final boolean stream;
    private final Predicate<Event> filter;
    private final List<Event> seen = new ArrayList<>();

    /** The lowest position that may be delivered. */
    private final long first;

    /** Events from append batches up to this number may precede LATEST, and so be absent. */
    private long mayMissUpTo;

    EventSourceVerifier(
            String name,
            Supplier<NavigableMap<Long, Event>> known,
            boolean stream,
            Predicate<Event> filter,
            long first) {
        this.name = name;
        this.known = known;
        this.stream = stream;
        this.filter = filter;
        this.first = first;
    }

    /** Returns the source's name in FROM MAP and in reported positions. */
    String name() {
        return name;
    }

    /** Records a start at LATEST that was confirmed after batch {@code lastSent} was sent. */
    void onConfirmedLatest(long lastSent) {
        mayMissUpTo = lastSent;
    }

    private long positionOf(Event event) {
        return stream ? event.version() : event.sequence();
    }

    void onEvent(Event event) {
        long position = positionOf(event);
        long last = seen.isEmpty() ? first - 1 : positionOf(seen.getLast());
        assertThat(position).as("position in %s after %d", name, last).isGreaterThan(last);
        assertThat(filter.test(event)).as("%s is wanted", event).isTrue();
        seen.add(event);
    }

    /** Returns the position to resume from after a disconnect. */
    long nextPosition() {
        return seen.isEmpty() ? first : positionOf(seen.getLast()) + 1;
    }

    List<Event> seen() {
        return seen;
    }

    /** Checks that the first {@code seenThen} events include every event before {@code next}. */
    void checkPosition(long next, int seenThen) {
        List<Event> before = seen.subList(0, seenThen);
        if (!before.isEmpty()) {
            assertThat(next).isGreaterThan(positionOf(before.getLast()));
        }
        checkRun(wanted(first, next), before, true);
    }

    /** Checks the received events. If {@code complete}, all expected events must have arrived. */
    void check(boolean complete) {
        checkRun(wanted(first, Long.MAX_VALUE), seen, complete);
    }

    /** Returns true if the last expected event has arrived. */
    boolean isComplete() {
        List<Event> wanted = wanted(first, Long.MAX_VALUE);
        return wanted.isEmpty()
                || (seen.isEmpty()
                        ? wanted.getLast().sentAt() <= mayMissUpTo
                        : positionOf(seen.getLast()) == positionOf(wanted.getLast()));
    }

    private List<Event> wanted(long from, long to) {
        return from >= to
                ? List.of()
                : known.get().subMap(from, to).values().stream().filter(filter).toList();
    }

    private void checkRun(List<Event> wanted, List<Event> run, boolean complete) {
        int skipped;
        if (run.isEmpty()) {
            skipped = complete ? wanted.size() : 0;
        } else {
            long begin = positionOf(run.getFirst());
            skipped = (int) wanted.stream().filter(e -> positionOf(e) < begin).count();
        }
        assertThat(wanted.subList(0, skipped))
                .as("left out at the beginning of %s", name)
                .allSatisfy(e -> assertThat(e.sentAt()).isLessThanOrEqualTo(mayMissUpTo));
        int end = complete ? wanted.size() : Math.min(wanted.size(), skipped + run.size());
        List<Event> expected =
                wanted.subList(skipped, end).stream().map(Event::withoutTime).toList();
        assertThat(run).as("events of %s", name).isEqualTo(expected);
    }
}
