package io.sierra.storage.read;

import io.sierra.storage.index.FrameLocation;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A lock-free, set-associative table of cache entries, bounded in bytes by CLOCK eviction.
 *
 * <p>Racing reservations may put one key into several slots of its set, so an update of a key must
 * visit all {@link #WAYS} slots. Fields that only guide admission and eviction are not
 * synchronized, because a lost update is harmless.
 */
final class ReadCacheTable {
    static final int WAYS = 4;

    /** Capacity per slot. An entry without its events takes at most a quarter of this. */
    private static final int SLOT_BYTES = 2_048;

    private static final long GOLDEN_RATIO = 0x9E37_79B9_7F4A_7C15L;
    private static final int MAX_SLOTS = 1 << 22;

    /** Bounds the time that an event loop spends on one read. */
    private static final int MAX_ENTRY_BYTES = 64 << 10;

    /** Bounds the time that one update spends on eviction. */
    private static final int MAX_EVICTION_STEPS = 1_024;

    /** The {@link Entry#generation} of all streams, which tombstones invalidate one by one. */
    static final long STREAM = -1;

    final long capacityBytes;
    private final AtomicReferenceArray<@Nullable Entry> slots;
    private final long maxDataBytes;
    private final AtomicLong dataBytes = new AtomicLong();

    /** Fingerprints of recently missed keys. A key gets a slot only if it misses again. */
    private final int[] missed;

    private int hand;

    /** A key with its events, or a reservation for a key. */
    static final class Entry {
        final long keyHigh;
        final long keyLow;

        /** {@link #STREAM}, or for an event id the bucket's count of tombstones. */
        final long generation;

        /** Null for a reservation, which the next read of the key may fill. */
        final @Nullable CachedEvents events;

        /** The number of reads to let pass before the next attempt to fill this entry. */
        int backoff;

        /** The frame that was added since the key was last looked up, if any. */
        long unreadFrame = FrameLocation.NONE;

        private boolean isReferenced = true;

        private Entry(long keyHigh, long keyLow, long generation, @Nullable CachedEvents events) {
            this.keyHigh = keyHigh;
            this.keyLow = keyLow;
            this.generation = generation;
            this.events = events;
        }

        boolean hasKey(long high, long low, long wantedGeneration) {
            return keyLow == low && keyHigh == high && generation == wantedGeneration;
        }

        private int dataBytes() {
            return events == null ? 0 : events.data().length;
        }
    }

    ReadCacheTable(long capacityBytes) {
        int count = Math.clamp(capacityBytes / SLOT_BYTES, WAYS, MAX_SLOTS) / WAYS * WAYS;
        this.capacityBytes = capacityBytes;
        this.slots = new AtomicReferenceArray<>(count);
        this.missed = new int[Math.max(1, count / 2)];
        this.maxDataBytes = capacityBytes - capacityBytes / 4;
    }

    /** Returns the size limit of a copy, which keeps one stream from evicting all others. */
    int maxEntryBytes() {
        return (int) Math.min(MAX_ENTRY_BYTES, maxDataBytes / 2);
    }

    /** Returns the first of the {@link #WAYS} slots that may hold a key. */
    int firstSlotOf(long keyHigh, long keyLow) {
        return reduce(hash(keyHigh, keyLow), slots.length() / WAYS) * WAYS;
    }

    @Nullable Entry at(int slot) {
        return slots.get(slot);
    }

    /** Returns the entry of a key, or null, and marks the entry as recently used. */
    @Nullable Entry find(long keyHigh, long keyLow, long generation) {
        int first = firstSlotOf(keyHigh, keyLow);
        for (int slot = first; slot < first + WAYS; slot++) {
            Entry entry = slots.get(slot);
            if (entry != null && entry.hasKey(keyHigh, keyLow, generation)) {
                if (!entry.isReferenced || entry.unreadFrame != FrameLocation.NONE) {
                    entry.isReferenced = true;
                    entry.unreadFrame = FrameLocation.NONE;
                }
                return entry;
            }
        }
        return null;
    }

    /** Notes a miss, and reserves a slot if the key has missed before. */
    void onMiss(long keyHigh, long keyLow, long generation) {
        long hash = hash(keyHigh, keyLow);
        int index = reduce(hash, missed.length);
        if (missed[index] != (int) hash) {
            missed[index] = (int) hash;
            return;
        }
        int first = firstSlotOf(keyHigh, keyLow);
        int victim = first + ((int) hash & (WAYS - 1));
        for (int slot = first; slot < first + WAYS; slot++) {
            Entry entry = slots.get(slot);
            if (entry == null) {
                victim = slot;
                break;
            } else if (!entry.isReferenced) {
                victim = slot;
            }
            entry.isReferenced = false;
        }
        var _ = swap(victim, slots.get(victim), new Entry(keyHigh, keyLow, generation, null));
    }

    /**
     * Replaces an entry by a new one for the same key. The new entry is a reservation if the events
     * are null or do not fit. Returns false if the table no longer holds the old entry.
     */
    boolean replace(Entry old, @Nullable CachedEvents events) {
        boolean fits = events != null && makeRoom(events.data().length - old.dataBytes());
        Entry next = new Entry(old.keyHigh, old.keyLow, old.generation, fits ? events : null);
        next.backoff = fits ? 0 : old.backoff;
        next.isReferenced = old.isReferenced;
        next.unreadFrame = fits ? old.unreadFrame : FrameLocation.NONE;
        int first = firstSlotOf(old.keyHigh, old.keyLow);
        for (int slot = first; slot < first + WAYS; slot++) {
            if (swap(slot, old, next)) {
                return true;
            }
        }
        return false;
    }

    private boolean makeRoom(int moreBytes) {
        for (int step = 0; moreBytes > 0 && dataBytes.get() + moreBytes > maxDataBytes; step++) {
            if (step == MAX_EVICTION_STEPS) {
                return false;
            }
            int slot = (hand + 1) % slots.length();
            hand = slot;
            Entry entry = slots.get(slot);
            if (entry != null && entry.isReferenced) {
                entry.isReferenced = false;
            } else if (entry != null) {
                var _ = swap(slot, entry, null);
            }
        }
        return true;
    }

    private boolean swap(int slot, @Nullable Entry old, @Nullable Entry next) {
        boolean isSwapped = slots.compareAndSet(slot, old, next);
        if (isSwapped) {
            dataBytes.addAndGet(
                    (next == null ? 0L : next.dataBytes()) - (old == null ? 0 : old.dataBytes()));
        }
        return isSwapped;
    }

    /** Clients choose event ids, so the bits of a key may be far from random. */
    private static long hash(long keyHigh, long keyLow) {
        long mixed = (keyHigh * GOLDEN_RATIO + keyLow) * GOLDEN_RATIO;
        return (mixed ^ (mixed >>> Integer.SIZE)) * GOLDEN_RATIO;
    }

    /** Maps the upper half of a hash to a number below {@code bound}. */
    private static int reduce(long hash, int bound) {
        return (int) (((hash >>> Integer.SIZE) * bound) >>> Integer.SIZE);
    }
}
