package io.sierra.cluster.routing;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.storage.agent.AppendRequest;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Gives events the ids and times that their clients have left to the server. After that an append
 * may be sent any number of times: the leader recognises it by its ids. An {@link
 * io.sierra.protocol.event.OrderedTime} is left to the leader.
 */
final class EventStamps {
    private final InstantSource clock;
    private final Supplier<RandomGenerator> random;

    EventStamps(InstantSource clock, Supplier<RandomGenerator> random) {
        this.clock = clock;
        this.random = random;
    }

    /** Makes a command of a request, with an id and a time in every event. */
    Command.Write stamp(AppendRequest request) {
        long nowMillis = clock.millis();
        PartitionKey key = request.partitionKey();
        List<NewEvent> events = request.events();
        return events.size() == 1 && request.checks().isEmpty()
                ? new Command.Append(key, stamp(events.getFirst(), key, nowMillis))
                : new Command.AppendMany(
                        key,
                        events.stream().map(event -> stamp(event, key, nowMillis)).toList(),
                        request.checks());
    }

    private NewEvent stamp(NewEvent event, PartitionKey key, long nowMillis) {
        EventId id = event.id();
        long timestampMillis = event.timestampMillis();
        return new NewEvent(
                event.streamId(),
                event.name(),
                id != null ? id : EventId.generate(nowMillis, key.hash(), random.get()),
                event.expectedVersion(),
                timestampMillis == NewEvent.NOW ? nowMillis : timestampMillis,
                event.payload(),
                event.metadata());
    }
}
