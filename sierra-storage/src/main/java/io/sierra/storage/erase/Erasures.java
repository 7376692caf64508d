package io.sierra.storage.erase;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.segment.FrameReader;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;

/**
 * Erasures and expiries of a bucket that readers follow although the bytes may still be in its
 * files. May be used from any thread.
 */
public final class Erasures {
    /** None, for files of which nobody has erased anything. */
    public static final Erasures NONE = new Erasures();

    private final ErasuresByStream erased = new ErasuresByStream();
    private final ErasuresByStream trimmed = new ErasuresByStream();

    /** Orders with a prefix, by partition and number. */
    private final Map<Integer, Map<Long, PrefixOrder>> prefixes = new ConcurrentHashMap<>();

    /** Numbers of recently committed trims, by partition and by the sequence of the tombstone. */
    private final Map<Integer, ConcurrentNavigableMap<Long, Long>> numbersBySequence =
            new ConcurrentHashMap<>();

    @Published private volatile int count;
    @Published private volatile int added;

    public boolean isEmpty() {
        return count == 0;
    }

    /** Number of erasures, which take memory. */
    public int count() {
        return count;
    }

    /** Number of erasures that were ever added; who remembers it notices new ones. */
    public int added() {
        return added;
    }

    /** Hides the events of an erasure; returns whether it is new. */
    public synchronized boolean add(Erasure erasure) {
        boolean isNew = false;
        if (erasure.expiry() instanceof Expiry.Prefix prefix) {
            PrefixOrder order = new PrefixOrder(erasure, prefix);
            isNew =
                    prefixes.computeIfAbsent(erasure.partitionId(), _ -> new ConcurrentHashMap<>())
                                    .putIfAbsent(order.number(), order)
                            == null;
        }
        for (Erasure part : erasure.byStream()) {
            isNew |= alike(part).add(part);
        }
        if (isNew) {
            count++;
            added++;
        }
        return isNew;
    }

    /**
     * Records the log position of a tombstone, so that reads of an earlier position ignore the
     * tombstone. Must be called before {@link #add}. A tombstone without a position applies to all
     * reads.
     */
    public void notePosition(Erasure tombstone, long sequence) {
        if (tombstone.expiry() != null) {
            numbersBySequence
                    .computeIfAbsent(tombstone.partitionId(), _ -> new ConcurrentSkipListMap<>())
                    .put(sequence, tombstone.number());
        }
    }

    private void forgetPositionsUpTo(Erasure tombstone) {
        NavigableMap<Long, Long> numbers = numbersBySequence.get(tombstone.partitionId());
        while (numbers != null
                && !numbers.isEmpty()
                && numbers.firstEntry().getValue() <= tombstone.number()) {
            numbers.pollFirstEntry();
        }
    }

    private ErasuresByStream alike(Erasure erasure) {
        return erasure.expiry() == null ? erased : trimmed;
    }

    /** Forgets an erasure: it is carried out, or no part of the log any more. */
    public synchronized void remove(Erasure erasure) {
        boolean isFound = false;
        Map<Long, PrefixOrder> orders = prefixes.get(erasure.partitionId());
        if (orders != null && erasure.expiry() instanceof Expiry.Prefix) {
            isFound = orders.remove(erasure.number()) != null;
            if (orders.isEmpty()) {
                prefixes.remove(erasure.partitionId());
            }
        }
        for (Erasure part : erasure.byStream()) {
            isFound |= alike(part).remove(part);
        }
        if (isFound) {
            count--;
            forgetPositionsUpTo(erasure);
        }
    }

    /** Whether one of them erases the event at which the reader stands, or lets it expire. */
    public boolean concern(FrameReader event) {
        return erase(event) || expire(event);
    }

    /** Whether one of them erases the event, which readers still see then. */
    public boolean erase(FrameReader event) {
        return count > 0
                && !erased.isEmpty()
                && erased.concern(
                        event.streamId(),
                        event.partitionId(),
                        event.streamVersion(),
                        event.partitionSequence(),
                        Long.MAX_VALUE);
    }

    /** Whether one of them lets the event expire. */
    public boolean expire(FrameReader event) {
        return expireBelow(event, Long.MAX_VALUE);
    }

    /** Whether a tombstone below the watermark of the event's partition removes the event. */
    public boolean expire(FrameReader event, long watermark) {
        if (!expire(event)) {
            return false;
        }
        NavigableMap<Long, Long> numbers = numbersBySequence.get(event.partitionId());
        Map.Entry<Long, Long> firstUnseen =
                numbers == null ? null : numbers.ceilingEntry(watermark);
        return firstUnseen == null || expireBelow(event, firstUnseen.getValue());
    }

    private boolean expireBelow(FrameReader event, long endNumber) {
        if (count == 0 || (trimmed.isEmpty() && prefixes.isEmpty())) {
            return false;
        }
        StreamId stream = event.streamId();
        if (trimmed.concern(
                stream,
                event.partitionId(),
                event.streamVersion(),
                event.partitionSequence(),
                endNumber)) {
            return true;
        }
        for (PrefixOrder order : prefixes.getOrDefault(event.partitionId(), Map.of()).values()) {
            if (order.number() < endNumber && order.concerns(stream, event.partitionSequence())) {
                return true;
            }
        }
        return false;
    }

    /** Whether one of them may let events of a stream expire. */
    public boolean mayExpire(StreamId stream, int partitionId) {
        return trimmed.has(stream)
                || prefixes.getOrDefault(partitionId, Map.of()).values().stream()
                        .anyMatch(order -> order.covers(stream));
    }

    /** Whether any of them lets events expire. */
    public boolean hasExpiries() {
        return !trimmed.isEmpty() || !prefixes.isEmpty();
    }

    /** Streams that they trim, so many at most. */
    public List<StreamId> trimmedStreams(int limit) {
        return trimmed.streams(limit);
    }

    /** Prefixes whose events they let expire. */
    public Set<String> expiringPrefixes() {
        return prefixes.values().stream()
                .flatMap(orders -> orders.values().stream())
                .map(PrefixOrder::prefix)
                .collect(Collectors.toSet());
    }

    /** Whether one of them changes an event of the frame. Moves before its first event. */
    public boolean concernAny(FrameReader frame) {
        boolean isFound = false;
        if (count > 0 && frame.kind().hasEvents()) {
            frame.rewindEvents();
            while (!isFound && frame.nextEvent()) {
                isFound =
                        (!frame.isErased() && erase(frame))
                                || (!frame.isExpired() && expire(frame));
            }
            frame.rewindEvents();
        }
        return isFound;
    }
}
