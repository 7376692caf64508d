package io.sierra.cluster.subscription;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.EventView;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The sources that are read together, and a queue of those that may have something to read. Any
 * thread puts a source into the queue, where it is at most once; one thread takes it out.
 */
final class WatchedSources {
    /** The one who reads the sources. Called by any thread; returns at once. */
    interface Listener {
        /** Called when a source has come into the queue. */
        void onQueued();

        /** Offers an event that another thread has read; false if it has to be read again. */
        default boolean take(Source source, EventView event) {
            return false;
        }

        /** Called when nothing of a source will become visible any more. */
        void onFailure(Entry entry, Failure reason);
    }

    private final List<Entry> entries = new ArrayList<>();
    private final Queue<Entry> queue = new ConcurrentLinkedQueue<>();
    private final int[] partitionIds;
    private final Tails tails;
    private final Listener listener;

    WatchedSources(List<? extends Source> sources, Tails tails, Listener listener) {
        this.tails = tails;
        this.listener = listener;
        this.partitionIds = sources.stream().mapToInt(Source::partitionId).distinct().toArray();
        sources.forEach(source -> entries.add(new Entry(entries.size(), source)));
    }

    /** All sources, in the order of the command. */
    List<Entry> all() {
        return entries;
    }

    int size() {
        return entries.size();
    }

    /** Their partitions, without repetition. */
    int[] partitionIds() {
        return partitionIds;
    }

    /** Approximate memory that they take. */
    long heldBytes() {
        return (long) Source.HELD_BYTES * size();
    }

    /** Lets arrivals queue the sources. Earlier events and failures are not told. */
    void watch() {
        entries.forEach(entry -> entry.source.watch(tails, entry));
    }

    void unwatch() {
        entries.forEach(entry -> entry.source.unwatch(tails, entry));
    }

    /** Queues a source, without telling the listener; false if it is in the queue. */
    boolean queue(Entry entry) {
        boolean isFirst = !entry.isQueued.get() && entry.isQueued.compareAndSet(false, true);
        if (isFirst) {
            queue.add(entry);
        }
        return isFirst;
    }

    /**
     * Takes the next source out of the queue. From now on an arrival queues it again, also one
     * during the read that follows.
     */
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

    /** A source, and its place in the command. */
    final class Entry implements Watcher {
        final int index;
        final Source source;
        private final AtomicBoolean isQueued = new AtomicBoolean();

        private Entry(int index, Source source) {
            this.index = index;
            this.source = source;
        }

        @Override
        public void onArrival() {
            if (queue(this)) {
                listener.onQueued();
            }
        }

        @Override
        public void onArrival(EventView event) {
            if (!listener.take(source, event)) {
                onArrival();
            }
        }

        @Override
        public void onFailure(Failure reason) {
            listener.onFailure(this, reason);
        }
    }
}
