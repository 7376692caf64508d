package io.sierra.server.groups;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the parking of a stream when its delay has passed, or when its parked event has been deleted
 * or is excluded by a new filter. Confined to the group's thread.
 */
final class ParkedStreamScheduler {
    private static final Logger LOG = LoggerFactory.getLogger(ParkedStreamScheduler.class);
    private static final long DELETION_CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long UNREADABLE = Long.MIN_VALUE;

    private final Node node;
    private final StreamId groupStream;

    /** For each parked event that was found, the version of its partition's last tombstone then. */
    private Map<String, Long> found = Map.of();

    /** The filter that selects the found events; null while the previous filter may return. */
    private Group.@Nullable Filter checkedFilter;

    private long checkedNanos = System.nanoTime() - DELETION_CHECK_INTERVAL_NANOS;

    ParkedStreamScheduler(Node node, StreamId groupStream) {
        this.node = node;
        this.groupStream = groupStream;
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
        Group.Filter filter =
                options.isOnTrial() || options.history().saved() != null ? null : group.filter();
        if (!Objects.equals(filter, checkedFilter)) {
            checkedFilter = filter;
            found = Map.of();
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
                    boolean isReleased =
                            last != UNREADABLE
                                    && !last.equals(found.get(key))
                                    && (events.isDeleted(id, stream)
                                            || isExcluded(events, id, stream));
                    if (!isReleased && events.isReadable(id)) {
                        stillFound.put(key, last);
                    }
                    return isReleased;
                });
        found = stillFound;
        checkedNanos = System.nanoTime();
        return next;
    }

    private boolean isExcluded(FailedEventReader events, int partitionId, AsideStream stream) {
        boolean isExcluded =
                checkedFilter != null && events.isExcluded(partitionId, stream, checkedFilter);
        if (isExcluded) {
            LOG.info(
                    "{}: the filter no longer selects the failed version {} of stream {}; the"
                            + " stream will continue without that event",
                    groupStream,
                    stream.version(),
                    stream.id());
        }
        return isExcluded;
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
