package io.sierra.cluster.healing;

import io.sierra.cluster.partition.ReplicaLogSummary;
import io.sierra.cluster.status.ReplicaLogGapReport;
import io.sierra.cluster.status.ReplicaLogGapReport.GapSearch;
import io.sierra.cluster.status.ReplicaLogGapReport.LogEnd;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.concurrent.PeriodicTask;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.healing.IntactEventFinder;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SequenceSet;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically determines the gaps and ends of this node's partition logs, and publishes them as a
 * {@link ReplicaLogGapReport}. Has its own thread, because cold storage may hang, and because the
 * healing thread may wait for other nodes. Thread-safe.
 */
final class ReplicaLogGapTracker {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaLogGapTracker.class);
    private static final Duration INTERVAL = Duration.ofMillis(500);
    private static final long REPORT_TIMEOUT_SECONDS = 2;

    /** A replica that goes offline may store entries until its bucket thread's next check. */
    private static final Duration STOP_DELAY = Duration.ofSeconds(3);

    private final StoreEngine store;
    private final HealingService.Peers peers;
    private final IntactEventFinder survey;
    private final PeriodicTask task =
            new PeriodicTask("sierra-inventory", INTERVAL, this::step, () -> {});

    @Published private volatile ReplicaLogGapReport inventory;
    private boolean hasFailed;

    /** The offline partitions at the last step, and when that set has changed. */
    private List<Integer> offline = List.of();

    private long offlineSinceNanos;

    ReplicaLogGapTracker(StoreEngine store, HealingService.Peers peers) {
        this.store = store;
        this.peers = peers;
        this.survey = new IntactEventFinder(store.buckets());
        this.inventory =
                store.buckets().stream().anyMatch(Bucket::mayHaveAcceptedLoss)
                        ? ReplicaLogGapReport.PENDING
                        : ReplicaLogGapReport.INTACT;
    }

    void start() {
        task.start();
    }

    ReplicaLogGapReport inventory() {
        return inventory;
    }

    /** Returns true if the search for gaps has more segments to read. */
    private boolean step() {
        try {
            Map<Integer, SequenceSet> gaps = survey.findLostSequences();
            Map<Integer, LogEnd> ends = logEnds();
            Set<Integer> replaced = new TreeSet<>();
            ends.keySet().forEach(id -> replaced.addAll(peers.replacedVotersOf(id)));
            inventory =
                    new ReplicaLogGapReport(
                            gaps == null ? GapSearch.PENDING : GapSearch.COMPLETE,
                            Objects.requireNonNullElse(gaps, Map.of()),
                            ends,
                            replaced);
            hasFailed = false;
            return gaps == null;
        } catch (IOException | RuntimeException | InternalError e) {
            if (!hasFailed && !task.isStopped()) {
                LOG.warn("cannot determine which events this node has: {}", e.toString());
            }
            hasFailed = true;
        } catch (ExecutionException | TimeoutException e) {
            LOG.debug("a bucket thread has not reported its logs", e);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        inventory = ReplicaLogGapReport.PENDING;
        return false;
    }

    private Map<Integer, LogEnd> logEnds()
            throws IOException, ExecutionException, TimeoutException, InterruptedException {
        Map<Integer, LogEnd> ends = new TreeMap<>();
        if (peers.hasReplicaProblems() && haveOfflineReplicasStopped()) {
            for (int id = 0; id < store.partitioning().partitionCount(); id++) {
                if (!peers.hasQuorum(id)) {
                    ends.put(id, logEndOf(id));
                }
            }
        }
        return ends;
    }

    private boolean haveOfflineReplicasStopped() {
        List<Integer> before = offline;
        offline =
                IntStream.range(0, store.partitioning().partitionCount())
                        .filter(this::isOffline)
                        .boxed()
                        .toList();
        if (!offline.equals(before)) {
            offlineSinceNanos = System.nanoTime();
            survey.clearCachedEnds();
        }
        return offline.isEmpty() || System.nanoTime() - offlineSinceNanos >= STOP_DELAY.toNanos();
    }

    private boolean isOffline(int partitionId) {
        return store.failureOf(partitionId) instanceof Failure.PartitionFailed;
    }

    private LogEnd logEndOf(int partitionId)
            throws IOException, ExecutionException, TimeoutException, InterruptedException {
        if (isOffline(partitionId)) {
            Position end = survey.endOfIntactEntries(partitionId);
            return end == null
                    ? LogEnd.UNKNOWN
                    : new LogEnd(end.lastTerm(), end.nextSequence(), /* committedEnd= */ 0);
        }
        ReplicaLogSummary log =
                peers.localLogSummary(partitionId)
                        .get(REPORT_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .orElse(null);
        return log == null
                ? LogEnd.UNKNOWN
                : new LogEnd(
                        log.end().term(), log.endSequence(), store.reader().watermark(partitionId));
    }

    void close() {
        var _ = task.stop();
    }
}
