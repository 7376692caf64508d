package io.sierra.client;

import io.sierra.client.internal.codec.EventDecoder;
import io.sierra.client.internal.codec.SystemEventClassifier;
import io.sierra.client.resp.StoredEvent;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Maps event classes to stored event names, and defines how payloads are serialized and upcast.
 * Pass an instance to {@link SierraClient#store}. Immutable.
 */
public abstract sealed class EventTypes<E> permits SealedEventTypes, RawEventTypes {
    EventTypes() {}

    /**
     * Maps all classes of a sealed interface, each of which needs an {@link EventName}.
     *
     * @throws IllegalArgumentException if a class has no name, or two classes have the same name
     */
    public static <E> EventTypes<E> of(Class<E> sealed, Codec codec) {
        return SealedEventTypes.forSealed(sealed, codec);
    }

    /** Returns types that accept events of any name and leave their payloads as bytes. */
    public static EventTypes<RawEvent> raw() {
        return new RawEventTypes();
    }

    /**
     * Returns a copy with an upcaster, which converts a stored payload from {@code version} to the
     * next version before deserialization.
     *
     * @param name the current or a former name of the event class
     * @param change modifies the payload's fields in place
     */
    public abstract EventTypes<E> upcast(
            String name, int version, Consumer<Map<String, Object>> change);

    /**
     * Returns a copy that reads payloads of {@code version} as the next version without conversion.
     * Missing fields become null or 0.
     *
     * @param name the current or a former name of the event class
     */
    public abstract EventTypes<E> unchanged(String name, int version);

    /** Serializes and deserializes an event as the store would, for testing the codec. */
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

    /** Throws {@link IllegalArgumentException} if an earlier event version has no upcaster. */
    abstract void requireUpcasts();

    abstract Codec codec();

    /** Returns a text that changes whenever an event class gets a new version. */
    abstract String versions();

    abstract String nameOf(E event);

    /** Serializes an event; throws {@link IllegalArgumentException} if a round trip loses data. */
    abstract byte[] payloadOf(E event);

    /** Returns the {@code given} metadata, adding the event's schema version where needed. */
    abstract Metadata metadataOf(E event, Metadata given);

    /** Returns the current and former event names of a class and its subclasses. */
    abstract List<String> namesOf(Class<? extends E> type);

    /** Returns all event names, or an empty list if every name is accepted. */
    abstract List<String> names();

    abstract Map<String, Integer> versionsByName();

    /** Returns true if only a newer release of the application knows the event's version. */
    abstract boolean isNewer(StoredEvent stored);

    abstract E eventOf(StoredEvent stored, Metadata metadata);

    /** Returns true if reads deliver the event. Only raw types deliver erased events. */
    boolean isVisible(StoredEvent stored) {
        return !stored.isErased() || names().isEmpty();
    }

    /** Returns true for a system record that a consumer of this stream prefix must not decode. */
    boolean skips(StoredEvent stored, String prefix) {
        return SystemEventClassifier.isSkipped(stored, prefix) && !names().isEmpty();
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
        return new EventDecoder<>(this::read, this::isVisible, this::isNewer);
    }
}
