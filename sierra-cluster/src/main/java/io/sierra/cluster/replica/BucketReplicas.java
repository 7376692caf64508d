package io.sierra.cluster.replica;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.ReplicationMessage;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.agent.AppendResultDispatcher;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketReopener;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.PartitionRemoval;
import io.sierra.storage.catchup.ReplicaCatchUpReader;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.TimeSlice;
import io.sierra.storage.resources.HeapBudgetPlan.Share;
import io.sierra.storage.segment.EncodedEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * This node's replicas of the partitions in one storage bucket (a group of partitions that share
 * files). Because they share files, their changes are written, synced and made visible together, in
 * batches.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class BucketReplicas {
    /** Interval at which the durable end is recorded while a bucket is written continuously. */
    private static final long DURABLE_END_MILLIS = 10_000;

    /** How long a reopening waits for the transfer of the bucket's leaderships. */
    private static final long HAND_OVER_MILLIS = 500;

    /** How long a replica stays stopped after a failed read. Outlasts the recheck of corruption. */
    private static final long READ_RETRY_MILLIS = 15_000;

    private static final long NOT_STARTED = Long.MIN_VALUE;

    private final Bucket bucket;
    private final Partitioning partitioning;
    private final ReplicaFactory factory;
    private final EventLoopClock clock;
    private final TimeSlice slice;
    private final AppendResultDispatcher sinks;
    private final Runnable beforeSync;
    private final ReplicaStateTable table;
    private final IntConsumer onBatch;

    /** Ordered by partition id. */
    private final List<LocalReplica> replicas = new ArrayList<>();

    /** Replicas that received input in this iteration. */
    private final List<LocalReplica> dirty = new ArrayList<>();

    private final DeferredAppendScheduler heldAppends = new DeferredAppendScheduler();

    /** Each replica's next timer deadline, cached so that a tick need not visit them all. */
    private long[] dueAt = {};

    /** Wakes the bucket thread; null in a simulation, which has no threads. */
    private @Nullable Runnable wakeUp;

    /** Whether the bucket was written since the last periodic check. */
    private boolean hasWritten;

    /** When the durable end was last recorded. */
    private long notedAt;

    /** When the pending reopening stops waiting for the transfer of leaderships. */
    private long handOverUntil = NOT_STARTED;

    private long nextReopeningAt = Long.MIN_VALUE;

    /** The partitions of the bucket's last removal, with their floors. */
    private Map<Integer, TermIndex> removing = Map.of();

    BucketReplicas(
            Bucket bucket,
            Partitioning partitioning,
            ReplicaFactory factory,
            EventLoopClock clock,
            AppendResultDispatcher sinks,
            Runnable beforeSync) {
        this.bucket = bucket;
        this.partitioning = partitioning;
        this.factory = factory;
        this.clock = clock;
        this.slice = clock.newTimeSlice();
        this.sinks = sinks;
        this.beforeSync = beforeSync;
        this.table = factory.context().table();
        this.onBatch = factory.context().onBatch();
    }

    Bucket bucket() {
        return bucket;
    }

    /** Returns false until the bucket's indexes are loaded and its replicas exist. */
    boolean isOpen() {
        return !replicas.isEmpty();
    }

    private boolean hasFailed() {
        return isOpen() && bucket.store().failure() != null;
    }

    /** Returns the replica of a partition of this bucket; null until the bucket is open. */
    @Nullable LocalReplica replicaOf(int partitionId) {
        return isOpen() ? replicas.get(positionOf(partitionId)) : null;
    }

    private int positionOf(int partitionId) {
        return partitionId / partitioning.bucketCount();
    }

    // ---- Opening and removing replicas

    private void open(BucketStore store) {
        for (int id = bucket.bucketId();
                id < partitioning.partitionCount();
                id += partitioning.bucketCount()) {
            LocalReplica replica = factory.open(id, store, clock.time());
            factory.bootstrapIfFounding(replica);
            replicas.add(replica);
            table.setReplicaState(id, replica.view());
        }
        dueAt = new long[replicas.size()];
        Arrays.fill(dueAt, clock.time());
        store.setAppendListener(this::onAppended);
    }

    /** Lets another thread read this bucket's history. Call before the first tick. */
    void readHistoryInBackground(Runnable onLoaded) {
        wakeUp = onLoaded;
    }

    private void startHistoryReader() {
        if (wakeUp != null) {
            history()
                    .start(
                            Share.REPLICA_READ_AHEAD.limitBytes() / partitioning.bucketCount(),
                            wakeUp);
        }
    }

    private ReplicaCatchUpReader history() {
        return bucket.store().replicatedLogs().catchUpReader();
    }

    private void onAppended(EncodedEntry entry) {
        LocalReplica replica = replicaOf(entry.partitionId());
        if (replica != null) {
            replica.log().noteAdded(entry);
        }
    }

    /** Replaces all replicas, after the node has started a new incarnation. */
    void reopen() {
        if (!isOpen()) {
            return;
        }
        for (LocalReplica replica : replicas) {
            replica.onStoppedLeading();
            heldAppends.remove(replica);
            table.setLeader(replica.partitionId(), null);
        }
        dirty.clear();
        replicas.clear();
        open(bucket.store());
        for (LocalReplica replica : replicas) {
            replica.takeOver(clock.time());
            markDirty(replica);
        }
    }

    /** Starts to delete the logs that do not extend beyond their floors (rule M7). */
    void removeLogs(Map<Integer, TermIndex> floors) {
        if (isOpen() && bucket.activePartitionRemoval() == null) {
            removing = new HashMap<>(floors);
            removing.entrySet()
                    .removeIf(
                            log -> !replicas.get(positionOf(log.getKey())).dispose(log.getValue()));
            if (!removing.isEmpty()) {
                bucket.startPartitionRemoval(removing.keySet());
            }
        }
    }

    private void advanceRemoval() {
        PartitionRemoval removal = bucket.activePartitionRemoval();
        if (removal == null) {
            return;
        }
        removing.forEach((id, floor) -> {
            if (!replicas.get(positionOf(id)).isDisposable(floor)) {
                removal.abort("partition " + id + " is moving back");
            }
        });
        if (removal.advance()) {
            onReopened(replica -> removing.containsKey(replica.partitionId()));
        }
    }

    /** Reopens the bucket after healing, once other nodes lead its partitions. */
    private void advanceReopening() {
        BucketReopener reopening = bucket.pendingReopener();
        if (reopening == null || !isOpen() || clock.time() < nextReopeningAt) {
            return;
        }
        if (handOverUntil == NOT_STARTED) {
            handOverUntil = clock.time() + HAND_OVER_MILLIS;
        }
        if (clock.time() < handOverUntil && handOver()) {
            clock.tickNotLaterThan(clock.time());
            return;
        }
        beforeSync.run();
        boolean isReopened = reopening.tryReopen();
        clock.refresh();
        handOverUntil = NOT_STARTED;
        nextReopeningAt = clock.time() + 2 * HAND_OVER_MILLIS; // a long read may have prevented it
        if (isReopened) {
            onReopened(_ -> false);
        }
    }

    /**
     * Moves the replicas to the bucket's new store, and restarts the replicas whose logs may
     * differ.
     */
    private void onReopened(Predicate<LocalReplica> isRemoved) {
        BucketStore store = bucket.store();
        store.setAppendListener(this::onAppended);
        startHistoryReader();
        for (LocalReplica replica : List.copyOf(replicas)) {
            boolean wasStopped = replica.log().failure() != null;
            replica.onReopened(store);
            if (wasStopped || isRemoved.test(replica) || replica.log().failure() != null) {
                restart(replica);
            }
        }
    }

    /** Restarts the replicas that a transient read error has stopped. */
    private void retryFailedReads(BucketStore store) throws IOException {
        for (LocalReplica replica : List.copyOf(replicas)) {
            if (replica.mayRetryReadsThatFailedBy(clock.time() - READ_RETRY_MILLIS)
                    && sync(store)) {
                store.replicatedLogs().invalidateOpenFiles();
                restart(replica);
            }
        }
    }

    /** Replaces a replica, as a restart of the node would. Its log must be durable. */
    private void restart(LocalReplica stopped) {
        int id = stopped.partitionId();
        stopped.stop(clock.time());
        heldAppends.remove(stopped);
        LocalReplica replica = factory.open(id, bucket.store(), clock.time());
        dirty.remove(replicas.set(positionOf(id), replica));
        table.setLeader(id, null);
        table.setReplicaState(id, replica.view());
    }

    // ---- Input

    /** Includes a replica of this bucket in the next batch. */
    void markDirty(LocalReplica replica) {
        replica.isActive = true;
        if (!replica.isDirty) {
            replica.isDirty = true;
            dirty.add(replica);
        }
    }

    /** Passes input to all replicas, and includes them in the next batch. */
    void forEach(Consumer<LocalReplica> input) {
        for (LocalReplica replica : replicas) {
            input.accept(replica);
            markDirty(replica);
        }
    }

    void onMessage(LocalReplica replica, Member from, ReplicationMessage message) {
        replica.onMessage(clock.time(), from, message);
        replica.isActive = true;
        if (!replica.isQuiet()) {
            markDirty(replica);
            if (bucket.store().replicatedLogs().shouldEndBatch()) {
                var _ = processBatch();
            }
        }
    }

    /** Starts the transfer of all leaderships; returns true if any replica still leads. */
    boolean handOver() {
        boolean isLeading = false;
        for (LocalReplica replica : replicas) {
            if (replica.handOver(clock.time())) {
                isLeading = true;
                markDirty(replica);
            }
        }
        return isLeading;
    }

    // ---- Timers

    long nanosUntilDeadlines(long nowNanos) {
        return isOpen() ? bucket.deadlineScheduler().nanosUntilNextRound(nowNanos) : Long.MAX_VALUE;
    }

    void fireDeadlines(long nowNanos) {
        BucketStore store = bucket.store();
        long[] before =
                replicas.stream()
                        .mapToLong(replica -> store.lastLogIndex(replica.partitionId()))
                        .toArray();
        boolean mayHaveFired =
                store.fireDeadlines(
                        nowNanos,
                        id -> {
                            LocalReplica replica = replicas.get(positionOf(id));
                            return replica.mayStage() ? replica.asLeader(clock.wallMillis()) : null;
                        },
                        slice);
        for (int i = 0; mayHaveFired && i < before.length; i++) {
            LocalReplica replica = replicas.get(i);
            if (store.lastLogIndex(replica.partitionId()) > before[i]) {
                replica.onAppended();
                markDirty(replica);
            }
        }
    }

    /** Opens the replicas if the bucket has loaded, and runs the timers that are due. */
    void tick(boolean isCheckDue) {
        if (!isOpen()) {
            clock.tickNotLaterThan(clock.time());
            if (bucket.state() instanceof Bucket.Open(BucketStore store)) {
                startHistoryReader();
                open(store);
            }
        }
        if (isCheckDue) {
            checkFiles();
            advanceRemoval();
        }
        advanceReopening();
        tickReplicas(isCheckDue || hasFailed());
    }

    private void tickReplicas(boolean isForced) {
        for (int position = 0; position < dueAt.length; position++) {
            LocalReplica replica = replicas.get(position);
            boolean isDue = dueAt[position] <= clock.time();
            if (!isDue && !(isForced && needsCheck(replica))) {
                clock.tickNotLaterThan(dueAt[position]);
                continue;
            }
            if (isForced) {
                replica.checkDisk(clock.time());
            }
            replica.onTick(clock.time());
            table.setReplicaState(replica.partitionId(), replica.view());
            markDirty(replica);
            replica.isActive = isDue || !replica.isQuiet();
        }
    }

    private boolean needsCheck(LocalReplica replica) {
        return !factory.mayBeDormant() || replica.isActive || replica.log().failure() != null;
    }

    private void checkFiles() {
        if (isOpen() && !hasFailed()) {
            BucketStore store = bucket.store();
            try {
                store.runMaintenance();
                history().evictUnused();
                retryFailedReads(store);
                if (!hasWritten || clock.time() - notedAt >= DURABLE_END_MILLIS) {
                    store.writeDurableEndMarker();
                    notedAt = clock.time();
                }
                if (store.readOnlyReason() != null) {
                    // A full node receives no appends, so nothing else would notice freed space.
                    var _ = store.replicatedLogs().hasDiskSpaceForEvents();
                }
                hasWritten = false;
            } catch (IOException e) {
                assert store.failure() != null : e; // the next tick informs the replicas
            }
        }
    }

    // ---- Batches

    /** Processes the input so far; returns 0 if there is no work until new input or a tick. */
    int doWork() {
        if (!isOpen()) {
            return 0;
        }
        if (history().poll()) {
            for (LocalReplica replica : replicas) {
                if (replica.log().takeAwaitsHistory()) {
                    markDirty(replica);
                }
            }
        }
        int work = dirty.isEmpty() && heldAppends.isEmpty() ? 0 : processBatch();
        return work + (history().needsPoll() || !heldAppends.isEmpty() ? 1 : 0);
    }

    /** Replicates, writes, syncs and publishes the changes; returns 1 if work remains. */
    private int processBatch() {
        BucketStore store = bucket.store();
        if (hasFailed()) {
            // Step down immediately, because local readers can no longer see new events.
            replicas.forEach(replica -> replica.checkDisk(clock.time()));
        }
        if (!heldAppends.isEmpty()) {
            heldAppends.forEach(this::markDirty);
        }
        publish(store); // entries committed by ACKs need no disk write
        dirty.forEach(replica -> replica.flush(clock.time()));
        boolean isUnsynced = isAnyDirty(LocalReplica::isUnsynced);
        if (isUnsynced && sync(store)) {
            clock.refresh();
            dirty.forEach(replica -> replica.onSynced(clock.time()));
            publish(store);
            dirty.forEach(replica -> replica.flush(clock.time()));
        }
        for (LocalReplica replica : dirty) {
            long next = replica.dueAt();
            dueAt[positionOf(replica.partitionId())] = next;
            clock.tickNotLaterThan(next);
        }
        boolean isSettled = !isUnsynced || !isAnyDirty(LocalReplica::isUnsynced);
        if (!isSettled) {
            clock.tickNotLaterThan(clock.time());
        } else {
            dirty.forEach(replica -> replica.isDirty = false);
            dirty.clear();
        }
        boolean isStuck =
                store.isWaitingForDiskSpace()
                        || store.failure() != null
                        || isAnyDirty(LocalReplica::lacksRoom);
        return isSettled || isStuck ? 0 : 1;
    }

    private boolean sync(BucketStore store) {
        dirty.forEach(LocalReplica::beforeWrite);
        if (store.failure() != null) {
            return false;
        }
        beforeSync.run();
        hasWritten = true;
        try {
            store.write();
            store.sync();
        } catch (IOException e) {
            assert store.failure() != null : e; // replicas learn of it before the next reply
            return false;
        }
        store.drainStagedLogEnds((_, _) -> {});
        return !store.isWaitingForDiskSpace();
    }

    /** Makes committed events visible, then replies to the requests that waited for them. */
    private void publish(BucketStore store) {
        boolean hasCommitted = false;
        for (LocalReplica replica : dirty) {
            hasCommitted |= replica.log().takeCommitted();
            if (replica.noteLeader()) {
                table.setReplicaState(replica.partitionId(), replica.view());
                table.setLeader(replica.partitionId(), replica.leader());
            } else if (replica.hasReconfiguredSince(table.replicaStateOf(replica.partitionId()))) {
                // If this replica goes offline, its reads must find the voters that it has added.
                table.setReplicaState(replica.partitionId(), replica.view());
            }
        }
        if (hasCommitted) {
            store.endBatch();
        }
        for (LocalReplica replica : dirty) {
            replica.answer();
            heldAppends.offer(replica);
        }
        heldAppends.stage(slice, clock.wallMillis());
        if (hasCommitted) {
            onBatch.accept(bucket.bucketId());
        }
        sinks.flush();
    }

    private boolean isAnyDirty(Predicate<LocalReplica> condition) {
        for (LocalReplica replica : dirty) { // hot path: a stream would cost too much
            if (condition.test(replica)) {
                return true;
            }
        }
        return false;
    }
}
