package io.sierra.consumers.subscription;

import io.sierra.cluster.remote.NodeReader;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipBudget;
import io.sierra.storage.read.ScanSkipPolicy;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies the subscriptions and long polls that wait on one partition (its watchers) of new
 * events. For watchers of single streams, it reads each event once and looks up the stream, so an
 * event's cost is independent of other streams' watchers.
 *
 * <p>A watcher misses nothing if it reads the log after registering. That read covers earlier
 * commits, and this class covers later commits, because {@link #position} is not beyond the
 * watermark at the time of registration.
 */
final class PartitionEventNotifier implements EventVisitor {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionEventNotifier.class);

    /** Number of events to examine before yielding to the bucket's other partitions. */
    private static final int SLICE_EVENTS = 512;

    private final int partitionId;
    private final NodeReader reader;
    private final Set<EventWatcher> watchers = ConcurrentHashMap.newKeySet();
    private final Map<StreamLookupKey, Set<EventWatcher>> streamWatchers =
            new ConcurrentHashMap<>();

    /** First sequence to examine; there were no stream watchers before it. */
    @Published private volatile long examineFrom;

    /** First sequence that has not been examined. */
    @Published private volatile long position;

    /** The last watermark of which {@link #watchers} were notified. */
    private long announced;

    private final StreamLookupKey probe = StreamLookupKey.probe();
    private int examined;

    /** Examines events when they must be read from another node. */
    private final CoalescingTask remoteTask;

    /** Creates a notifier whose reads from other nodes run on {@code blockingExecutor}. */
    PartitionEventNotifier(int partitionId, NodeReader reader, Executor blockingExecutor) {
        this.partitionId = partitionId;
        this.reader = reader;
        this.remoteTask =
                new CoalescingTask(blockingExecutor) {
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

    /** Returns true if the stream watchers have been notified of all events below a watermark. */
    boolean hasAnnounced(long watermark) {
        return Math.max(position, examineFrom) >= watermark;
    }

    void add(EventWatcher watcher) {
        watchers.add(watcher);
    }

    void remove(EventWatcher watcher) {
        watchers.remove(watcher);
    }

    /** Adds a stream watcher. Must not run concurrently with any other add or remove. */
    void add(StreamLookupKey stream, EventWatcher watcher) {
        if (streamWatchers.isEmpty()) {
            examineFrom = reader.watermark(partitionId);
        }
        streamWatchers.computeIfAbsent(stream, _ -> ConcurrentHashMap.newKeySet(1)).add(watcher);
    }

    void remove(StreamLookupKey stream, EventWatcher watcher) {
        streamWatchers.computeIfPresent(
                stream,
                (_, set) -> {
                    set.remove(watcher);
                    return set.isEmpty() ? null : set;
                });
    }

    /** Notifies watchers; returns true if events remain. Remote reads run on another thread. */
    boolean announce() {
        if (reader.isLocal(partitionId)) {
            return announceNow();
        }
        remoteTask.signal();
        return false;
    }

    /** Notifies watchers on this thread. Contended only while the partition moves between nodes. */
    private synchronized boolean announceNow() {
        long watermark = reader.watermark(partitionId);
        if (watermark > announced) {
            announced = watermark;
            watchers.forEach(EventWatcher::onEventsAvailable);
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
            long next =
                    reader.scanPartition(
                            partitionId,
                            ScanRange.ascending(first, watermark - 1),
                            SLICE_EVENTS,
                            watermark,
                            ScanSkipPolicy.NONE.withBudget(new ScanSkipBudget()),
                            this);
            position = Math.max(position, next);
            return next != ScanRange.NO_MORE;
        } catch (IOException | RuntimeException | Error e) {
            // Wake all watchers: each detects corruption in its own stream, and the rest continue.
            LOG.warn(
                    "a subscription cannot read partition {} from sequence {}",
                    partitionId,
                    first,
                    e);
            streamWatchers.values().forEach(set -> set.forEach(EventWatcher::onEventsAvailable));
            position = watermark;
            return false;
        }
    }

    @Override
    public boolean onEvent(EventView event) {
        Set<EventWatcher> waiting = streamWatchers.get(probe.set(event));
        if (waiting != null) {
            waiting.forEach(watcher -> watcher.onNewEvent(event));
        }
        position = event.partitionSequence() + 1;
        return ++examined < SLICE_EVENTS;
    }

    /** Notifies all watchers that the partition is offline. */
    void fail(Failure failure) {
        watchers.forEach(watcher -> watcher.onFailure(failure));
        streamWatchers.values().forEach(set -> set.forEach(w -> w.onFailure(failure)));
    }
}
