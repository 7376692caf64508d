package io.sierra.storage.erase;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.segment.FrameReader;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A set of tombstones, which readers consult to hide deleted events that compaction may not have
 * removed from the files yet. Thread-safe.
 */
public final class TombstoneSet {
    /** The start of a reader from which every trim hides its events. */
    public static final long NO_START = Long.MAX_VALUE;

    /** The empty set, for files without tombstones. */
    public static final TombstoneSet NONE = new TombstoneSet();

    private final TombstonesByStream erased = new TombstonesByStream();
    private final TombstonesByStream trimmed = new TombstonesByStream();

    /** Prefix tombstones by partition and number. */
    private final Map<Integer, Map<Long, StreamPrefixTombstoneMatcher>> prefixes =
            new ConcurrentHashMap<>();

    /** Numbers of recently committed trims, by partition and by the sequence of the tombstone. */
    private final Map<Integer, ConcurrentNavigableMap<Long, Long>> numbersBySequence =
            new ConcurrentHashMap<>();

    @Published private volatile int count;
    @Published private volatile int added;

    /** Compaction has begun with no deliverable trim at or after this time. */
    @Published private volatile long intactSinceMillis;

    private Consumer<Tombstone> onAdded = _ -> {};
    private @Nullable Overflow overflow;

    /** Further tombstones of a set, outside the heap. Always checked after those in the heap. */
    public interface Overflow {
        boolean isEmpty();

        boolean hasExpiryTombstones();

        /** See {@link TombstoneSet#isErased}. */
        boolean isErased(FrameReader event);

        /** See {@link TombstoneSet#isExpired(FrameReader, long, long)}. */
        boolean isExpired(FrameReader event, long watermark, long startMillis);

        /** See {@link TombstoneSet#mayHaveExpiredEvents}. */
        boolean mayHaveExpiredEvents(StreamId stream, int partitionId);

        /** Returns the streams that have a trim, or a few hundred of them if there are more. */
        Set<StreamId> trimmedStreams();

        /** Returns the prefixes of prefix tombstones, or a few hundred if there are more. */
        Set<String> expiringPrefixes();
    }

    /** Makes further tombstones part of this set. Call before the set is shared. */
    public void setOverflow(Overflow further) {
        overflow = further;
    }

    /** Announces a tombstone that was added to the {@link Overflow}, as {@link #add} would. */
    public synchronized void onAddedToOverflow(Tombstone tombstone) {
        added++;
        onAdded.accept(tombstone);
    }

    /** Returns the overflow, or null if it has no tombstones. */
    private @Nullable Overflow usedOverflow() {
        Overflow further = overflow;
        return further == null || further.isEmpty() ? null : further;
    }

    /** Sets the action that runs after a tombstone was added. Call before the set is shared. */
    public void setAddListener(Consumer<Tombstone> action) {
        onAdded = action;
    }

    public boolean isEmpty() {
        return count == 0 && usedOverflow() == null;
    }

    public int inMemoryCount() {
        return count;
    }

    /** Returns how many tombstones were ever added, which lets callers detect additions. */
    public int totalAddedCount() {
        return added;
    }

    /** Adds a tombstone, hiding its events. Returns true if it was not yet in the set. */
    public synchronized boolean add(Tombstone erasure) {
        boolean isNew = false;
        if (erasure.expiry() instanceof Expiry.Prefix prefix) {
            StreamPrefixTombstoneMatcher tombstone =
                    new StreamPrefixTombstoneMatcher(erasure, prefix);
            isNew =
                    prefixes.computeIfAbsent(erasure.partitionId(), _ -> new ConcurrentHashMap<>())
                                    .putIfAbsent(tombstone.number(), tombstone)
                            == null;
        }
        for (Tombstone part : erasure.splitByStream()) {
            isNew |= indexFor(part).add(part);
        }
        if (isNew) {
            count++;
            added++;
            onAdded.accept(erasure);
        }
        return isNew;
    }

    /**
     * Records the log position of a tombstone, so that reads of an earlier position ignore the
     * tombstone. Must be called before {@link #add}. A tombstone without a position applies to all
     * reads.
     */
    public void recordPosition(Tombstone tombstone, long sequence) {
        if (tombstone.expiry() != null) {
            numbersBySequence
                    .computeIfAbsent(tombstone.partitionId(), _ -> new ConcurrentSkipListMap<>())
                    .put(sequence, tombstone.number());
        }
    }

    private void forgetPositionsUpTo(Tombstone tombstone) {
        NavigableMap<Long, Long> numbers = numbersBySequence.get(tombstone.partitionId());
        while (numbers != null
                && !numbers.isEmpty()
                && numbers.firstEntry().getValue() <= tombstone.number()) {
            numbers.pollFirstEntry();
        }
    }

    private TombstonesByStream indexFor(Tombstone erasure) {
        return erasure.expiry() == null ? erased : trimmed;
    }

    /** Removes a tombstone that compaction has applied, or that was dropped from the log. */
    public synchronized void remove(Tombstone erasure) {
        boolean isFound = false;
        Map<Long, StreamPrefixTombstoneMatcher> tombstones = prefixes.get(erasure.partitionId());
        if (tombstones != null && erasure.expiry() instanceof Expiry.Prefix) {
            isFound = tombstones.remove(erasure.number()) != null;
            if (tombstones.isEmpty()) {
                prefixes.remove(erasure.partitionId());
            }
        }
        for (Tombstone part : erasure.splitByStream()) {
            isFound |= indexFor(part).remove(part);
        }
        if (isFound) {
            count--;
            forgetPositionsUpTo(erasure);
        }
    }

    /** Returns true if a tombstone erases or expires the reader's current event. */
    public boolean covers(FrameReader event) {
        return isErased(event) || isExpired(event);
    }

    /** Returns true if a tombstone erases the event. An erased event keeps its position. */
    public boolean isErased(FrameReader event) {
        if (erasesInHeap(event)) {
            return true;
        }
        Overflow further = usedOverflow();
        return further != null && further.isErased(event);
    }

    private boolean erasesInHeap(FrameReader event) {
        return count > 0
                && !erased.isEmpty()
                && erased.concern(
                        event.streamId(),
                        event.partitionId(),
                        event.streamVersion(),
                        event.partitionSequence(),
                        Long.MAX_VALUE,
                        NO_START);
    }

    public boolean isExpired(FrameReader event) {
        return expireBelow(event, Long.MAX_VALUE, NO_START)
                || expiresInOverflow(event, Long.MAX_VALUE, NO_START);
    }

    /**
     * Returns true if a trim below the watermark hides the event from a reader with the given
     * start; see {@link Tombstone#isDeliverable}.
     */
    public boolean isExpired(FrameReader event, long watermark, long startMillis) {
        return expires(event, watermark, NO_START)
                && (startMillis == NO_START
                        || DisposableStreams.isDisposable(event.streamId())
                        || expires(event, watermark, startMillis));
    }

    private boolean expires(FrameReader event, long watermark, long startMillis) {
        return expiresInHeap(event, watermark, startMillis)
                || expiresInOverflow(event, watermark, startMillis);
    }

    private boolean expiresInOverflow(FrameReader event, long watermark, long startMillis) {
        Overflow further = usedOverflow();
        return further != null && further.isExpired(event, watermark, startMillis);
    }

    private boolean expiresInHeap(FrameReader event, long watermark, long startMillis) {
        if (!expireBelow(event, Long.MAX_VALUE, startMillis)) {
            return false;
        }
        NavigableMap<Long, Long> numbers = numbersBySequence.get(event.partitionId());
        Map.Entry<Long, Long> firstUnseen =
                numbers == null ? null : numbers.ceilingEntry(watermark);
        return firstUnseen == null || expireBelow(event, firstUnseen.getValue(), startMillis);
    }

    private boolean expireBelow(FrameReader event, long endNumber, long startMillis) {
        if (count == 0 || (trimmed.isEmpty() && prefixes.isEmpty())) {
            return false;
        }
        StreamId stream = event.streamId();
        if (trimmed.concern(
                stream,
                event.partitionId(),
                event.streamVersion(),
                event.partitionSequence(),
                endNumber,
                startMillis)) {
            return true;
        }
        for (StreamPrefixTombstoneMatcher tombstone :
                prefixes.getOrDefault(event.partitionId(), Map.of()).values()) {
            if (tombstone.number() < endNumber
                    && !tombstone.isDeliveredSince(startMillis)
                    && tombstone.concerns(stream, event.partitionSequence())) {
                return true;
            }
        }
        return false;
    }

    /** Records that compaction has begun with the deliverable trims up to this time. */
    public void onRemoving(long trimMillis) {
        intactSinceMillis = trimMillis + 1;
    }

    /**
     * Returns true if a copy for another replica must omit the event. A deliverable trim's events
     * are copied until compaction begins to remove them.
     */
    public boolean isExpiredInCopies(FrameReader event) {
        return isExpired(event, Long.MAX_VALUE, intactSinceMillis);
    }

    public boolean mayHaveExpiredEvents(StreamId stream, int partitionId) {
        if (trimmed.has(stream)
                || prefixes.getOrDefault(partitionId, Map.of()).values().stream()
                        .anyMatch(tombstone -> tombstone.covers(stream))) {
            return true;
        }
        Overflow further = usedOverflow();
        return further != null && further.mayHaveExpiredEvents(stream, partitionId);
    }

    public boolean hasExpiryTombstones() {
        if (!trimmed.isEmpty() || !prefixes.isEmpty()) {
            return true;
        }
        Overflow further = usedOverflow();
        return further != null && further.hasExpiryTombstones();
    }

    /** Returns up to {@code limit} streams that have a trim tombstone. */
    public List<StreamId> trimmedStreams(int limit) {
        List<StreamId> streams = trimmed.streams(limit);
        Overflow further = usedOverflow();
        return further == null
                ? streams
                : Stream.concat(streams.stream(), further.trimmedStreams().stream())
                        .distinct()
                        .limit(limit)
                        .toList();
    }

    public Set<String> expiringPrefixes() {
        Set<String> all =
                prefixes.values().stream()
                        .flatMap(tombstones -> tombstones.values().stream())
                        .map(StreamPrefixTombstoneMatcher::prefix)
                        .collect(Collectors.toCollection(HashSet::new));
        Overflow further = usedOverflow();
        if (further != null) {
            all.addAll(further.expiringPrefixes());
        }
        return all;
    }

    /** Returns true if a tombstone changes any event in the frame. Rewinds the reader's events. */
    public boolean coversAnyEvent(FrameReader frame) {
        return changesAnyEvent(frame, this::isExpired);
    }

    /** Like {@link #coversAnyEvent}, for a copy; see {@link #isExpiredInCopies}. */
    public boolean changesCopyOf(FrameReader frame) {
        return changesAnyEvent(frame, this::isExpiredInCopies);
    }

    private boolean changesAnyEvent(FrameReader frame, Predicate<FrameReader> isExpired) {
        boolean isFound = false;
        if (!isEmpty() && frame.kind().hasEvents()) {
            frame.rewindEvents();
            while (!isFound && frame.nextEvent()) {
                isFound =
                        (!frame.isErased() && isErased(frame))
                                || (!frame.isExpired() && isExpired.test(frame));
            }
            frame.rewindEvents();
        }
        return isFound;
    }
}
