package io.sierra.client;

import io.sierra.client.resp.StoredEvent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The events of a partition that are not handled yet, and the position before which all are. */
final class PartitionWork {
    final int partition;

    /** Position at the start. */
    final long start;

    /** The selections whose events are followed. */
    final Selections selections;

    /** Streams that may have parked events. */
    final Set<String> parked = ConcurrentHashMap.newKeySet();

    /** Parked streams that are being tried again. */
    final Set<String> retrying = ConcurrentHashMap.newKeySet();

    private final MemoryBudget memory;

    // Guarded by this.
    private final TreeMap<Long, StoredEvent> waiting = new TreeMap<>();

    /** Position in the store of the processor, as far as is known here. */
    private long stored;

    /** Position after the last event that came. */
    private long received;

    private int running;
    private boolean isScheduled;
    private boolean isClosed;

    /** Whether events have to be sent again. */
    private boolean isSetBack;

    /** Event that only another release can handle; nothing is received from there on. */
    private @Nullable StoredEvent foreign;

    PartitionWork(int partition, long stored, Selections selections, MemoryBudget memory) {
        this.partition = partition;
        this.selections = selections;
        this.start = stored;
        this.stored = stored;
        this.received = stored;
        this.memory = memory;
    }

    /** Adds an event; returns false if it came before or does not matter any more. */
    synchronized boolean add(StoredEvent event) {
        if (!isAwaited(event)) {
            return false;
        }
        received = event.sequence() + 1;
        waiting.put(event.sequence(), event);
        memory.add(event);
        return true;
    }

    private boolean isAwaited(StoredEvent event) {
        return event.sequence() >= received && !isClosed && !isSetBack && foreign == null;
    }

    /**
     * Leaves this event and all after it to another release; returns false if that was done before.
     */
    synchronized boolean stopBefore(StoredEvent event) {
        if (!isAwaited(event)) {
            return false;
        }
        received = event.sequence();
        foreign = event;
        return true;
    }

    /** The event that is left to another release; null if there is none. */
    synchronized @Nullable StoredEvent foreign() {
        return foreign;
    }

    /** Moves past events that were not selected. */
    synchronized void skipTo(long sequence) {
        if (!isSetBack && foreign == null) {
            received = Math.max(received, sequence);
        }
    }

    /** Position from which events have to be sent. */
    synchronized long startAgain() {
        isSetBack = false;
        foreign = null;
        return received;
    }

    synchronized boolean isSetBack() {
        return isSetBack;
    }

    /** Position before which all events are handled or were not selected. */
    synchronized long done() {
        return waiting.isEmpty() ? received : waiting.firstKey();
    }

    /** Time of the first event that waits; null if none does. */
    synchronized @Nullable Long waitingSince() {
        StoredEvent first = waiting.isEmpty() ? foreign : waiting.firstEntry().getValue();
        return first == null ? null : first.timestampMillis();
    }

    synchronized long stored() {
        return stored;
    }

    /**
     * Returns whether the caller has to schedule a task, which takes events until there are none.
     */
    synchronized boolean schedule() {
        boolean wasScheduled = isScheduled;
        isScheduled = true;
        return !wasScheduled;
    }

    /** Begins to handle the first events, until {@link #end}. None: the task is over. */
    synchronized List<StoredEvent> begin(int limit) {
        if (isClosed || waiting.isEmpty()) {
            isScheduled = false;
            return List.of();
        }
        running++;
        return waiting.values().stream().limit(limit).toList();
    }

    /**
     * Begins to handle an event, until {@link #end}; returns false if it does not matter any more.
     */
    synchronized boolean begin(StoredEvent event) {
        return waiting.containsKey(event.sequence()) && begin();
    }

    /** Begins to work, until {@link #end}; returns false if the partition is closed. */
    synchronized boolean begin() {
        if (!isClosed) {
            running++;
        }
        return !isClosed;
    }

    synchronized void end() {
        running--;
    }

    synchronized boolean isIdle() {
        return running == 0;
    }

    /** Removes an event that was handled. */
    synchronized void finish(StoredEvent event) {
        if (waiting.remove(event.sequence(), event)) {
            memory.remove(event);
        }
    }

    /** Follows the stored position, which others or an operator may have changed. */
    synchronized void moveTo(long position) {
        if (position < stored) {
            remove(waiting.values());
            received = position;
            isSetBack = true;
        } else {
            remove(waiting.headMap(position).values());
            received = Math.max(received, position);
            isSetBack |= foreign != null && position > foreign.sequence();
        }
        stored = position;
    }

    private void remove(Collection<StoredEvent> events) {
        new ArrayList<>(events).forEach(memory::remove);
        events.clear();
    }

    /** Begins no more events. */
    synchronized void close() {
        isClosed = true;
    }

    /** Frees the memory of the events that were not handled; the position stays. */
    synchronized void clear() {
        received = done();
        remove(waiting.values());
    }

    @Override
    public String toString() {
        return "event " + done() + " of partition " + partition;
    }
}
