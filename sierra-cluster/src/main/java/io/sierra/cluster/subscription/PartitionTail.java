package io.sierra.cluster.subscription;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells watchers of one partition that there are new events. For watchers of streams it reads each
 * new event once and looks its stream up, so the cost of an event does not depend on the number of
 * watchers of other streams.
 *
 * <p>A watcher loses nothing if it reads the log after it has been added. It sees there what was
 * confirmed before the read; what is confirmed later is examined here, because {@link #position} is
 * not beyond the watermark of the moment at which it was added.
 */
final class PartitionTail implements EventVisitor {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionTail.class);

    /** Number of events examined before the bucket's other partitions get their turn. */
    private static final int SLICE_EVENTS = 512;

    private final int partitionId;
    private final EventReader reader;
    private final Set<Watcher> watchers = ConcurrentHashMap.newKeySet();
    private final Map<StreamName, Set<Watcher>> streamWatchers = new ConcurrentHashMap<>();

    /** First sequence to examine: streams had no watchers before it. */
    @Published private volatile long examineFrom;

    /** First sequence that has not been examined. */
    private long position;

    /** Watermark that {@link #watchers} have been told of. */
    private long announced;

    private final StreamName probe = StreamName.probe();
    private int examined;

    /** Examines events that have to be read from another node. */
    private final SerialTask distant;

    /**
     * Creates a tail without watchers.
     *
     * @param patient runs tasks that may wait for another node
     */
    PartitionTail(int partitionId, EventReader reader, Executor patient) {
        this.partitionId = partitionId;
        this.reader = reader;
        this.distant =
                new SerialTask(patient) {
                    @Override
                    protected void work() {
                        if (announceNow()) {
                            signal();
                        }
                    }
                };
    }

    int partitionId() {
        return partitionId;
    }

    boolean isWatched() {
        return !watchers.isEmpty() || !streamWatchers.isEmpty();
    }

    void add(Watcher watcher) {
        watchers.add(watcher);
    }

    void remove(Watcher watcher) {
        watchers.remove(watcher);
    }

    /** Calls for the same tail must not overlap, with {@link #remove(StreamName, Watcher)} too. */
    void add(StreamName stream, Watcher watcher) {
        if (streamWatchers.isEmpty()) {
            examineFrom = reader.watermark(partitionId);
        }
        streamWatchers.computeIfAbsent(stream, _ -> ConcurrentHashMap.newKeySet(1)).add(watcher);
    }

    void remove(StreamName stream, Watcher watcher) {
        streamWatchers.computeIfPresent(
                stream,
                (_, set) -> {
                    set.remove(watcher);
                    return set.isEmpty() ? null : set;
                });
    }

    /**
     * Tells watchers what has been confirmed; true if there is more to examine. Reads from other
     * nodes hold up no other watchers.
     */
    boolean announce() {
        if (reader.isNear(partitionId)) {
            return announceNow();
        }
        distant.signal();
        return false;
    }

    /** Tells watchers now. Two calls at once are rare: while the partition comes here, or goes. */
    private synchronized boolean announceNow() {
        long watermark = reader.watermark(partitionId);
        if (watermark > announced) {
            announced = watermark;
            watchers.forEach(Watcher::onArrival);
        }
        if (streamWatchers.isEmpty()) {
            return false;
        }
        position = Math.max(position, examineFrom);
        return position < watermark && examine(watermark);
    }

    private boolean examine(long watermark) {
        examined = 0;
        long first = position;
        try {
            return reader.scanPartition(
                    partitionId, first, watermark - 1, SLICE_EVENTS, watermark, this);
        } catch (IOException | RuntimeException | Error e) {
            // A watcher that reads damaged events finds that out; the others must not wait in vain.
            LOG.warn(
                    "a subscription cannot read partition {} from sequence {}",
                    partitionId,
                    first,
                    e);
            position = watermark;
            streamWatchers.values().forEach(set -> set.forEach(Watcher::onArrival));
            return false;
        }
    }

    @Override
    public boolean onEvent(EventView event) {
        Set<Watcher> waiting = streamWatchers.get(probe.set(event));
        if (waiting != null) {
            waiting.forEach(watcher -> watcher.onArrival(event));
        }
        position = event.partitionSequence() + 1;
        return ++examined < SLICE_EVENTS;
    }

    /** Tells all watchers that the partition is out of service. */
    void fail(Failure failure) {
        watchers.forEach(watcher -> watcher.onFailure(failure));
        streamWatchers.values().forEach(set -> set.forEach(w -> w.onFailure(failure)));
    }
}
