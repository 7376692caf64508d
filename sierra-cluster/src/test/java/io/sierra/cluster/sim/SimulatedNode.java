package io.sierra.cluster.sim;

import io.sierra.cluster.partition.LogCopyThrottle;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.PartitionReplica;
import io.sierra.cluster.partition.ReplicaActions;
import io.sierra.cluster.partition.ReplicationMessage;
import io.sierra.cluster.partition.ReplicationTimeouts;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** A simulated node with one replica and a disk that can crash, fail or be lost. */
final class SimulatedNode implements ReplicaActions {
    /** Increment that yields an unused incarnation. */
    private static final long INCARNATION_STEP = 1_000;

    private final InvariantChecker history;
    private final RandomGenerator random;
    private final Network network;
    final int index;
    Member member;
    SimulatedLog log;
    @Nullable PartitionReplica replica;

    /** Takes effect at the next start. */
    LogCopyThrottle copyLimits = LogCopyThrottle.NONE;

    /** Replies that wait for a commit or a leadership check. */
    private final List<PendingReply> answers = new ArrayList<>();

    private long durablePromise;
    private final List<Long> unsyncedPromises = new ArrayList<>();
    private long watermark;

    /** Highest commit index that any process on this disk has reached. */
    private long highestWatermark;

    /** The commit index recorded on disk, which a restart recovers. */
    private long notedWatermark;

    /** Number of the replica's last synced write, including writes rejected by a full disk. */
    private long syncedWrite;

    private int starts;
    private boolean isSyncing;
    private boolean hasFailedDisk;
    private boolean hasForgotten;

    /** Schedules the messages and disk syncs of a node. */
    interface Network {
        void send(SimulatedNode from, Member to, ReplicationMessage message);

        void sync(SimulatedNode node, int start, int writes, int promises, long write);
    }

    record DiskCopy(List<SimulatedEntry> entries, long promise, long notedWatermark) {}

    /** A donor's disk, and the commit index up to which the donor had applied tombstones. */
    record CrashImage(DiskCopy disk, long highestWatermark) {}

    /** A reply that is due once {@code index} is committed and {@code round} is acknowledged. */
    private record PendingReply(
            SimulatedPartitionClients.AppendCall request, long index, long round, boolean stored) {}

    SimulatedNode(
            int index,
            long incarnation,
            List<SimulatedEntry> entries,
            InvariantChecker history,
            Network network,
            RandomGenerator random) {
        this.index = index;
        this.member = new Member(index, incarnation);
        this.history = history;
        this.network = network;
        this.random = random;
        this.log = new SimulatedLog(history, entries, this::onCommitted);
    }

    int start() {
        return starts;
    }

    boolean isUp() {
        return replica != null;
    }

    void start(long nowMillis) {
        starts++;
        hasFailedDisk = false;
        syncedWrite = 0;
        watermark = notedWatermark;
        log.start(watermark);
        history.requireHidden(log, highestWatermark);
        history.requireUnchanged(log, watermark);
        replica =
                new PartitionReplica(
                        member,
                        log,
                        this,
                        ReplicationTimeouts.DEFAULT,
                        random,
                        copyLimits,
                        durablePromise,
                        watermark,
                        nowMillis);
    }

    /** Simulates a power loss, which a random prefix of the unsynced writes survives. */
    void crash() {
        int surviving = random.nextInt(log.unsyncedWrites() + 1);
        List<SimulatedEntry> left = log.afterCrash(surviving);
        if (!unsyncedPromises.isEmpty()) {
            int promises = random.nextInt(unsyncedPromises.size() + 1);
            if (promises > 0) {
                durablePromise = unsyncedPromises.get(promises - 1);
            }
            unsyncedPromises.clear();
        }
        replica = null;
        answers.clear();
        isSyncing = false;
        int room = log.room;
        log = new SimulatedLog(history, left, this::onCommitted);
        log.room = room;
        notedWatermark = Math.min(notedWatermark, log.size());
    }

    /** Caps the commit index that the next start recovers, since the recorded value may lag. */
    void lowerNotedWatermark(long index) {
        notedWatermark = Math.min(notedWatermark, index);
    }

    void loseDisk(long newIncarnation) {
        replica = null;
        answers.clear();
        isSyncing = false;
        unsyncedPromises.clear();
        durablePromise = 0;
        notedWatermark = 0;
        highestWatermark = 0;
        member = new Member(index, newIncarnation);
        log = new SimulatedLog(history, List.of(), this::onCommitted);
    }

    DiskCopy copyDisk() {
        List<SimulatedEntry> entries = log.afterCrash(/* survivingWrites= */ 0);
        return new DiskCopy(entries, durablePromise, Math.min(notedWatermark, entries.size()));
    }

    /** Returns what killing the process would leave, which includes unsynced writes. */
    CrashImage crashImage() {
        List<SimulatedEntry> entries = log.afterCrash(log.unsyncedWrites());
        long promise = unsyncedPromises.isEmpty() ? durablePromise : unsyncedPromises.getLast();
        return new CrashImage(
                new DiskCopy(entries, promise, Math.min(notedWatermark, entries.size())),
                highestWatermark);
    }

    /** Restarts with a donor's log and promise, but with this node's own identity. */
    void install(CrashImage image, long nowMillis) {
        setBack(image.disk);
        highestWatermark = image.highestWatermark; // what the donor has hidden must stay hidden
        start(nowMillis);
    }

    /** Rolls the disk back to an old copy. */
    void setBack(DiskCopy copy) {
        loseDisk(member.incarnation());
        durablePromise = copy.promise;
        notedWatermark = copy.notedWatermark;
        log = new SimulatedLog(history, copy.entries, this::onCommitted);
    }

    /** Returns the prefix of the log that the disk records as committed. */
    List<SimulatedEntry> entriesKnownToBeCommitted() {
        long last = Math.max(notedWatermark, log.lastExpiredOrLostIndex());
        return LongStream.rangeClosed(1, last).mapToObj(log::entryAt).toList();
    }

    void failDisk(long nowMillis) {
        if (replica != null) {
            hasFailedDisk = true;
            replica.onDiskFailed(nowMillis);
        }
    }

    boolean hasFailedDisk() {
        return hasFailedDisk;
    }

    /** Sends messages and starts any needed sync. Call after each input. */
    void settle(long nowMillis) {
        if (replica == null) {
            return;
        }
        replica.flush(nowMillis);
        if (replica.isLeading()) {
            history.leads(member, starts, replica.term(), log);
        }
        boolean isDirty =
                log.unsyncedWrites() > 0
                        || !unsyncedPromises.isEmpty()
                        || replica.lastWriteNumber() > syncedWrite;
        if (isDirty && !isSyncing && !hasFailedDisk) {
            isSyncing = true;
            network.sync(
                    this,
                    starts,
                    log.unsyncedWrites(),
                    unsyncedPromises.size(),
                    replica.lastWriteNumber());
        }
        tellClients();
    }

    void onSynced(long nowMillis, int writes, int promises, long write) {
        isSyncing = false;
        if (hasFailedDisk) {
            return;
        }
        log.synced(writes);
        syncedWrite = write;
        if (writes > 0) {
            notedWatermark = watermark; // every frame records the commit index
        }
        if (promises > 0) {
            durablePromise = unsyncedPromises.get(promises - 1);
            unsyncedPromises.subList(0, promises).clear();
        }
        if (replica != null) {
            replica.onSynced(nowMillis, write);
        }
    }

    private void onCommitted(long to) {
        PartitionReplica running = replica;
        if (to < watermark) {
            throw InvariantChecker.violation("the watermark of %s falls".formatted(member));
        }
        history.onCommitted(member, log, watermark, to, running == null ? 0 : running.term());
        watermark = to;
        highestWatermark = Math.max(highestWatermark, to);
    }

    /** Occasionally compacts part of the log, removing erased contents. */
    void rewriteSometimes() {
        if (isUp() && !hasFailedDisk && random.nextInt(50) == 0) {
            history.requireHidden(log, highestWatermark);
            log.rewrite(random.nextLong(log.size() + 1));
        }
    }

    /** Merges expired entries into expired ranges in a random, usually recent, part of the log. */
    void makeSomeRuns() {
        if (isUp() && !hasFailedDisk) {
            long first = Math.max(1, log.size() - random.nextInt(random.nextBoolean() ? 30 : 300));
            log.makeRuns(first, first + random.nextInt(100));
        }
    }

    @Override
    public void send(Member to, ReplicationMessage message) {
        history.sent(message, watermark);
        network.send(this, to, message);
    }

    @Override
    public void persistTerm(long promised) {
        if (promised < durablePromise) {
            throw InvariantChecker.violation("%s takes a promise back".formatted(member));
        }
        unsyncedPromises.add(promised);
    }

    @Override
    public void onDataLossReported() {
        hasForgotten = true;
    }

    /** Starts a new incarnation with the existing log, if a leader has reported data loss. */
    void reincarnateIfRequested(long nowMillis) {
        if (hasForgotten) {
            hasForgotten = false;
            DiskCopy copy = copyDisk();
            member = new Member(index, member.incarnation() + INCARNATION_STEP);
            setBack(copy);
            start(nowMillis);
        }
    }

    @Override
    public void onStoppedLeading() {
        answers.clear(); // the outcome is unknown, and clients retry
    }

    /** Handles a client's request, which may be a retry. */
    void request(long nowMillis, SimulatedPartitionClients.AppendCall request) {
        PartitionReplica leader = replica;
        if (leader == null || !leader.isAcceptingAppends()) {
            return;
        }
        long found = log.indexOf(request.eventId());
        if (found > 0) {
            answers.add(new PendingReply(request, found, 0, /* stored= */ true));
        } else if (request.expectedEvents() >= 0 && request.expectedEvents() != log.events()) {
            request.actualEvents(log.events());
            answers.add(
                    new PendingReply(
                            request,
                            log.size(),
                            leader.requestHeartbeatRound(),
                            /* stored= */ false));
        } else if (log.room > 0) { // otherwise the client retries at the next leader
            long erases = log.indexOf(request.erasedEvent());
            SimulatedTrim expiry = request.expiryIn(log.size());
            long index =
                    expiry == null
                            ? log.append(leader.term(), request.eventId(), erases)
                            : log.append(leader.term(), request.eventId(), expiry);
            answers.add(new PendingReply(request, index, 0, /* stored= */ true));
            leader.onAppended(nowMillis);
        }
    }

    private void tellClients() {
        PartitionReplica leader = replica;
        if (leader == null || answers.isEmpty()) {
            return;
        }
        answers.removeIf(answer -> {
            if (answer.index() > watermark
                    || (answer.round() > 0 && !leader.isRoundAcknowledged(answer.round()))) {
                return false;
            }
            if (answer.stored()) {
                history.acknowledged(answer.request().eventId(), answer.index());
                answer.request().stored();
            } else {
                answer.request().onRejected();
            }
            return true;
        });
    }
}
