package io.sierra.consumers.groups;

import io.sierra.cluster.Node;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.consumers.groups.state.RetryPositionFinder;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ReaderPoolGuard;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Counts the events that a consumer group's checkpoints have passed, but that still wait for a
 * retry, and therefore belong to the group's lag. Events of parked (dead-lettered) streams do not
 * count. A stream that is unreadable, in cold storage or beyond the read limits counts as one
 * event. One instance serves one listing. Blocks. Not thread-safe.
 */
final class RetryLagCounter {
    private static final int MAX_READ_STREAMS_PER_GROUP = 1_000;

    /** The time for one listing. Each group may use half of the time that remains. */
    private static final long MAX_READ_NANOS = TimeUnit.SECONDS.toNanos(2);

    private record Position(long version, long sequence) {}

    private final Node node;
    private final NodeReader reader;
    private final ConsumerClock clock;

    /** Partitions that are not tried again, so that an outage costs one timeout for each. */
    private final Set<Integer> unreadable = new HashSet<>();

    private long remainingNanos = MAX_READ_NANOS;

    RetryLagCounter(Node node, NodeReader reader, ConsumerClock clock) {
        this.node = node;
        this.reader = reader.withoutRetries();
        this.clock = clock;
    }

    long of(ConsumerGroup group, long startMillis) {
        EventReader events = reader.since(startMillis);
        long lag = 0;
        int streams = 0;
        long reservedNanos = remainingNanos / 2;
        for (int id = 0; id < group.partitions().size(); id++) {
            GroupPartitionState partition = group.partitions().get(id);
            for (FailedStream stream : partition.failedStreams().all()) {
                if (!stream.state().isParked() && stream.sequence() < partition.next()) {
                    streams++;
                    lag +=
                            (streams > MAX_READ_STREAMS_PER_GROUP
                                            || remainingNanos <= reservedNanos)
                                    ? 1
                                    : tryCount(events, id, stream, partition.next());
                }
            }
        }
        return lag;
    }

    private long tryCount(
            EventReader events, int partitionId, FailedStream stream, long checkpoint) {
        long watermark = reader.watermark(partitionId);
        if (watermark < checkpoint || unreadable.contains(partitionId)) {
            return 1;
        }
        long startNanos = clock.nanoTime();
        try {
            var finder = new RetryPositionFinder(node, events, partitionId, stream, watermark);
            return ReaderPoolGuard.callWithoutColdStorage(() -> count(finder, checkpoint));
        } catch (ReaderPoolGuard.InArchiveException _) {
            return 1;
        } catch (IOException _) {
            unreadable.add(partitionId);
            return 1;
        } finally {
            remainingNanos -= clock.nanoTime() - startNanos;
        }
    }

    private long count(RetryPositionFinder finder, long checkpoint) throws IOException {
        PartitionKey key = finder.defaultPartitionKey();
        if (key == null || finder.lastVersion(key) < 0) {
            key = finder.searchPartitionKey(finder.stream().sequence() + 1, _ -> true, _ -> {});
        }
        if (key == null) {
            return 1;
        }
        Optional<Position> first = firstFrom(finder, key, finder.stream().version());
        if (first.isEmpty() || first.get().sequence() >= checkpoint) {
            return 0;
        }
        // Searches for the first version that the checkpoint has not passed.
        long low = first.get().version() + 1;
        long high = finder.lastVersion(key) + 1;
        while (low < high) {
            long middle = (low + high) >>> 1;
            if (firstFrom(finder, key, middle)
                    .filter(at -> at.sequence() < checkpoint)
                    .isPresent()) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low - first.get().version();
    }

    private Optional<Position> firstFrom(RetryPositionFinder finder, PartitionKey key, long version)
            throws IOException {
        return FirstEventReader.readFromStream(
                finder.reader(),
                StreamId.of(finder.stream().id()),
                key,
                ScanRange.ascending(version, Long.MAX_VALUE),
                finder.watermark(),
                event -> new Position(event.streamVersion(), event.partitionSequence()));
    }
}
