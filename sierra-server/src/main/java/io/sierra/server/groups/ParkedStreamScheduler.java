package io.sierra.server.groups;

import io.sierra.cluster.Node;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;

/**
 * Ends the parking of a stream when its delay has passed or its parked event has been deleted.
 * Confined to the group's thread.
 */
final class ParkedStreamScheduler {
    private static final long DELETION_CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long UNREADABLE = Long.MIN_VALUE;

    private final Node node;

    /** For each parked event that was found, the version of its partition's last tombstone then. */
    private Map<String, Long> found = Map.of();

    private long checkedNanos = System.nanoTime() - DELETION_CHECK_INTERVAL_NANOS;

    ParkedStreamScheduler(Node node) {
        this.node = node;
    }

    /** Requests the redeliveries that are due in the partitions of the given members. */
    Group withDue(Group group, GroupOptions options, Set<UUID> members) {
        if (group.parkedStreams().noneMatch(AsideStream::isWaiting)) {
            return group;
        }
        long nowMillis = System.currentTimeMillis();
        IntPredicate isLocal = id -> members.contains(group.partitions().get(id).owner());
        Group next =
                group.redeliveringWhere(
                        (id, stream) -> isLocal.test(id) && options.isDue(id, stream, nowMillis));
        if (System.nanoTime() - checkedNanos < DELETION_CHECK_INTERVAL_NANOS) {
            return next;
        }
        FailedEventReader events = new FailedEventReader(node.reader());
        Map<Integer, Long> tombstones = new HashMap<>();
        Map<String, Long> stillFound = new HashMap<>();
        next =
                next.redeliveringWhere((id, stream) -> {
                    if (!isLocal.test(id)) {
                        return false;
                    }
                    String key = RejectionNote.keyOf(id, stream);
                    Long last = tombstones.computeIfAbsent(id, this::lastTombstone);
                    // Reading the event every second would keep cold storage busy. It is read at
                    // least once, because a repair removes events without a tombstone.
                    boolean isDeleted =
                            last != UNREADABLE
                                    && !last.equals(found.get(key))
                                    && events.isDeleted(id, stream);
                    if (!isDeleted && events.isReadable(id)) {
                        stillFound.put(key, last);
                    }
                    return isDeleted;
                });
        found = stillFound;
        checkedNanos = System.nanoTime();
        return next;
    }

    /** Returns -1 if the partition has no tombstone, or {@link #UNREADABLE}. */
    private long lastTombstone(int partitionId) {
        EventReader reader = node.reader().withoutRetries();
        try {
            return reader.streamVersion(
                    Erasure.STREAM, Erasure.keyOf(partitionId), reader.watermark(partitionId));
        } catch (IOException _) {
            return UNREADABLE;
        }
    }
}
