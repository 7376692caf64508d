package io.sierra.cluster.routing;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.storage.agent.AppendRequest;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Assigns missing event ids, so that the leader can deduplicate retries. Missing timestamps are
 * left to the leader, so that they follow the order of its log.
 */
record EventIdAssigner(InstantSource clock, Supplier<RandomGenerator> random) {
    /** Converts a request to a command that the leader can recognize by its event ids. */
    Command.Write stamp(AppendRequest request) {
        long nowMillis = clock.millis();
        PartitionKey key = request.partitionKey();
        List<NewEvent> events = request.events();
        if (events.size() == 1 && request.checks().isEmpty()) {
            return new Command.Append(key, stamp(events.getFirst(), key, nowMillis));
        }
        // A new id for a deadline would make a client's retry differ from its first attempt.
        boolean hasClientId = events.stream().anyMatch(event -> event.id() != null);
        List<NewEvent> stamped =
                events.stream()
                        .map(event ->
                                hasClientId && Deadline.isRecord(event, key)
                                        ? event
                                        : stamp(event, key, nowMillis))
                        .toList();
        return new Command.AppendMany(key, stamped, request.checks());
    }

    private NewEvent stamp(NewEvent event, PartitionKey key, long nowMillis) {
        EventId id = event.id();
        return new NewEvent(
                event.streamId(),
                event.name(),
                id != null ? id : EventId.generate(nowMillis, key.hash(), random.get()),
                event.expectedVersion(),
                event.timestampMillis(),
                event.payload(),
                event.metadata());
    }
}
