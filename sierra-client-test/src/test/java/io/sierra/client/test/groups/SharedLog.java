package io.sierra.client.test.groups;

import io.sierra.client.test.runtime.Scheduler;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.CurrentVersion;
import io.sierra.server.testing.StoredEvent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** The committed events of all partitions, which each node sees with a delay. */
final class SharedLog {
    final Partitioning partitioning;
    private final Map<Integer, List<StoredEvent>> partitions = new HashMap<>();
    private final Map<Key, List<StoredEvent>> streams = new HashMap<>();

    /** When each trimmed event was trimmed. The log has no tombstones, and is never compacted. */
    private final Map<EventId, Long> trimMillis = new HashMap<>();

    private long size;

    private record Key(StreamId stream, PartitionKey partitionKey) {}

    SharedLog(int partitionCount) {
        partitioning = new Partitioning(partitionCount, 1);
    }

    long size() {
        return size;
    }

    long[] ends() {
        long[] ends = new long[partitioning.partitionCount()];
        Arrays.setAll(ends, id -> partition(id).size());
        return ends;
    }

    List<StoredEvent> partition(int id) {
        return partitions.computeIfAbsent(id, _ -> new ArrayList<>());
    }

    List<StoredEvent> stream(StreamId id, PartitionKey key) {
        return streams.computeIfAbsent(new Key(id, key), _ -> new ArrayList<>());
    }

    /** Trims all events that a stream has now. */
    void trim(StreamId id) {
        long nowMillis = System.currentTimeMillis();
        stream(id, id.defaultPartitionKey())
                .forEach(event -> trimMillis.putIfAbsent(event.id(), nowMillis));
    }

    /** Returns true if a trim before a reader's start hides an event. */
    boolean isHidden(StoredEvent event, long startMillis) {
        return trimMillis.getOrDefault(event.id(), Long.MAX_VALUE) < startMillis;
    }

    AppendResult append(PartitionKey key, List<NewEvent> events) {
        for (NewEvent event : events) {
            CurrentVersion current = new CurrentVersion(stream(event.streamId(), key).size() - 1L);
            if (!event.expectedVersion().isMetBy(current)) {
                return new AppendResult.Refused(
                        new Failure.WrongExpectedVersion(
                                event.streamId(), key, event.expectedVersion(), current));
            }
        }
        int partitionId = partitioning.partitionOf(key);
        long firstSequence = partition(partitionId).size();
        UUID transaction = UUID.randomUUID();
        return new AppendResult.Appended(
                key,
                partitionId,
                firstSequence,
                events.stream().map(event -> store(key, event, transaction)).toList());
    }

    private AppendedEvent store(PartitionKey key, NewEvent event, UUID transaction) {
        long millis = System.currentTimeMillis();
        int partitionId = partitioning.partitionOf(key);
        List<StoredEvent> stream = stream(event.streamId(), key);
        StoredEvent stored =
                new StoredEvent(
                        EventId.generate(millis, key.hash(), Scheduler.random()),
                        key,
                        partitionId,
                        transaction,
                        partition(partitionId).size(),
                        stream.size(),
                        TimeUnit.MILLISECONDS.toNanos(millis),
                        event.streamId(),
                        event.name(),
                        event.metadata(),
                        event.payload());
        partition(partitionId).add(stored);
        stream.add(stored);
        size++;
        return new AppendedEvent(stored.id(), stored.streamId(), stored.streamVersion(), millis);
    }
}
