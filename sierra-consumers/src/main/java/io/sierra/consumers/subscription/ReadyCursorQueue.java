package io.sierra.consumers.subscription;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which of the streams or partitions (sources) of one subscription or long poll may have new
 * events, like the ready set of a selector. Any thread may queue a source, which is queued at most
 * once; a single thread dequeues.
 */
final class ReadyCursorQueue {
    /** The consumer of the sources. Called on any thread; must not block. */
    interface Listener {
        void onCursorQueued();

        /** Offers an event that another thread has read; returns false if it was not consumed. */
        default boolean offer(EventReadCursor source, EventView event) {
            return false;
        }

        /** Called when a source can receive no more events. */
        void onFailure(Entry entry, Failure reason);
    }

    private final List<Entry> entries = new ArrayList<>();
    private final Queue<Entry> queue = new ConcurrentLinkedQueue<>();
    private final int[] partitionIds;
    private final WatcherRegistry tails;
    private final Listener listener;

    ReadyCursorQueue(
            List<? extends EventReadCursor> sources, WatcherRegistry tails, Listener listener) {
        this.tails = tails;
        this.listener = listener;
        this.partitionIds =
                sources.stream().mapToInt(EventReadCursor::partitionId).distinct().toArray();
        sources.forEach(source -> entries.add(new Entry(entries.size(), source)));
    }

    /** Returns all sources, in command order. */
    List<Entry> all() {
        return entries;
    }

    int size() {
        return entries.size();
    }

    /** Returns the distinct partition ids of the sources. */
    int[] partitionIds() {
        return partitionIds;
    }

    /** Returns the approximate memory use of the sources. */
    long heldBytes() {
        return (long) EventReadCursor.HELD_BYTES * size();
    }

    /** Starts queuing sources on new events. Earlier events and failures are not reported. */
    void watch() {
        entries.forEach(entry -> entry.source.watch(tails, entry));
    }

    void unwatch() {
        entries.forEach(entry -> entry.source.unwatch(tails, entry));
    }

    /** Queues a source without notifying the listener; returns false if it was already queued. */
    boolean queue(Entry entry) {
        boolean isFirst = !entry.isQueued.get() && entry.isQueued.compareAndSet(false, true);
        if (isFirst) {
            queue.add(entry);
        }
        return isFirst;
    }

    /**
     * Queues the sources whose notifications may lag behind the watermarks, even those that another
     * thread is about to queue. Returns true if any source is queued.
     */
    boolean queueUnannounced(EventReader reader) {
        for (Entry entry : entries) {
            EventReadCursor source = entry.source;
            if (source.mayHaveUnannounced(tails, reader.watermark(source.partitionId()))) {
                queue.add(entry);
            }
        }
        return hasQueued();
    }

    /** Dequeues the next source, or returns null. Any later event queues the source again. */
    @Nullable Entry poll() {
        Entry entry = queue.poll();
        if (entry != null) {
            entry.isQueued.set(false);
        }
        return entry;
    }

    boolean hasQueued() {
        return !queue.isEmpty();
    }

    /** A source with its position in the command. */
    final class Entry implements EventWatcher {
        final int index;
        final EventReadCursor source;
        private final AtomicBoolean isQueued = new AtomicBoolean();

        private Entry(int index, EventReadCursor source) {
            this.index = index;
            this.source = source;
        }

        @Override
        public void onEventsAvailable() {
            if (queue(this)) {
                listener.onCursorQueued();
            }
        }

        @Override
        public void onNewEvent(EventView event) {
            if (!listener.offer(source, event)) {
                onEventsAvailable();
            }
        }

        @Override
        public void onFailure(Failure reason) {
            listener.onFailure(this, reason);
        }
    }
}
