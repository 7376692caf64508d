package com.example.axon;

import io.sierra.client.Metadata;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.Transaction;
import io.sierra.protocol.version.ExpectedVersion;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import org.axonframework.messaging.core.Context;
import org.axonframework.messaging.core.LegacyResources;
import org.axonframework.messaging.core.MessageType;
import org.axonframework.messaging.eventhandling.EventMessage;
import org.axonframework.messaging.eventhandling.GenericEventMessage;
import org.axonframework.messaging.eventhandling.conversion.EventConverter;
import org.axonframework.messaging.eventstreaming.Tag;

/**
 * Converts between Axon events and stored events. The aggregate Order 17 of the context shop is the
 * stream <code>{shop}Order:17</code>. Events without an aggregate go to <code>{shop}events</code>.
 */
record EventMapping(String context, EventConverter converter) {
    private static final String ID = "axon_id";
    private static final String VERSION = "axon_version";
    private static final Pattern UUID_TEXT =
            Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");

    String prefix() {
        return "{" + context + "}";
    }

    String streamOf(Tag aggregate) {
        if (aggregate.key().contains(":")) {
            throw new IllegalArgumentException(
                    "the type of an aggregate must not have a colon, as "
                            + aggregate.key()
                            + " has");
        }
        return prefix() + aggregate.key() + ":" + aggregate.value();
    }

    String untagged() {
        return prefix() + "events";
    }

    Optional<Tag> aggregateOf(Recorded<RawEvent> stored) {
        String[] parts = stored.stream().substring(prefix().length()).split(":", 2);
        return parts.length < 2 ? Optional.empty() : Optional.of(new Tag(parts[0], parts[1]));
    }

    /** Returns true if Axon should see the event. Hidden erased events still count as versions. */
    boolean isVisible(Recorded<RawEvent> stored) {
        return stored.stream().startsWith(prefix()) && !stored.event().name().equals("$erased");
    }

    /** Adds an event under Axon's identifier, which enables {@code EGET} and deduplication. */
    void add(
            Transaction<RawEvent> transaction,
            String stream,
            ExpectedVersion expected,
            EventMessage event) {
        Metadata metadata = Metadata.NONE;
        for (Map.Entry<String, String> entry : event.metadata().entrySet()) {
            metadata =
                    entry.getValue() == null
                            ? metadata
                            : metadata.with(entry.getKey(), entry.getValue());
        }
        metadata = metadata.with(VERSION, event.type().version());
        String id = event.identifier();
        boolean isUuid = UUID_TEXT.matcher(id).matches();
        transaction.append(
                stream,
                expected,
                new RawEvent(event.type().name(), event.payloadAs(byte[].class, converter)),
                isUuid ? metadata : metadata.with(ID, id),
                isUuid
                        ? UUID.fromString(id)
                        : UUID.nameUUIDFromBytes(id.getBytes(StandardCharsets.UTF_8)),
                event.timestamp());
    }

    EventMessage read(Recorded<RawEvent> stored) {
        Map<String, String> metadata = new LinkedHashMap<>(stored.metadata().entries());
        String id = metadata.remove(ID);
        String version = metadata.remove(VERSION);
        return new GenericEventMessage(
                id == null ? stored.id().toString() : id,
                new MessageType(
                        stored.event().name(),
                        version == null ? MessageType.DEFAULT_VERSION : version),
                stored.event().payload(),
                metadata,
                stored.time());
    }

    Context resourcesOf(Recorded<RawEvent> stored) {
        return aggregateOf(stored)
                .map(aggregate ->
                        identify(aggregate.value(), stored.version())
                                .withResource(LegacyResources.AGGREGATE_TYPE_KEY, aggregate.key()))
                .orElseGet(() -> identify(stored.id().toString(), 0));
    }

    private static Context identify(String aggregate, long version) {
        return Context.with(LegacyResources.AGGREGATE_IDENTIFIER_KEY, aggregate)
                .withResource(LegacyResources.AGGREGATE_SEQUENCE_NUMBER_KEY, version);
    }
}
