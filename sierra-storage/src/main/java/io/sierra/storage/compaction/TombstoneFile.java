package io.sierra.storage.compaction;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.compaction.OffHeapRangeIndex.Range;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A queue of tombstones on disk, indexed by the events that they cover. A tombstone stays in the
 * index after it has left the queue. Only searches may be concurrent.
 */
final class TombstoneFile implements AutoCloseable {
    /** A file is full at this many tombstones per hash slot, which bounds the cost of a search. */
    private static final int TOMBSTONES_PER_SLOT = 32;

    /** Limits the names in the heap. Counts are not adjusted for more streams than this anyway. */
    private static final int MAX_NAMES = 256;

    private static final long HASH_FACTOR = 0x9E37_79B9_7F4A_7C15L;
    private static final long NONE = -1;

    private final OffHeapRecordList records;
    private final OffHeapRangeIndex index;
    private final long capacity;

    /** The lengths, in bytes, of the prefixes of the prefix tombstones. */
    private final BitSet prefixLengths = new BitSet();

    /** By partition, the range of all covered sequences. Spares most live events the search. */
    private final Map<Integer, Range> covered = new HashMap<>();

    private final Set<StreamId> trimmedStreams = new HashSet<>();
    private final Set<String> prefixes = new HashSet<>();
    private boolean hasErasures;
    private boolean hasExpiries;
    private long count;
    private long queued;

    /** The address of the last record that has left the queue. */
    private long lastTaken = NONE;

    private enum KeyKind {
        ERASED_STREAM,
        TRIMMED_STREAM,
        PREFIX
    }

    /** What a search looks for: tombstones that may cover a stream's events in a range. */
    record Query(int partitionId, StreamId stream, Range sequences, boolean isExpiry) {}

    TombstoneFile(Supplier<OffHeapRecordList> spaces, int slots) {
        this.records = spaces.get();
        this.index = new OffHeapRangeIndex(spaces.get(), slots);
        this.capacity = (long) slots * TOMBSTONES_PER_SLOT;
    }

    boolean isFull() {
        return count >= capacity;
    }

    boolean hasQueued() {
        return queued > 0;
    }

    boolean hasExpiries() {
        return hasExpiries;
    }

    Set<StreamId> trimmedStreams() {
        return trimmedStreams;
    }

    Set<String> prefixes() {
        return prefixes;
    }

    /** Adds a tombstone to the index, and to the queue unless the tombstone is applied. */
    void add(PendingTombstone pending) throws IOException {
        Tombstone tombstone = pending.tombstone();
        long address = records.append(pending.encode());
        if (tombstone.expiry() instanceof Expiry.Prefix expiry) {
            byte[] prefix = expiry.prefix().getBytes(StandardCharsets.UTF_8);
            prefixLengths.set(prefix.length);
            remember(expiry.prefix(), prefixes);
            addToIndex(KeyKind.PREFIX, prefix, tombstone, address);
        }
        for (Tombstone part : tombstone.splitByStream()) {
            KeyKind kind = part.expiry() == null ? KeyKind.ERASED_STREAM : KeyKind.TRIMMED_STREAM;
            addToIndex(kind, part.streamId().utf8(), part, address);
            if (kind == KeyKind.TRIMMED_STREAM) {
                remember(part.streamId(), trimmedStreams);
            }
        }
        hasErasures |= tombstone.expiry() == null;
        hasExpiries |= tombstone.expiry() != null;
        count++;
        queued += pending.isApplied() ? 0 : 1;
    }

    private static <T> void remember(T name, Set<T> names) {
        if (names.size() < MAX_NAMES) {
            names.add(name);
        }
    }

    private void addToIndex(KeyKind kind, byte[] name, Tombstone part, long address)
            throws IOException {
        Range sequences = new Range(part.firstSequence(), part.lastSequence());
        index.add(keyOf(kind, part.partitionId(), name, name.length), sequences, address);
        covered.merge(part.partitionId(), sequences, Range::extendedTo);
    }

    /** Removes the oldest tombstone from the queue, which must not be empty. */
    PendingTombstone take() throws IOException {
        while (true) {
            long address =
                    lastTaken == NONE ? OffHeapRecordList.FIRST : records.addressAfter(lastTaken);
            PendingTombstone next = read(address);
            lastTaken = address;
            if (!next.isApplied()) {
                queued--;
                return next;
            }
        }
    }

    /** Returns true if a tombstone matches. The test may also see unrelated tombstones. */
    boolean anyMatch(Query query, Predicate<PendingTombstone> test) throws IOException {
        return search(query, address -> test.test(read(address)));
    }

    /** Like {@link #anyMatch}, for the tombstones in the queue. */
    boolean anyQueuedMatch(Query query, Predicate<PendingTombstone> test) throws IOException {
        Predicate<PendingTombstone> isQueued = pending -> !pending.isApplied();
        return search(
                query, address -> address > lastTaken && isQueued.and(test).test(read(address)));
    }

    private boolean search(Query query, OffHeapRangeIndex.Visitor visitor) throws IOException {
        Range all = covered.get(query.partitionId);
        if (all == null || !all.overlaps(query.sequences)) {
            return false;
        }
        int nameBytes = query.stream.lengthBytes();
        if (!query.isExpiry) {
            return hasErasures && search(KeyKind.ERASED_STREAM, nameBytes, query, visitor);
        }
        for (int length = prefixLengths.previousSetBit(nameBytes);
                length >= 0;
                length = prefixLengths.previousSetBit(length - 1)) {
            if (search(KeyKind.PREFIX, length, query, visitor)) {
                return true;
            }
        }
        return hasExpiries && search(KeyKind.TRIMMED_STREAM, nameBytes, query, visitor);
    }

    private boolean search(KeyKind kind, int length, Query query, OffHeapRangeIndex.Visitor visitor)
            throws IOException {
        long key = keyOf(kind, query.partitionId, query.stream.utf8(), length);
        return index.search(key, query.sequences, visitor);
    }

    /** Hashes the first bytes of a name. A collision costs only time. */
    private static long keyOf(KeyKind kind, int partitionId, byte[] name, int length) {
        long hash = ((long) kind.name().hashCode() << Integer.SIZE | partitionId) * HASH_FACTOR;
        for (int i = 0; i < length; i++) {
            hash = (Long.rotateLeft(hash, Byte.SIZE) ^ name[i]) * HASH_FACTOR;
        }
        return hash;
    }

    private PendingTombstone read(long address) throws IOException {
        return PendingTombstone.decode(records.read(address).array());
    }

    @Override
    public void close() {
        records.close();
        index.close();
    }
}
