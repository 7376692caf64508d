package io.sierra.server.retention;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import io.sierra.consumers.groups.CheckpointStreams;
import io.sierra.consumers.streamgroups.StreamGroupManager;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.server.retention.TombstoneWriter.PreparedTombstone;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.state.StreamListCursor;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A background task that removes the stored records of deleted consumer groups from the partitions
 * that this node leads, by trimming the streams that hold them. A stream without events appears in
 * no listing, so no later pass or metrics scrape visits the group. The stream keeps its version, at
 * which a new group of the same name continues. Not thread-safe.
 *
 * <p>A pass reads only the streams that have changed since the previous pass. Timestamps decide
 * this, and an import or a wrong clock can falsify them, so one pass a day reads all streams.
 */
final class DeletedGroupCleaner {
    private static final Logger LOG = LoggerFactory.getLogger(DeletedGroupCleaner.class);

    /** The first trim prevents a downgrade to early releases, so a few groups do not cause it. */
    static final int MIN_GROUPS_FOR_FIRST_TRIM = 100;

    private static final int STEP_STREAMS = 250;

    /** Allows for appends in flight, and for the clock of a previous leader. */
    private static final long OVERLAP_MILLIS = TimeUnit.SECONDS.toMillis(10);

    private static final long FULL_PASS_NANOS = TimeUnit.DAYS.toNanos(1);
    private static final long NEVER = Long.MIN_VALUE;

    private final Node node;
    private final StreamGroupManager workers;
    private final TombstoneWriter tombstoneWriter;
    private final TrimPlanner trimPlanner;
    private final long intervalNanos;
    private final ConsumerClock clock;

    /** For each partition, the time before which all changes have been examined. */
    private final long[] examinedMillis;

    /** The deleted groups that were found while the store had no trims. */
    private final Set<StreamIdWithPartitionKey> awaitingFirstTrim = new HashSet<>();

    /** The listings that remain in the current pass. */
    private final Queue<StreamListCursor> pass = new ArrayDeque<>();

    /** The partitions in which the current pass has missed nothing. */
    private final BitSet partitions = new BitSet();

    private long passMillis;
    private boolean passTrims;
    private long dueNanos;
    private long fullPassDueNanos;

    /** Creates a cleaner that runs a pass now, and then once per {@code interval}. */
    DeletedGroupCleaner(
            Node node,
            StreamGroupManager workers,
            TombstoneWriter tombstoneWriter,
            TrimPlanner trimPlanner,
            Duration interval,
            ConsumerClock clock) {
        this.node = node;
        this.workers = workers;
        this.tombstoneWriter = tombstoneWriter;
        this.trimPlanner = trimPlanner;
        this.intervalNanos = interval.toNanos();
        this.clock = clock;
        this.examinedMillis = new long[node.partitioning().partitionCount()];
        this.dueNanos = clock.nanoTime();
        this.fullPassDueNanos = dueNanos;
    }

    /** Processes one page of streams if a pass is due; returns true if more work remains. */
    boolean step(PolicySet rules) throws IOException, RetentionException {
        if (pass.isEmpty() && !tryBeginPass()) {
            return false;
        }
        try {
            cleanPage(rules, pass.element().next(STEP_STREAMS));
        } catch (IOException | RetentionException | RuntimeException e) {
            pass.clear();
            throw e;
        }
        if (!pass.element().hasMore()) {
            pass.remove();
        }
        return !pass.isEmpty() || endPass();
    }

    private boolean tryBeginPass() {
        long now = clock.nanoTime();
        if (now - dueNanos < 0) {
            return false;
        }
        dueNanos = now + intervalNanos;
        if (now - fullPassDueNanos >= 0 || mayTrim() != passTrims) {
            fullPassDueNanos = now + FULL_PASS_NANOS;
            Arrays.fill(examinedMillis, NEVER);
        }
        for (int id = 0; id < examinedMillis.length; id++) {
            partitions.set(id, node.isLeader(id) && node.failureOf(id) == null);
        }
        passMillis = clock.millis() - OVERLAP_MILLIS;
        passTrims = mayTrim();
        pass.add(new StreamListCursor(node, SystemStreamKind.GROUP_PREFIX, this::isInPass));
        pass.add(new StreamListCursor(node, SystemStreamKind.PENDING_PREFIX, this::isInPass));
        return true;
    }

    private boolean mayTrim() {
        return node.features().contains(FormatFeatures.EXPIRED)
                || awaitingFirstTrim.size() >= MIN_GROUPS_FOR_FIRST_TRIM;
    }

    /** Leaves a partition to the next pass once it has no capacity for tombstones. */
    private boolean isInPass(int partitionId) {
        if (partitions.get(partitionId) && !tombstoneWriter.hasCapacity(partitionId)) {
            partitions.clear(partitionId);
        }
        return partitions.get(partitionId);
    }

    /** Returns true if the next pass is due at once, because trims have become possible. */
    private boolean endPass() throws IOException {
        partitions.stream().forEach(id -> examinedMillis[id] = passMillis);
        if (mayTrim() != passTrims) {
            dueNanos = clock.nanoTime();
            return true;
        }
        CheckpointStreams.evictDeletedGroups(node);
        return false;
    }

    private void cleanPage(PolicySet rules, List<ListedStream> page)
            throws IOException, RetentionException {
        List<PreparedTombstone> found = new ArrayList<>();
        for (ListedStream stream : page) {
            try {
                addTombstone(stream, found);
            } catch (IOException e) {
                LOG.debug("cannot read {}, will retry in the next full pass", stream.streamId(), e);
            }
        }
        if (!tombstoneWriter.write(rules, found)) {
            partitions.clear();
        }
    }

    private void addTombstone(ListedStream listed, List<PreparedTombstone> found)
            throws IOException, RetentionException {
        if (TimeUnit.NANOSECONDS.toMillis(listed.lastNanos()) < examinedMillis[listed.partitionId()]
                || !isDeleted(listed)
                || hasClientEvents(listed)) {
            return;
        }
        StreamIdWithPartitionKey stream = StreamIdWithPartitionKey.of(listed);
        if (passTrims) {
            long end = listed.lastVersion() + 1;
            trimPlanner
                    .before(/* rule= */ null, stream, end, /* minEvents= */ 1)
                    .ifPresent(found::add);
        } else if (mayTrim()) {
            partitions.clear(); // the next pass starts over
        } else {
            awaitingFirstTrim.add(stream);
        }
    }

    private boolean isDeleted(ListedStream stream) throws IOException {
        if (SystemStreamKind.of(stream.streamId().toString()) == SystemStreamKind.PENDING) {
            return workers.areAllGroupsDeleted(stream, node.reader());
        }
        return SystemStreams.isOwnKey(stream.streamId(), stream.partitionKey())
                && CheckpointStreams.isGroupDeletion(node, stream.streamId(), stream.lastVersion());
    }

    private boolean hasClientEvents(ListedStream stream) throws IOException {
        String id = stream.streamId().toString();
        long watermark = node.reader().watermark(stream.partitionId());
        boolean[] isFound = {false};
        long next = 0;
        while (next != ScanRange.NO_MORE && !isFound[0]) {
            next =
                    node.reader()
                            .scanStream(
                                    stream.streamId(),
                                    stream.partitionKey(),
                                    ScanRange.ascending(next, stream.lastVersion()),
                                    Long.MAX_VALUE,
                                    watermark,
                                    event -> {
                                        String name = new String(event.storedName(), UTF_8);
                                        isFound[0] |= SystemStreamKind.ofRecord(id, name) == null;
                                        return !isFound[0];
                                    });
        }
        return isFound[0];
    }
}
