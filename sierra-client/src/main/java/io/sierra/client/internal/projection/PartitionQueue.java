package io.sierra.client.internal.projection;

import io.sierra.client.ParkedEvents;
import io.sierra.client.internal.Published;
import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.subscription.PositionWaiters;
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
 * A processor's queue of received but unhandled events for one partition, and the position before
 * which all events are handled.
 *
 * <p>Two owners each publish an immutable snapshot. The <em>receiver</em> owns {@link
 * ReceivedEvents}: it is the subscription's thread, or the processor's thread while there is no
 * subscription. The <em>partition's task</em> in the executor owns {@link StoredCheckpoint}, until
 * the queue is closed and idle and the processor's thread takes over. Events stay in a sorted map
 * until they are handled.
 */
final class PartitionQueue {
    /** The sign bit of {@link #running}, set when no new work may start. */
    private static final int CLOSED = Integer.MIN_VALUE;

    /**
     * The number of filtered events that justifies a checkpoint, because a restart rereads them.
     */
    private static final long MAX_UNSTORED_SKIPS = 10_000;

    final int partition;

    /** The event selections that the subscription covers. */
    final SelectionRegistry selections;

    /** Streams that may have parked events. */
    final Set<String> parked = ConcurrentHashMap.newKeySet();

    /** Parked streams that are being retried. */
    final Set<String> retrying = ConcurrentHashMap.newKeySet();

    private final QueueMemoryLimiter memory;

    private final PositionWaiters waits = new PositionWaiters();

    /** The events received so far. Written by the thread that receives them. */
    @Published private volatile ReceivedEvents received;

    /** The last known stored checkpoint. Written by the partition's task. */
    @Published private volatile StoredCheckpoint stored;

    /** The number of tasks working on the partition, combined with {@link #CLOSED}. */
    private final AtomicInteger running = new AtomicInteger();

    /** True if a task will poll for events. The receiver sets it, and the task clears it. */
    private final AtomicBoolean isScheduled = new AtomicBoolean();

    /**
     * The events received so far.
     *
     * @param epoch the checkpoint epoch in which the events were subscribed to
     * @param waiting the unhandled events by sequence; each epoch has its own map
     * @param checkpoint the checkpoint after the last received event
     * @param unsupported an event that only another release can handle, at which receiving stops
     * @param due the last sequence that is worth a stored checkpoint after it; -1 if there is none
     */
    private record ReceivedEvents(
            int epoch,
            ConcurrentNavigableMap<Long, StoredEvent> waiting,
            AnchoredCheckpoint checkpoint,
            @Nullable StoredEvent unsupported,
            long due) {
        static ReceivedEvents nothing(int epoch, AnchoredCheckpoint position) {
            return new ReceivedEvents(
                    epoch,
                    new ConcurrentSkipListMap<>(),
                    position,
                    /* unsupported= */ null,
                    /* due= */ -1);
        }

        long end() {
            return checkpoint.position();
        }

        ReceivedEvents upTo(AnchoredCheckpoint newEnd, @Nullable StoredEvent newUnsupported) {
            return new ReceivedEvents(epoch, waiting, newEnd, newUnsupported, due);
        }

        ReceivedEvents after(StoredEvent event) {
            return new ReceivedEvents(
                    epoch,
                    waiting,
                    AnchoredCheckpoint.after(event),
                    /* unsupported= */ null,
                    event.sequence());
        }
    }

    /** The last known stored checkpoint. {@code epoch} counts how often it was rewound. */
    private record StoredCheckpoint(int epoch, AnchoredCheckpoint checkpoint) {
        long position() {
            return checkpoint.position();
        }
    }

    PartitionQueue(
            int partition,
            AnchoredCheckpoint stored,
            SelectionRegistry selections,
            QueueMemoryLimiter memory) {
        this.partition = partition;
        this.selections = selections;

        this.stored = new StoredCheckpoint(/* epoch= */ 0, stored);
        this.received = ReceivedEvents.nothing(/* epoch= */ 0, stored);
        this.memory = memory;
    }

    // Called by the receiver.

    /** Queues an event. Returns false if it is a duplicate or no longer needed. */
    public boolean add(StoredEvent event) {
        if (!isAwaited(event)) {
            return false;
        }
        memory.add(event);
        received.waiting().put(event.sequence(), event);
        received = received.after(event);
        if (isOutdated(
                event)) { // the checkpoint moved concurrently, perhaps without dropping the event
            finish(event);
            return false;
        }
        return true;
    }

    private boolean isAwaited(StoredEvent event) {
        return event.sequence() >= received.end() && isReceiving() && !isOutdated(event);
    }

    private boolean isReceiving() {
        return received.unsupported() == null && !isClosed();
    }

    private boolean isOutdated(StoredEvent event) {
        StoredCheckpoint now = stored;
        return now.epoch() != received.epoch() || event.sequence() < now.position();
    }

    /** Pauses at an event that needs another application version; returns true if newly paused. */
    boolean stopBefore(StoredEvent event) {
        if (!isAwaited(event)) {
            return false;
        }
        received = received.upTo(before(event), event);
        return true;
    }

    private static AnchoredCheckpoint before(StoredEvent event) {
        return AnchoredCheckpoint.after(event).withPosition(event.sequence());
    }

    /** Advances past events that the subscription filtered out, or adopts a later anchor. */
    void skipTo(AnchoredCheckpoint checkpoint) {
        AnchoredCheckpoint known = received.checkpoint();
        if ((checkpoint.position() > known.position() || checkpoint.anchor() > known.anchor())
                && isReceiving()) {
            received = received.upTo(known.max(checkpoint), /* newUnsupported= */ null);
            waits.onMoved();
        }
    }

    /** Prepares for a new subscription, and returns the sequence at which it must start. */
    long prepareResubscribe() {
        StoredCheckpoint now = stored;
        ReceivedEvents before = received;
        if (before.epoch() == now.epoch()) {
            received =
                    before.upTo(
                            before.checkpoint().max(now.checkpoint()), /* newUnsupported= */ null);
        } else {
            received = ReceivedEvents.nothing(now.epoch(), now.checkpoint());
            drop(before.waiting());
        }
        return received.end();
    }

    AnchoredCheckpoint receivedCheckpoint() {
        return received.checkpoint();
    }

    /** Returns true if the caller must submit a task that drains the queue. */
    boolean schedule() {
        return !isScheduled.get() && !isScheduled.getAndSet(true);
    }

    /** Drops the unhandled events to free their memory, without advancing the position. */
    void clear() {
        assert isClosed() : this;
        ReceivedEvents before = received;
        received = ReceivedEvents.nothing(before.epoch(), handledCheckpoint());
        drop(before.waiting());
    }

    // Called by the partition's task.

    /** Starts the next batch, which must finish with {@link #end}. Empty if there is no work. */
    List<StoredEvent> begin(int limit) {
        List<StoredEvent> events = first(limit);
        if (events.isEmpty()) {
            isScheduled.set(false);
            events = first(limit); // the receiver may have added an event without scheduling a task
        }
        return !events.isEmpty() && begin() ? events : List.of();
    }

    /** Returns the oldest queued events, which have no gaps unless the queue was closed. */
    private List<StoredEvent> first(int limit) {
        ReceivedEvents seen = received;
        List<StoredEvent> events = new ArrayList<>();
        if (seen.epoch() == stored.epoch()) {
            Iterator<StoredEvent> all = seen.waiting().tailMap(stored()).values().iterator();
            while (events.size() < limit && all.hasNext()) {
                events.add(all.next());
            }
        }
        return events;
    }

    /** Adopts a stored checkpoint, which another instance or an operator may have changed. */
    void moveTo(AnchoredCheckpoint checkpoint) {
        long position = checkpoint.position();
        StoredCheckpoint before = stored;
        if (position < before.position()) {
            ReceivedEvents outdated =
                    received; // read first: the receiver may start the new epoch at once
            stored = new StoredCheckpoint(before.epoch() + 1, checkpoint);
            drop(outdated.waiting());
        } else {
            stored = new StoredCheckpoint(before.epoch(), checkpoint);
            drop(received.waiting().headMap(position));
        }
        waits.onMoved();
    }

    // Called by any thread.

    /**
     * Like {@link #begin()}, but returns false if this copy of the event is no longer queued. A
     * redelivered copy has its own task.
     */
    boolean begin(StoredEvent event) {
        return event.equals(received.waiting().get(event.sequence())) && begin();
    }

    /** Returns true if this copy of the event is queued and the checkpoint still requires it. */
    boolean isWaiting(StoredEvent event) {
        return event.equals(received.waiting().get(event.sequence())) && !isOutdated(event);
    }

    /** Starts work, which must finish with {@link #end}. Returns false if the queue is closed. */
    boolean begin() {
        return running.getAndUpdate(count -> count < 0 ? count : count + 1) >= 0;
    }

    void end() {
        assert !isIdle() : this;
        running.decrementAndGet();
    }

    boolean isIdle() {
        return (running.get() & ~CLOSED) == 0;
    }

    void close() {
        running.updateAndGet(count -> count | CLOSED);
    }

    boolean isClosed() {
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

    /** Returns the event that only another version of the application can handle, or null. */
    @Nullable StoredEvent unsupported() {
        return received.unsupported();
    }

    /** Returns true if the checkpoint changed in a way that requires resubscribing. */
    boolean needsResubscribe() {
        ReceivedEvents seen = received;
        StoredEvent unsupported = seen.unsupported();
        StoredCheckpoint now = stored;
        return seen.epoch() != now.epoch()
                || (unsupported != null && now.position() > unsupported.sequence());
    }

    /**
     * Returns the checkpoint before which all events are handled or filtered out.
     *
     * <p>The order of the reads keeps the result from being too high. Writers queue an event before
     * they publish the end after it, and publish a new snapshot before they drop unhandled events.
     * So the end is read before the queue, and both snapshots are read after it.
     */
    AnchoredCheckpoint handledCheckpoint() {
        ReceivedEvents seen = received;
        Map.Entry<Long, StoredEvent> first = seen.waiting().firstEntry();
        ReceivedEvents after = received;
        AnchoredCheckpoint end = (after.end() < seen.end() ? after : seen).checkpoint();
        StoredCheckpoint now = stored;
        if (first != null && first.getKey() < end.position()) {
            end = before(first.getValue());
        }
        boolean isAhead =
                end.position() > now.position()
                        || (end.position() == now.position() && !now.checkpoint().isAnchored());
        return seen.epoch() == now.epoch() && isAhead
                ? now.checkpoint().max(end)
                : now.checkpoint();
    }

    /** Returns true if only a few filtered events have arrived since the stored checkpoint. */
    boolean hasOnlySkipped() {
        ReceivedEvents seen = received;
        AnchoredCheckpoint checkpoint = storedCheckpoint();
        return seen.due() < checkpoint.position()
                && seen.end() - checkpoint.position() < MAX_UNSTORED_SKIPS
                && checkpoint.isAnchored();
    }

    /** Returns a queue whose progress ends before the first event that {@code latest} adds. */
    PartitionQueue progressUnder(SelectionRegistry latest, EventLookup lookup) {
        if (latest.equals(selections)) {
            return this;
        }
        PartitionQueue valid = new PartitionQueue(partition, storedCheckpoint(), latest, memory);
        AnchoredCheckpoint done = handledCheckpoint();
        if (received.due() >= stored()) { // otherwise no event would be repeated
            long end = latest.firstAdded(selections, lookup, partition, stored(), done.position());
            valid.skipTo(end == done.position() ? done : AnchoredCheckpoint.at(end));
        }
        return valid;
    }

    /** Returns true if an event's stream has no unhandled events up to that event. */
    boolean hasPassed(ParkedEvents.Entry entry) {
        ReceivedEvents seen = received;
        return entry.sequence() < seen.end()
                && seen.waiting().headMap(entry.sequence() + 1).values().stream()
                        .noneMatch(event -> event.stream().equals(entry.stream()));
    }

    long handledPosition() {
        return handledCheckpoint().position();
    }

    /** Waits until the event at {@code sequence} is handled, or until the timeout. */
    void awaitPast(long sequence, long nanos) throws InterruptedException {
        waits.await(() -> handledPosition() > sequence, nanos);
    }

    /** Returns the timestamp of the oldest unhandled event, or null if there is none. */
    @Nullable Long waitingSince() {
        ReceivedEvents seen = received;
        Map.Entry<Long, StoredEvent> entry = seen.waiting().firstEntry();
        StoredEvent first = entry == null ? seen.unsupported() : entry.getValue();
        return first == null ? null : first.timestampMillis();
    }

    AnchoredCheckpoint storedCheckpoint() {
        return stored.checkpoint();
    }

    long stored() {
        return stored.position();
    }

    @Override
    public String toString() {
        return "event " + handledPosition() + " of partition " + partition;
    }
}
