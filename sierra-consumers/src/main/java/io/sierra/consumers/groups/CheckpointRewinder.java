package io.sierra.consumers.groups;

import io.sierra.cluster.Node;
import io.sierra.cluster.node.Cluster;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.consumers.groups.state.GroupProblemReport;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.state.StreamListCursor;
import io.sierra.storage.check.PendingRewind;
import io.sierra.storage.io.Device;
import io.sierra.storage.read.ListedStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the checkpoints of consumer groups and Java processors back after a partition has lost its
 * newest events. New events reuse the lost sequence numbers, and consumers would otherwise skip
 * them. Each consumer's state records the {@link PendingRewind}, which therefore applies only once.
 * Thread-safe; methods block.
 */
final class CheckpointRewinder implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CheckpointRewinder.class);
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(100);

    private final Node node;
    private final ConsumerClock clock;

    /** By {@link PendingRewind#millis}. Only one thread at a time works on a rewind. */
    private final Map<Long, PendingRewind> pending = new ConcurrentHashMap<>();

    /**
     * The consumers that each rewind has already visited. A group that is created while a rewind is
     * pending is visited just before its first join, so the rewind never moves its checkpoints.
     */
    private final Set<Map.Entry<Long, StreamId>> applied = ConcurrentHashMap.newKeySet();

    private final Set<StreamId> reported = ConcurrentHashMap.newKeySet();
    private final Queue<Thread> threads = new ConcurrentLinkedQueue<>();
    private final CountDownLatch closing = new CountDownLatch(1);

    CheckpointRewinder(Node node, ConsumerClock clock) {
        this.clock = clock;
        this.node = node;
    }

    /** Continues with the rewinds that a tool or an earlier process has stored. */
    void start() throws IOException {
        Device directory = node.directory();
        if (directory != null) {
            PendingRewind.readAll(directory)
                    .forEach(rewind -> finishInBackground(rewind, directory));
            Cluster cluster = node.cluster();
            if (cluster != null) {
                cluster.onRewind(rewind -> finishInBackground(rewind.write(directory), directory));
            }
        }
    }

    /**
     * Stores a rewind, and returns when the checkpoints in the available partitions are rewound.
     */
    PendingRewind onLoss(Map<Integer, Long> ends) throws IOException {
        Device directory = Objects.requireNonNull(node.directory());
        PendingRewind rest = advance(PendingRewind.create(directory, ends), directory);
        finishInBackground(rest, directory);
        return rest;
    }

    /**
     * Rewinds a group ahead of its turn, so that a joining member starts at the new checkpoints.
     */
    void beforeJoin(StreamId group) throws GroupException, IOException {
        for (PendingRewind rewind : pending.values()) {
            if (!rewind.finished()
                    .contains(node.partitioning().partitionOf(group.defaultPartitionKey()))) {
                rewindOnce(group, rewind, () -> rewindGroup(group, rewind));
            }
        }
    }

    private void finishInBackground(PendingRewind rewind, Device directory) {
        pending.put(rewind.millis(), rewind);
        threads.add(
                Thread.ofVirtual().name("sierra-rewind").start(() -> finish(rewind, directory)));
    }

    private void finish(PendingRewind start, Device directory) {
        try {
            PendingRewind rewind = advance(start, directory);
            while (rewind.finished().size() < node.partitioning().partitionCount()) {
                pending.put(rewind.millis(), rewind);
                if (closing.await(RETRY_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
                    return;
                }
                rewind = advance(rewind, directory);
            }
            pending.remove(rewind.millis());
            rewind.delete(directory);
        } catch (IOException e) {
            LOG.warn("cannot delete the record of a finished recovery: {}", e.toString());
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** Rewinds the checkpoints that are stored in the available partitions. */
    private PendingRewind advance(PendingRewind rewind, Device directory) {
        Set<Integer> finished = new HashSet<>(rewind.finished());
        Cluster member = node.cluster();
        ClusterStatus cluster = member == null ? null : member.status();
        for (int id = 0;
                id < node.partitioning().partitionCount() && closing.getCount() > 0;
                id++) {
            if (!finished.contains(id)
                    && node.failureOf(id) == null
                    && (cluster == null || cluster.partitions().get(id).leader() >= 0)
                    && tryRewindAll(id, rewind)) {
                finished.add(id);
            }
        }
        try {
            return finished.equals(rewind.finished())
                    ? rewind
                    : rewind.markPartitionsFinished(finished, directory);
        } catch (IOException e) {
            LOG.debug("cannot store the progress of a recovery, will retry", e);
            return rewind;
        }
    }

    private boolean tryRewindAll(int partitionId, PendingRewind rewind) {
        try {
            GroupStateStream.awaitLatest(node, partitionId);
            boolean isComplete = true;
            for (ListedStream processor : list(SystemStreamKind.PROCESSOR, partitionId)) {
                isComplete &=
                        tryRewind(
                                processor.streamId(),
                                rewind,
                                () -> new ProcessorCheckpoints(node, processor).rewindTo(rewind));
            }
            for (ListedStream group : list(SystemStreamKind.GROUP, partitionId)) {
                if (SystemStreams.isOwnKey(group.streamId(), group.partitionKey())) {
                    isComplete &=
                            tryRewind(
                                    group.streamId(),
                                    rewind,
                                    () -> rewindGroup(group.streamId(), rewind));
                }
            }
            return isComplete;
        } catch (GroupException | IOException | RuntimeException e) {
            LOG.debug("cannot rewind the checkpoints in partition {}, will retry", partitionId, e);
            return false;
        }
    }

    private interface ConsumerUpdate {
        /** Returns the checkpoints that have moved, by partition id. */
        Map<Integer, Long> run() throws GroupException, IOException;
    }

    private boolean tryRewind(StreamId consumer, PendingRewind rewind, ConsumerUpdate update) {
        try {
            rewindOnce(consumer, rewind, update);
            return true;
        } catch (GroupException | IOException e) {
            if (reported.add(consumer)) {
                LOG.warn(
                        "{}: cannot rewind the consumer after a loss, will retry: {}",
                        consumer,
                        e.getMessage());
            }
            return false;
        }
    }

    private void rewindOnce(StreamId consumer, PendingRewind rewind, ConsumerUpdate update)
            throws GroupException, IOException {
        if (!applied.contains(Map.entry(rewind.millis(), consumer))) {
            log(consumer, update.run());
            applied.add(Map.entry(rewind.millis(), consumer));
        }
    }

    private List<ListedStream> list(SystemStreamKind kind, int partitionId) throws IOException {
        return new StreamListCursor(node, kind.id(), id -> id == partitionId).toList();
    }

    /** Returns the processors that a loss has moved back, by checkpoint stream. */
    Map<StreamId, GroupProblemReport.Rewind> rewoundProcessors() throws IOException {
        Map<StreamId, GroupProblemReport.Rewind> rewound = new LinkedHashMap<>();
        for (ListedStream processor :
                new StreamListCursor(node, SystemStreamKind.PROCESSOR.id(), _ -> true).toList()) {
            GroupProblemReport.Rewind rewind = new ProcessorCheckpoints(node, processor).rewinds();
            if (rewind != null) {
                rewound.put(processor.streamId(), rewind);
            }
        }
        return rewound;
    }

    private Map<Integer, Long> rewindGroup(StreamId id, PendingRewind rewind)
            throws GroupException, IOException {
        GroupStateStream stream = new GroupStateStream(node, id, GroupCache.of(node), clock);
        stream.awaitLatest();
        Map<Integer, Long> rewound = new TreeMap<>();
        stream.change(group -> {
            rewound.clear();
            GroupState state = new GroupState(group, stream.options());
            GroupProblemReport.Rewind last = state.options().rewind();
            List<Long> earlier = new ArrayList<>();
            if (last != null) {
                earlier.addAll(last.earlier());
                earlier.add(last.millis());
            }
            if (earlier.contains(rewind.millis())) {
                return group;
            }
            rewound.putAll(rewind.ends());
            rewound.entrySet()
                    .removeIf(end -> group.partitions().get(end.getKey()).next() <= end.getValue());
            GroupState next = state.withEach(each -> each.rewoundTo(rewind.ends()));
            Map<Integer, Long> all = new TreeMap<>(last == null ? Map.of() : last.rewound());
            all.putAll(rewound);
            stream.setOptions(
                    next.options()
                            .withRewind(
                                    new GroupProblemReport.Rewind(rewind.millis(), all, earlier)));
            return next.equals(state) ? group : next.fenced().group();
        });
        if (!stream.isUnusable()) {
            stream.requireLoaded();
        }
        return rewound;
    }

    private static void log(StreamId consumer, Map<Integer, Long> rewound) {
        if (!rewound.isEmpty()) {
            LOG.warn(
                    "{}: the consumer had passed events that are lost, and continues at these"
                            + " sequences, by partition: {}",
                    consumer,
                    rewound);
        }
    }

    /** Waits briefly for running changes. The next start continues with unfinished rewinds. */
    @Override
    public void close() {
        closing.countDown();
        await(Duration.ofSeconds(1));
    }

    /** Waits until all consumers are rewound, or until the timeout. */
    void await(Duration timeout) {
        long endNanos = clock.nanoTime() + timeout.toNanos();
        try {
            for (Thread thread : threads) {
                var _ = thread.join(Duration.ofNanos(endNanos - clock.nanoTime()));
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
