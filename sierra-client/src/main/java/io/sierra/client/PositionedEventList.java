package io.sierra.client;

import java.util.AbstractList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The list of events in a command's result, which also carries the store position that a reader
 * must wait for to see them. The position is hidden here instead of being a component of the result
 * record, because applications construct, compare and deconstruct that record.
 */
final class PositionedEventList<E> extends AbstractList<E> {
    private final List<E> events;
    private final Supplier<Optional<Appended>> position;

    /** The last event of each other stream that a decision without events has read. */
    private final List<Appended> otherReads;

    private PositionedEventList(
            List<E> events, Supplier<Optional<Appended>> position, List<Appended> otherReads) {
        this.otherReads = otherReads;
        this.events = List.copyOf(events);
        this.position = position;
    }

    static <E> List<E> of(List<E> events, Appended appended) {
        return new PositionedEventList<>(events, () -> Optional.of(appended), List.of());
    }

    /** Returns no events. The position is that of a stream version, and is read only on demand. */
    static <E> List<E> none(TypedEvents<E> store, String stream, long version) {
        return none(store, stream, version, List.of());
    }

    /** Returns no events, for a decision that has read these events, in the order of storage. */
    static <E> List<E> none(
            TypedEvents<E> store, String stream, long version, List<Recorded<E>> read) {
        Map<String, Recorded<E>> lastByStream = new LinkedHashMap<>();
        read.forEach(event -> lastByStream.put(event.stream(), event));
        lastByStream.remove(stream);
        return new PositionedEventList<>(
                List.of(),
                () -> version < 0 ? Optional.empty() : positionOf(store, stream, version),
                lastByStream.values().stream().map(PositionedEventList::positionOf).toList());
    }

    private static Optional<Appended> positionOf(
            TypedEvents<?> store, String stream, long version) {
        return store.raw().read(stream).current().from(version).backwards().limit(1).stream()
                .findFirst()
                .map(PositionedEventList::positionOf);
    }

    static Appended positionOf(Recorded<?> event) {
        return new Appended(
                event.stream(),
                event.version(),
                event.partition(),
                event.sequence(),
                List.of(event.id()));
    }

    /** See {@link Positioned#otherReads}. */
    static List<Appended> otherReadsOf(List<?> events) {
        return events instanceof PositionedEventList<?> stored ? stored.otherReads : List.of();
    }

    /** Returns the position of an outcome; empty if its stream has no events. */
    static Optional<Appended> positionOf(List<?> events) {
        if (events instanceof PositionedEventList<?> stored) {
            return stored.position.get();
        }
        throw new IllegalArgumentException(
                "outcome has no position: pass the object that handle() or decide() returned");
    }

    @Override
    public E get(int index) {
        return events.get(index);
    }

    @Override
    public int size() {
        return events.size();
    }
}
