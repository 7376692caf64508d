package io.sierra.cluster.replica;

import io.sierra.cluster.partition.Member;
import io.sierra.protocol.id.EventId;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.testing.StoredEvent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The reference model of the events that readers have seen. Fails the simulation unless all nodes
 * show the same events, each once, with no gaps in sequences or versions except trims.
 */
final class CommittedEventsModel {
    private final List<List<StoredEvent>> partitions = new ArrayList<>();
    private final Map<EventId, StoredEvent> byId = new HashMap<>();

    /** Number of events by stream name; see {@link #nameOf}. */
    private final Map<String, Long> versions = new HashMap<>();

    /** All tombstones that clients have sent, stored or not, by event id. */
    private final Map<EventId, Tombstone> tombstones = new HashMap<>();

    /** Ids of the events that committed tombstones have trimmed. */
    private final Set<EventId> expired = new HashSet<>();

    /** Whether disks were rolled back and lost committed events, which disables the checks. */
    private boolean isRolledBack;

    private int ignoredNode = -1;

    private BiPredicate<Integer, StoredEvent> mayLack = (_, _) -> false;

    CommittedEventsModel(int partitionCount) {
        for (int id = 0; id < partitionCount; id++) {
            partitions.add(new ArrayList<>());
        }
    }

    @SuppressWarnings("AnnotateFormatMethod") // that annotation is not on the class path
    static AssertionError violation(String what, Object... arguments) {
        return new AssertionError(what.formatted(arguments));
    }

    /**
     * Checks the events that a node shows against the model, and adds new events to the model.
     *
     * @param from exclusive end of the sequences already checked for this node
     * @return the node's current watermark
     */
    long show(Member node, StoreEngine store, int partitionId, long from) throws IOException {
        long end = store.reader().watermark(partitionId);
        if (end < from) {
            throw violation(
                    "%s shows partition %d up to %d, and %d before", node, partitionId, end, from);
        }
        if (isRolledBack || node.node() == ignoredNode) {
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
            if (!hasExpired(event) && !mayLack.test(node.node(), event)) {
                throw violation("%s lacks %s", node, event);
            }
        }
        if (next[0] != end) {
            throw violation(
                    "%s has %d events of partition %d, and not %d",
                    node, next[0], partitionId, end);
        }
        for (StoredEvent event : shown) {
            if (isNamed(event, end, tombstone -> tombstone.expiry() != null)) {
                throw violation("%s shows %s, which it knows to have expired", node, event);
            }
            if (!event.isErased() && isErased(event, end)) {
                throw violation("%s shows %s, which it knows to be erased", node, event);
            }
        }
        if (shown.stream().anyMatch(event -> tombstones.containsKey(event.id()))) {
            showSinceBeginning(node, store.reader(), partitionId, end);
        }
        return end;
    }

    /**
     * Checks a reader with a start: it receives no erased contents and no event of an unmarked
     * trim, but all events whose trims are deliverable and newer than the node's horizon.
     */
    private void showSinceBeginning(Member node, EventReader reader, int partitionId, long end)
            throws IOException {
        long horizon = reader.trimHorizonMillis(partitionId);
        List<StoredEvent> log = partitions.get(partitionId).subList(0, (int) end);
        List<StoredEvent> stored =
                log.stream().filter(event -> tombstones.containsKey(event.id())).toList();
        long first =
                stored.stream()
                        .filter(event -> millisOf(event) > horizon)
                        .mapToLong(event -> tombstoneOf(event).firstSequence())
                        .min()
                        .orElse(end);
        Map<Long, StoredEvent> shown = new HashMap<>();
        var _ =
                reader.scanPartition(
                        partitionId,
                        ScanRange.ascending(first, end - 1).since(0),
                        Long.MAX_VALUE,
                        end,
                        event -> {
                            shown.put(event.partitionSequence(), StoredEvent.of(event));
                            return true;
                        });
        for (StoredEvent event : log.subList((int) first, log.size())) {
            StoredEvent found = shown.get(event.partitionSequence());
            boolean isRequired = !mayLack.test(node.node(), event);
            for (StoredEvent covering : stored) {
                Tombstone tombstone = tombstoneOf(covering);
                if (!covers(tombstone, event)) {
                    continue;
                }
                boolean isErasure = tombstone.expiry() == null;
                if (found != null && (isErasure ? !found.isErased() : !tombstone.isDeliverable())) {
                    throw violation("%s delivers %s despite %s", node, found, tombstone);
                }
                isRequired &=
                        isErasure || (tombstone.isDeliverable() && millisOf(covering) > horizon);
            }
            // A node that lags has not received every trim that its sender had applied.
            if (found == null && isRequired && end == end(partitionId)) {
                throw violation("%s does not deliver %s; its horizon is %d", node, event, horizon);
            }
        }
    }

    private Tombstone tombstoneOf(StoredEvent event) {
        return Objects.requireNonNull(tombstones.get(event.id()));
    }

    private static long millisOf(StoredEvent event) {
        return TimeUnit.NANOSECONDS.toMillis(event.timestampNanos());
    }

    private static boolean covers(Tombstone tombstone, StoredEvent event) {
        return tombstone.streamId().toString().equals(event.streamId())
                && tombstone.firstVersion() <= event.streamVersion()
                && event.streamVersion() <= tombstone.lastVersion();
    }

    /** Advances past the known events before a sequence, and adds them to {@code passed}. */
    private void passUpTo(long sequence, int partitionId, long[] next, List<Long> passed) {
        for (; next[0] < Math.min(sequence, end(partitionId)); next[0]++) {
            passed.add(next[0]);
        }
    }

    /** Returns true if a committed tombstone has trimmed the event. */
    boolean hasExpired(StoredEvent event) {
        return expired.contains(event.id());
    }

    /** Returns true if a client has sent a trim of the event, which need not be committed. */
    boolean mayHaveExpired(StoredEvent event) {
        return tombstones.values().stream()
                .anyMatch(tombstone ->
                        tombstone.expiry() != null
                                && tombstone.streamId().toString().equals(event.streamId())
                                && event.streamVersion() <= tombstone.lastVersion());
    }

    /** Records a tombstone that a client is about to append. */
    void onTombstone(EventId id, Tombstone tombstone) {
        tombstones.put(id, tombstone);
    }

    /** Returns true if a tombstone before sequence {@code end} erases the event. */
    private boolean isErased(StoredEvent event, long end) {
        return isNamed(event, end, _ -> true);
    }

    private boolean isNamed(StoredEvent event, long end, Predicate<Tombstone> kind) {
        return !tombstones.isEmpty()
                && partitions.get(event.partitionId()).stream()
                        .limit(end)
                        .map(other -> tombstones.get(other.id()))
                        .anyMatch(tombstone ->
                                tombstone != null
                                        && kind.test(tombstone)
                                        && covers(tombstone, event));
    }

    /** Returns true if any committed tombstone erases the event. */
    boolean isErased(StoredEvent event) {
        return isErased(event, Long.MAX_VALUE);
    }

    /** Returns true if two events are equal, ignoring contents if only one is already erased. */
    static boolean isSame(StoredEvent one, StoredEvent other) {
        return one.isErased() != other.isErased()
                ? one.withoutContent().equals(other.withoutContent())
                : one.equals(other);
    }

    List<StoredEvent> eventsOf(int partitionId) {
        return partitions.get(partitionId);
    }

    /** Returns a unique stream name; system streams exist per partition, so they get a prefix. */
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
        Tombstone tombstone = tombstones.get(event.id());
        if (tombstone != null && tombstone.expiry() != null) {
            events.stream()
                    .filter(older ->
                            older.streamId().equals(tombstone.streamId().toString())
                                    && older.streamVersion() <= tombstone.lastVersion())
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

    /** Sets the events that a node may lack because of an accepted loss. */
    void excuse(BiPredicate<Integer, StoredEvent> isLostAt) {
        mayLack = isLostAt;
    }

    /** Disables the checks for a node that has guessed the end of its log; -1 for no node. */
    void ignore(int node) {
        ignoredNode = node;
    }

    /** Disables the checks, because disks are about to be rolled back. */
    void forget() {
        isRolledBack = true;
    }

    long end(int partitionId) {
        return partitions.get(partitionId).size();
    }

    int count() {
        return byId.size();
    }

    @Nullable StoredEvent find(EventId id) {
        return byId.get(id);
    }

    /** Returns the last version of a stream; -1 if it has no events. */
    long versionOf(String streamId) {
        return versions.getOrDefault(streamId, 0L) - 1;
    }
}
