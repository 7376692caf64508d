package io.sierra.client;

import java.util.List;
import java.util.UUID;

/**
 * The result of an append: where the events were stored. Pass it to {@link Subscription#awaitPast}
 * or {@link EventQuery#notBefore} to read your own writes.
 *
 * @param lastVersion the stream version of the last event
 * @param lastSequence the partition sequence of the last event
 * @param ids the ids of the appended events, in order
 */
public record Appended(
        String stream, long lastVersion, int partition, long lastSequence, List<UUID> ids) {}
