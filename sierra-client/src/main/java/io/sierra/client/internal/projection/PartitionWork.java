package io.sierra.client.internal.projection;

import io.sierra.client.internal.Published;
import io.sierra.client.internal.subscription.Waits;
import io.sierra.client.resp.StoredEvent;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The events of a partition that are not handled yet, and the position before which all are.
 *
 * <p>Two owners each publish a snapshot. The <em>receiver</em> owns what has come: it is the thread
 * of the subscription, or that of the processor while there is no subscription. The <em>lane of the
 * partition</em> owns the stored position, until the partition is closed and idle; then the
 * processor's thread does. Events go from the receiver to the lanes through a sorted queue, which
 * they leave when they are handled.
 */
public final class PartitionWork {
    /** Sign bit of {@link #running}: no more work begins. */
    private static final int CLOSED = Integer.MIN_VALUE;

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

    private final Waits waits = new Waits();

    /** Written by the receiver. */
    @Published private volatile Received received;

    /** Written by the lane of the partition. */
    @Published private volatile Stored stored;

    /** Number of lanes that work on the partition, and {@link #CLOSED}. */
    private final AtomicInteger running = new AtomicInteger();

    /** Whether a task will look for events. The receiver sets it, and the task clears it. */
    private final AtomicBoolean isScheduled = new AtomicBoolean();

    /**
     * What has come.
     *
     * @param epoch of the stored position from which the events were sent
     * @param waiting events by sequence; each epoch has a queue of its own
     * @param end position after the last event that came
     * @param foreign event that only another release can handle; nothing is received from there on
     */
    private record Received(
            int epoch,
            ConcurrentNavigableMap<Long, StoredEvent> waiting,
            long end,
            @Nullable StoredEvent foreign) {
        static Received nothing(int epoch, long position) {
            return new Received(
                    epoch, new ConcurrentSkipListMap<>(), position, /* foreign= */ null);
        }

        Received upTo(long newEnd, @Nullable StoredEvent newForeign) {
            return new Received(epoch, waiting, newEnd, newForeign);
        }
    }

    /**
     * Position in the store of the processor, as far as is known here.
     *
     * @param epoch number of times that it was set back
     */
    private record Stored(int epoch, long position) {}

    public PartitionWork(int partition, long stored, Selections selections, MemoryBudget memory) {
        this.partition = partition;
        this.selections = selections;
        this.start = stored;
        this.stored = new Stored(/* epoch= */ 0, stored);
        this.received = Received.nothing(/* epoch= */ 0, stored);
        this.memory = memory;
    }

    // For the receiver.

    /** Adds an event; returns false if it came before or does not matter any more. */
    public boolean add(StoredEvent event) {
        if (!isAwaited(event)) {
            return false;
        }
        memory.add(event);
        received.waiting().put(event.sequence(), event);
        received = received.upTo(event.sequence() + 1, /* newForeign= */ null);
        if (isOutdated(event)) { // the lane has moved the position, and may have missed the event
            finish(event);
            return false;
        }
        return true;
    }

    private boolean isAwaited(StoredEvent event) {
        return event.sequence() >= received.end() && isReceiving() && !isOutdated(event);
    }

    private boolean isReceiving() {
        return received.foreign() == null && !isClosed();
    }

    private boolean isOutdated(StoredEvent event) {
        Stored now = stored;
        return now.epoch() != received.epoch() || event.sequence() < now.position();
    }

    /**
     * Leaves this event and all after it to another release; returns false if that was done before.
     */
    boolean stopBefore(StoredEvent event) {
        if (!isAwaited(event)) {
            return false;
        }
        received = received.upTo(event.sequence(), event);
        return true;
    }

    /** Moves past events that were not selected. */
    public void skipTo(long sequence) {
        if (sequence > received.end() && isReceiving()) {
            received = received.upTo(sequence, /* newForeign= */ null);
            waits.onMoved();
        }
    }

    /** Position from which events have to be sent. */
    public long startAgain() {
        Stored now = stored;
        Received before = received;
        if (before.epoch() == now.epoch()) {
            received = before.upTo(Math.max(before.end(), now.position()), /* newForeign= */ null);
        } else {
            received = Received.nothing(now.epoch(), now.position());
            drop(before.waiting());
        }
        return received.end();
    }

    /**
     * Returns whether the caller has to schedule a task, which takes events until there are none.
     */
    boolean schedule() {
        return !isScheduled.get() && !isScheduled.getAndSet(true);
    }

    /** Frees the memory of the events that were not handled; the position stays. */
    public void clear() {
        assert isClosed() : this;
        Received before = received;
        received = Received.nothing(before.epoch(), done());
        drop(before.waiting());
    }

    // For the lane of the partition.

    /** Begins to handle the first events, until {@link #end}. None: the task is over. */
    public List<StoredEvent> begin(int limit) {
        List<StoredEvent> events = first(limit);
        if (events.isEmpty()) {
            isScheduled.set(false);
            events = first(limit); // the receiver may have counted on this task meanwhile
        }
        return !events.isEmpty() && begin() ? events : List.of();
    }

    /** The first events that wait. They have no gaps, unless the partition is closed by now. */
    private List<StoredEvent> first(int limit) {
        Received seen = received;
        List<StoredEvent> events = new ArrayList<>();
        if (seen.epoch() == stored.epoch()) {
            Iterator<StoredEvent> all = seen.waiting().tailMap(stored()).values().iterator();
            while (events.size() < limit && all.hasNext()) {
                events.add(all.next());
            }
        }
        return events;
    }

    /** Follows the stored position, which others or an operator may have changed. */
    public void moveTo(long position) {
        Stored before = stored;
        if (position < before.position()) {
            Received outdated = received; // first: the receiver may begin the new epoch at once
            stored = new Stored(before.epoch() + 1, position);
            drop(outdated.waiting());
        } else {
            stored = new Stored(before.epoch(), position);
            drop(received.waiting().headMap(position));
        }
        waits.onMoved();
    }

    // For any thread.

    /**
     * Begins to handle an event, until {@link #end}. Returns false if it waits no more, even if it
     * has been sent again: the new copy has its own turn.
     */
    public boolean begin(StoredEvent event) {
        return event.equals(received.waiting().get(event.sequence())) && begin();
    }

    /** Begins to work, until {@link #end}; returns false if the partition is closed. */
    public boolean begin() {
        return running.getAndUpdate(count -> count < 0 ? count : count + 1) >= 0;
    }

    public void end() {
        assert !isIdle() : this;
        running.decrementAndGet();
    }

    public boolean isIdle() {
        return (running.get() & ~CLOSED) == 0;
    }

    /** Begins no more events. */
    public void close() {
        running.updateAndGet(count -> count | CLOSED);
    }

    public boolean isClosed() {
        return running.get() < 0;
    }

    /** Removes an event that was handled. */
    public void finish(StoredEvent event) {
        if (received.waiting().remove(event.sequence(), event)) {
            memory.remove(event);
            waits.onMoved();
        }
    }

    private void drop(ConcurrentNavigableMap<Long, StoredEvent> events) {
        for (var first = events.pollFirstEntry(); first != null; first = events.pollFirstEntry()) {
            memory.remove(first.getValue());
        }
    }

    /** The event that is left to another release; null if there is none. */
    @Nullable StoredEvent foreign() {
        return received.foreign();
    }

    /** Whether events have to be sent again. */
    public boolean isSetBack() {
        Received seen = received;
        StoredEvent foreign = seen.foreign();
        Stored now = stored;
        return seen.epoch() != now.epoch()
                || (foreign != null && now.position() > foreign.sequence());
    }

    /**
     * Position before which all events are handled or were not selected.
     *
     * <p>The order of the reads keeps it from being too high. Writers queue an event before they
     * publish the end after it, and publish a new snapshot before they drop unhandled events. So
     * the end is read before the queue, and both snapshots are read after it.
     */
    public long done() {
        Received before = received;
        Map.Entry<Long, StoredEvent> first = before.waiting().firstEntry();
        long end = Math.min(before.end(), received.end());
        Stored now = stored;
        return before.epoch() == now.epoch()
                ? Math.max(now.position(), first == null ? end : Math.min(end, first.getKey()))
                : now.position();
    }

    /** Waits until an event is done, or until the time is up. */
    void awaitPast(long sequence, long nanos) throws InterruptedException {
        waits.await(() -> done() > sequence, nanos);
    }

    /** Time of the first event that waits; null if none does. */
    @Nullable Long waitingSince() {
        Received seen = received;
        Map.Entry<Long, StoredEvent> entry = seen.waiting().firstEntry();
        StoredEvent first = entry == null ? seen.foreign() : entry.getValue();
        return first == null ? null : first.timestampMillis();
    }

    public long stored() {
        return stored.position();
    }

    @Override
    public String toString() {
        return "event " + done() + " of partition " + partition;
    }
}
