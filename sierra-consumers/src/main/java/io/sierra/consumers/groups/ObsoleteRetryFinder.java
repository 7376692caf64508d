package io.sierra.consumers.groups;

import io.sierra.cluster.Node;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStreams;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds the failed events that a consumer group no longer needs to retry, because they have been
 * deleted or a new filter excludes them. Confined to the group's thread.
 *
 * <p>Reading each event periodically would keep cold storage busy, so an event is read again only
 * after a new tombstone or a new filter. The first read takes place even without a tombstone,
 * because a repair removes events without leaving one. An event that was trimmed after the group's
 * start is read at each check, until compaction has removed it.
 */
final class ObsoleteRetryFinder {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int READS_PER_CHECK = 2_000;

    /** A stream that is due within this time is not checked, because its retry finds a deletion. */
    private static final long SOON_MILLIS = 20_000;

    private final Node node;
    private final ProcessingFailureLogger log;
    private final ConsumerClock clock;
    private final Map<Integer, Pass> passes = new HashMap<>();

    /**
     * The group's filter; null during a trial or a rollback, when the previous filter may return.
     */
    private @Nullable GroupFilter filter;

    private long dueNanos;

    /**
     * A check of one partition's streams, as of the version of the partition's last tombstone.
     *
     * @param trimmed the checked streams whose failed events await compaction
     */
    private record Pass(
            long tombstone, FailedStreams streams, Queue<String> unchecked, Set<String> trimmed) {}

    ObsoleteRetryFinder(Node node, ProcessingFailureLogger log, ConsumerClock clock) {
        this.clock = clock;
        this.dueNanos = clock.nanoTime();
        this.node = node;
        this.log = log;
    }

    /** Returns further obsolete streams in the partitions of the given members. May block. */
    Map<Integer, List<FailedStream>> find(
            ConsumerGroup group, GroupOptions options, Set<UUID> members) {
        if (clock.nanoTime() - dueNanos < 0) {
            return Map.of();
        }
        GroupFilter established =
                options.isOnTrial() || options.history().saved() != null ? null : group.filter();
        if (!Objects.equals(established, filter)) {
            filter = established;
            reset();
        }
        Set<Integer> ids = new HashSet<>();
        members.forEach(member -> ids.addAll(group.partitionsOf(member).keySet()));
        ids.removeIf(id -> group.partitions().get(id).failedStreams().isEmpty());
        passes.keySet().retainAll(ids);
        Map<Integer, List<FailedStream>> found = new HashMap<>();
        for (int id : ids) {
            try {
                List<FailedStream> obsolete =
                        check(
                                id,
                                group.partitions().get(id).failedStreams(),
                                options.startMillis(),
                                1 + READS_PER_CHECK / ids.size());
                if (!obsolete.isEmpty()) {
                    found.put(id, obsolete);
                }
            } catch (IOException _) {
                // The next check tries the partition again.
            }
        }
        dueNanos = clock.nanoTime() + INTERVAL_NANOS;
        return found;
    }

    /** Checks all streams again, for example because a result could not be stored. */
    void reset() {
        passes.clear();
    }

    private List<FailedStream> check(int id, FailedStreams streams, long startMillis, int maxReads)
            throws IOException {
        Pass pass = passOf(id, streams);
        Queue<String> unchecked = pass.unchecked;
        FailedEventReader untrimmed = new FailedEventReader(node.reader());
        FailedEventReader events = untrimmed.since(startMillis);
        List<FailedStream> obsolete = new ArrayList<>();
        for (int i = 0; i < maxReads && !unchecked.isEmpty() && events.isReadable(id); i++) {
            FailedStream stream = streams.find(unchecked.remove());
            if (stream == null) {
                continue;
            }
            boolean isTrimmed = untrimmed.isDeleted(id, stream);
            if (isTrimmed && events.isDeleted(id, stream)) {
                obsolete.add(stream);
            } else if (filter != null && events.isExcluded(id, stream, filter)) {
                log.onExcluded(stream);
                obsolete.add(stream);
            } else if (!events.isReadable(id)) {
                unchecked.add(stream.id());
            } else if (isTrimmed) {
                pass.trimmed.add(stream.id());
            }
        }
        return obsolete;
    }

    private Pass passOf(int id, FailedStreams streams) throws IOException {
        Pass last = passes.get(id);
        if (last != null && !last.unchecked.isEmpty()) {
            return last;
        }
        EventReader reader = node.reader().withoutRetries();
        long tombstone =
                reader.streamVersion(
                        Tombstone.STREAM, Tombstone.partitionKeyOf(id), reader.watermark(id));
        Pass pass = new Pass(tombstone, streams, new ArrayDeque<>(), new HashSet<>());
        FailedStreams checked = FailedStreams.NONE;
        if (last != null && last.tombstone == tombstone) {
            checked = last.streams;
            pass.unchecked.addAll(last.trimmed);
        }
        long soon = clock.millis() + SOON_MILLIS;
        if (!streams.isUnchangedFrom(checked)) {
            for (FailedStream stream : streams.all()) {
                if ((stream.state().isParked() || stream.dueMillis() > soon)
                        && !stream.equals(checked.find(stream.id()))) {
                    pass.unchecked.add(stream.id());
                }
            }
        }
        passes.put(id, pass);
        return pass;
    }
}
