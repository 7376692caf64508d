package io.sierra.client;

import io.sierra.client.internal.codec.EventDecoder;
import io.sierra.client.resp.StoredEvent;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

/** Mapping between classes and event names. Immutable. */
public abstract sealed class EventTypes<E> permits EventClasses, RawEvents {
    EventTypes() {}

    /**
     * Maps all classes of a sealed interface; each has an {@link EventName}.
     *
     * @throws IllegalArgumentException if a class has no name, or two have the same
     */
    public static <E> EventTypes<E> of(Class<E> sealed, Codec codec) {
        return EventClasses.below(sealed, codec);
    }

    /** Accepts events of any name, as bytes. */
    public static EventTypes<RawEvent> raw() {
        return new RawEvents();
    }

    /**
     * Converts payloads of this version to the next one, before they become objects.
     *
     * @param name one of the class's names
     */
    public abstract EventTypes<E> upcast(
            String name, int version, Consumer<Map<String, Object>> change);

    /**
     * Takes payloads of this version for ones of the next: they fit as they are, and fields that
     * they lack are null or 0.
     *
     * @param name one of the class's names
     */
    public abstract EventTypes<E> unchanged(String name, int version);

    /** Returns an event as it would be read from the store, for tests of the codec. */
    public E storedAndRead(E event) {
        requireUpcasts();
        Metadata metadata = metadataOf(event, Metadata.NONE);
        return eventOf(
                new StoredEvent(
                        new UUID(0, 0),
                        /* partition= */ 0,
                        /* sequence= */ 0,
                        /* version= */ 0,
                        /* timestampMillis= */ 0,
                        "test",
                        nameOf(event),
                        metadata.toBytes(),
                        payloadOf(event)),
                metadata);
    }

    /**
     * Makes sure that events of all former versions can be read.
     *
     * @throws IllegalArgumentException if it is not said how one becomes the next
     */
    abstract void requireUpcasts();

    abstract Codec codec();

    /** Text that differs if events have other versions than in another program. */
    abstract String versions();

    abstract String nameOf(E event);

    /**
     * The payload to store.
     *
     * @throws IllegalArgumentException if it could not be read, or not wholly
     */
    abstract byte[] payloadOf(E event);

    /** The metadata to store with an event. */
    abstract Metadata metadataOf(E event, Metadata given);

    /** All present and former names of a class and its subclasses. */
    abstract List<String> namesOf(Class<? extends E> type);

    /** All names; empty if every name is accepted. */
    abstract List<String> names();

    /** Newest version of each of these names. */
    abstract Map<String, Integer> versionsByName();

    /** Whether the event has a version that only a newer program knows. */
    abstract boolean isNewer(StoredEvent stored);

    abstract E eventOf(StoredEvent stored, Metadata metadata);

    /** Whether programs see this event; only raw ones see those that are erased. */
    boolean shows(StoredEvent stored) {
        return !stored.isErased() || names().isEmpty();
    }

    Recorded<E> read(StoredEvent stored) {
        Metadata metadata = Metadata.ofStored(stored.metadata());
        return new Recorded<>(
                eventOf(stored, metadata),
                stored.stream(),
                stored.version(),
                stored.partition(),
                stored.sequence(),
                stored.id(),
                Instant.ofEpochMilli(stored.timestampMillis()),
                metadata);
    }

    EventDecoder<E> decoder() {
        return new EventDecoder<>(this::read, this::shows, this::isNewer);
    }
}
