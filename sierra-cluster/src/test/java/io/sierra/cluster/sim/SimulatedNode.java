package io.sierra.cluster.sim;

import io.sierra.cluster.partition.CopyLimits;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.Message;
import io.sierra.cluster.partition.PartitionReplica;
import io.sierra.cluster.partition.ReplicaActions;
import io.sierra.cluster.partition.Times;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** A node with a replica and its disk, which may crash, fail and be lost. */
final class SimulatedNode implements ReplicaActions {
    /** Step to an unused incarnation. */
    private static final long NEXT_LIFE = 1_000;

    private final History history;
    private final RandomGenerator random;
    private final Network network;
    final int index;
    Member member;
    SimulatedLog log;
    @Nullable PartitionReplica replica;

    /** Answers that wait for confirmation or an echo. */
    private final List<Answer> answers = new ArrayList<>();

    private long durablePromise;
    private final List<Long> unsyncedPromises = new ArrayList<>();
    private long watermark;

    /** Highest watermark that any process on this disk has had. */
    private long highestWatermark;

    /** Watermark noted in a frame, which a start knows. */
    private long notedWatermark;

    /** Last synced write of the replica, including one that found no room. */
    private long syncedWrite;

    private int starts;
    private boolean isSyncing;
    private boolean hasFailedDisk;
    private boolean hasForgotten;

    /** Takes messages and syncs on their way. */
    interface Network {
        void send(SimulatedNode from, Member to, Message message);

        void sync(SimulatedNode node, int start, int writes, int promises, long write);
    }

    /** A disk as it was at some time. */
    record Copy(List<SimulatedEntry> entries, long promise, long notedWatermark) {}

    /** Answer to a client when {@code index} is confirmed and {@code round} is echoed. */
    private record Answer(Clients.Request request, long index, long round, boolean stored) {}

    SimulatedNode(
            int index,
            long incarnation,
            List<SimulatedEntry> entries,
            History history,
            Network network,
            RandomGenerator random) {
        this.index = index;
        this.member = new Member(index, incarnation);
        this.history = history;
        this.network = network;
        this.random = random;
        this.log = new SimulatedLog(history, entries, this::onConfirmed);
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
                        Times.DEFAULT,
                        random,
                        CopyLimits.NONE,
                        durablePromise,
                        watermark,
                        nowMillis);
        replica.setResting(random.nextInt(4) > 0);
    }

    /** Cuts the power: unsynced writes survive in part. */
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
        log = new SimulatedLog(history, left, this::onConfirmed);
        log.room = room;
        notedWatermark = Math.min(notedWatermark, log.size());
    }

    /** Lets the next start know no more than this to be confirmed: a disk may know too little. */
    void lowerNotedWatermark(long index) {
        notedWatermark = Math.min(notedWatermark, index);
    }

    /** Replaces the disk by an empty one. */
    void loseDisk(long newIncarnation) {
        replica = null;
        answers.clear();
        isSyncing = false;
        unsyncedPromises.clear();
        durablePromise = 0;
        notedWatermark = 0;
        highestWatermark = 0;
        member = new Member(index, newIncarnation);
        log = new SimulatedLog(history, List.of(), this::onConfirmed);
    }

    /** Snapshot of its disk. */
    Copy copyDisk() {
        List<SimulatedEntry> entries = log.afterCrash(/* survivingWrites= */ 0);
        return new Copy(entries, durablePromise, Math.min(notedWatermark, entries.size()));
    }

    /** Replaces the disk by an old copy. */
    void setBack(Copy copy) {
        loseDisk(member.incarnation());
        durablePromise = copy.promise;
        notedWatermark = copy.notedWatermark;
        log = new SimulatedLog(history, copy.entries, this::onConfirmed);
    }

    /** Entries that its disk knows to be confirmed, from the first one on. */
    List<SimulatedEntry> entriesKnownToBeConfirmed() {
        long last = Math.max(notedWatermark, log.lastGoneIndex());
        return LongStream.rangeClosed(1, last).mapToObj(log::entryAt).toList();
    }

    /** Makes all later syncs fail. */
    void failDisk(long nowMillis) {
        if (replica != null) {
            hasFailedDisk = true;
            replica.onDiskFailed(nowMillis);
        }
    }

    boolean hasFailedDisk() {
        return hasFailedDisk;
    }

    /** Begins a sync if one is needed, and sends messages; runs after each input. */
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
                        || replica.writes() > syncedWrite;
        if (isDirty && !isSyncing && !hasFailedDisk) {
            isSyncing = true;
            network.sync(
                    this, starts, log.unsyncedWrites(), unsyncedPromises.size(), replica.writes());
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
            notedWatermark = watermark; // each frame says it
        }
        if (promises > 0) {
            durablePromise = unsyncedPromises.get(promises - 1);
            unsyncedPromises.subList(0, promises).clear();
        }
        if (replica != null) {
            replica.onSynced(nowMillis, write);
        }
    }

    private void onConfirmed(long to) {
        PartitionReplica running = replica;
        if (to < watermark) {
            throw History.violation("the watermark of %s falls".formatted(member));
        }
        history.confirmed(member, log, watermark, to, running == null ? 0 : running.term());
        watermark = to;
        highestWatermark = Math.max(highestWatermark, to);
    }

    /** Rewrites a part of the log now and then, without what was erased. */
    void rewriteSometimes() {
        if (isUp() && !hasFailedDisk && random.nextInt(50) == 0) {
            history.requireHidden(log, highestWatermark);
            log.rewrite(random.nextLong(log.size() + 1));
        }
    }

    /** Makes runs of what has expired in a part of the log, mostly a recent one. */
    void makeSomeRuns() {
        if (isUp() && !hasFailedDisk) {
            long first = Math.max(1, log.size() - random.nextInt(random.nextBoolean() ? 30 : 300));
            log.makeRuns(first, first + random.nextInt(100));
        }
    }

    @Override
    public void send(Member to, Message message) {
        history.sent(message, watermark);
        network.send(this, to, message);
    }

    @Override
    public void writePromise(long promised) {
        if (promised < durablePromise) {
            throw History.violation("%s takes a promise back".formatted(member));
        }
        unsyncedPromises.add(promised);
    }

    /** Requests a new incarnation with the log on disk. */
    @Override
    public void onForgotten() {
        hasForgotten = true;
    }

    /** Begins a new incarnation if a leader asks. */
    void liveAnew(long nowMillis) {
        if (hasForgotten) {
            hasForgotten = false;
            Copy copy = copyDisk();
            member = new Member(index, member.incarnation() + NEXT_LIFE);
            setBack(copy);
            start(nowMillis);
        }
    }

    @Override
    public void onStoppedLeading() {
        answers.clear(); // the outcome is unknown, and clients ask again
    }

    /** Handles a client's request, maybe a repeated one. */
    void request(long nowMillis, Clients.Request request) {
        PartitionReplica leader = replica;
        if (leader == null || !leader.isServing()) {
            return;
        }
        long found = log.indexOf(request.eventId());
        if (found > 0) {
            answers.add(new Answer(request, found, 0, /* stored= */ true));
        } else if (request.expectedEvents() >= 0 && request.expectedEvents() != log.events()) {
            request.actualEvents(log.events());
            answers.add(new Answer(request, log.size(), leader.nextRound(), /* stored= */ false));
        } else if (log.room > 0) { // else for the next leader
            long erases = log.indexOf(request.erasedEvent());
            Expiry expiry = request.expiryIn(log.size());
            long index =
                    expiry == null
                            ? log.append(leader.term(), request.eventId(), erases)
                            : log.append(leader.term(), request.eventId(), expiry);
            answers.add(new Answer(request, index, 0, /* stored= */ true));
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
                    || (answer.round() > 0 && !leader.isEchoed(answer.round()))) {
                return false;
            }
            if (answer.stored()) {
                history.acknowledged(answer.request().eventId(), answer.index());
                answer.request().stored();
            } else {
                answer.request().refused();
            }
            return true;
        });
    }
}
