package io.sierra.cluster.replica;

import io.sierra.cluster.partition.Member;
import io.sierra.protocol.id.EventId;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoredEvent;
import io.sierra.storage.erase.Erasure;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Events of each partition that readers of any node have seen. All nodes must show the same, each
 * event once, with no gaps in sequences and versions but those of orders to trim. A violation ends
 * the run.
 */
final class ConfirmedEvents {
    private final List<List<StoredEvent>> partitions = new ArrayList<>();
    private final Map<EventId, StoredEvent> byId = new HashMap<>();

    /** Last version by stream: streams have names of their own in each partition. */
    private final Map<String, Long> versions = new HashMap<>();

    /** Orders to erase events, by their ids, whether they are stored or not. */
    private final Map<EventId, Erasure> orders = new HashMap<>();

    /** Ids of the events that are named by confirmed orders to trim. */
    private final Set<EventId> expired = new HashSet<>();

    /** Whether disks have forgotten what was confirmed: nothing is compared from then on. */
    private boolean hasForgotten;

    ConfirmedEvents(int partitionCount) {
        for (int id = 0; id < partitionCount; id++) {
            partitions.add(new ArrayList<>());
        }
    }

    /** Fails the run. */
    @SuppressWarnings("AnnotateFormatMethod") // the annotation is not among the libraries
    static AssertionError violation(String what, Object... arguments) {
        return new AssertionError(what.formatted(arguments));
    }

    /**
     * Compares what a node shows with what others have shown.
     *
     * @param from sequence up to which that was done before, exclusive
     * @return exclusive end of what it shows now
     */
    long show(Member node, EventStore store, int partitionId, long from) throws IOException {
        long end = store.reader().watermark(partitionId);
        if (end < from) {
            throw violation(
                    "%s shows partition %d up to %d, and %d before", node, partitionId, end, from);
        }
        if (hasForgotten) {
            return end;
        }
        long[] next = {from};
        List<StoredEvent> shown = new ArrayList<>();
        List<Long> passed = new ArrayList<>();
        if (end > from) {
            var _ =
                    store.reader()
                            .scanPartition(
                                    partitionId,
                                    from,
                                    Long.MAX_VALUE,
                                    Long.MAX_VALUE,
                                    end,
                                    event -> {
                                        StoredEvent found = StoredEvent.of(event);
                                        passUpTo(
                                                found.partitionSequence(),
                                                partitionId,
                                                next,
                                                passed);
                                        take(node, partitionId, next[0], found);
                                        shown.add(found);
                                        next[0]++;
                                        return true;
                                    });
        }
        passUpTo(end, partitionId, next, passed);
        for (long sequence : passed) {
            StoredEvent event = partitions.get(partitionId).get((int) sequence);
            if (!hasExpired(event)) {
                throw violation("%s lacks %s", node, event);
            }
        }
        if (next[0] != end) {
            throw violation(
                    "%s has %d events of partition %d, and not %d",
                    node, next[0], partitionId, end);
        }
        for (StoredEvent event : shown) {
            if (isNamed(event, end, order -> order.expiry() != null)) {
                throw violation("%s shows %s, which it knows to have expired", node, event);
            }
            if (!event.isErased() && isErased(event, end)) {
                throw violation("%s shows %s, which it knows to be erased", node, event);
            }
        }
        return end;
    }

    /** Passes over the known events before a sequence, and notes them. */
    private void passUpTo(long sequence, int partitionId, long[] next, List<Long> passed) {
        for (; next[0] < Math.min(sequence, end(partitionId)); next[0]++) {
            passed.add(next[0]);
        }
    }

    /** Whether a confirmed order trims an event. */
    boolean hasExpired(StoredEvent event) {
        return expired.contains(event.id());
    }

    /** Notes an order that a client is going to give. */
    void onOrder(EventId id, Erasure order) {
        orders.put(id, order);
    }

    /** Whether an order before this sequence erases the event. */
    private boolean isErased(StoredEvent event, long end) {
        return isNamed(event, end, _ -> true);
    }

    private boolean isNamed(StoredEvent event, long end, Predicate<Erasure> kind) {
        return !orders.isEmpty()
                && partitions.get(event.partitionId()).stream()
                        .limit(end)
                        .map(other -> orders.get(other.id()))
                        .anyMatch(order ->
                                order != null
                                        && kind.test(order)
                                        && order.streamId().toString().equals(event.streamId())
                                        && order.firstVersion() <= event.streamVersion()
                                        && event.streamVersion() <= order.lastVersion());
    }

    /** Whether an event that is confirmed has to be erased. */
    boolean isErased(StoredEvent event) {
        return isErased(event, Long.MAX_VALUE);
    }

    /** Whether two nodes show the same event, of which one may not know that it is erased. */
    static boolean isSame(StoredEvent one, StoredEvent other) {
        return one.isErased() != other.isErased()
                ? one.withoutContent().equals(other.withoutContent())
                : one.equals(other);
    }

    /** Events of a partition, in their order. */
    List<StoredEvent> eventsOf(int partitionId) {
        return partitions.get(partitionId);
    }

    /** Name of a stream, which all partitions may have if it is the server's own. */
    static String nameOf(int partitionId, String streamId) {
        return streamId.startsWith("$") ? partitionId + streamId : streamId;
    }

    private void take(Member node, int partitionId, long sequence, StoredEvent event) {
        List<StoredEvent> events = partitions.get(partitionId);
        if (event.partitionSequence() != sequence || event.partitionId() != partitionId) {
            throw violation("%s shows %s at %d of %d", node, event, sequence, partitionId);
        }
        if (sequence < events.size()) {
            StoredEvent other = events.get((int) sequence);
            if (!isSame(other, event)) {
                throw violation("%s shows %s, and another one %s", node, event, other);
            }
            return;
        }
        Erasure order = orders.get(event.id());
        if (order != null && order.expiry() != null) {
            events.stream()
                    .filter(older ->
                            older.streamId().equals(order.streamId().toString())
                                    && older.streamVersion() <= order.lastVersion())
                    .forEach(older -> expired.add(older.id()));
        }
        events.add(event);
        StoredEvent twin = byId.putIfAbsent(event.id(), event);
        if (twin != null) {
            throw violation("an event is stored twice: %s and %s", twin, event);
        }
        long version = versions.merge(nameOf(partitionId, event.streamId()), 1L, Long::sum) - 1;
        if (event.streamVersion() != version) {
            throw violation("%s should have version %d", event, version);
        }
    }

    /** Accepts that disks are set back. */
    void forget() {
        hasForgotten = true;
    }

    long end(int partitionId) {
        return partitions.get(partitionId).size();
    }

    int count() {
        return byId.size();
    }

    /** An event; null if there is none with this id. */
    @Nullable StoredEvent find(EventId id) {
        return byId.get(id);
    }

    /** Last version of a stream, -1 if it has none. */
    long versionOf(String streamId) {
        return versions.getOrDefault(streamId, 0L) - 1;
    }
}
