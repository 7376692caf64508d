package io.sierra.client;

import io.sierra.client.resp.StoredEvent;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** The implementation of {@link EventTypes#raw}, which leaves payloads as bytes. */
final class RawEventTypes extends EventTypes<RawEvent> {
    @Override
    public EventTypes<RawEvent> upcast(
            String name, int version, Consumer<Map<String, Object>> change) {
        throw new UnsupportedOperationException(
                "raw events cannot be upcast: use EventTypes for a sealed interface to register"
                        + " upcasters");
    }

    @Override
    public EventTypes<RawEvent> unchanged(String name, int version) {
        return this;
    }

    @Override
    void requireUpcasts() {}

    @Override
    String versions() {
        return "";
    }

    @Override
    boolean isNewer(StoredEvent stored) {
        return false;
    }

    @Override
    Codec codec() {
        throw new UnsupportedOperationException(
                "raw events have no codec: EventTypes.raw() leaves payloads as bytes");
    }

    @Override
    String nameOf(RawEvent event) {
        return event.name();
    }

    @Override
    byte[] payloadOf(RawEvent event) {
        return event.payload();
    }

    @Override
    Metadata metadataOf(RawEvent event, Metadata given) {
        return given;
    }

    @Override
    List<String> namesOf(Class<? extends RawEvent> type) {
        return List.of();
    }

    @Override
    List<String> names() {
        return List.of();
    }

    @Override
    Map<String, Integer> versionsByName() {
        return Map.of();
    }

    @Override
    RawEvent eventOf(StoredEvent stored, Metadata metadata) {
        return new RawEvent(stored.name(), stored.payload());
    }
}
