package io.sierra.client;

import java.util.AbstractList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The events of a command's outcome, and the position to wait for. The position is not a component
 * of the record, because applications construct, compare and deconstruct outcomes.
 */
final class OutcomeEvents<E> extends AbstractList<E> {
    private final List<E> events;
    private final Supplier<Optional<Appended>> position;

    private OutcomeEvents(List<E> events, Supplier<Optional<Appended>> position) {
        this.events = List.copyOf(events);
        this.position = position;
    }

    static <E> List<E> of(List<E> events, Appended appended) {
        return new OutcomeEvents<>(events, () -> Optional.of(appended));
    }

    /** Returns no events. The position is that of a stream version, and is read only on demand. */
    static <E> List<E> none(TypedEvents<E> store, String stream, long version) {
        return new OutcomeEvents<>(
                List.of(),
                () -> version < 0 ? Optional.empty() : positionOf(store, stream, version));
    }

    private static Optional<Appended> positionOf(
            TypedEvents<?> store, String stream, long version) {
        return store.raw().read(stream).from(version).backwards().limit(1).stream()
                .findFirst()
                .map(last ->
                        new Appended(
                                stream,
                                last.version(),
                                last.partition(),
                                last.sequence(),
                                List.of(last.id())));
    }

    /** Returns the position of an outcome; empty if its stream has no events. */
    static Optional<Appended> positionOf(List<?> events) {
        if (events instanceof OutcomeEvents<?> stored) {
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
