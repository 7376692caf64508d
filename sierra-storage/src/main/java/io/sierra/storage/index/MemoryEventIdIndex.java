package io.sierra.storage.index;

import io.sierra.storage.concurrent.OwnedBy;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory map from event id hash to frame offset. The upper hash bits select one of {@value
 * #PAGE_COUNT} small hash tables, so that a resize moves few entries and no insert is slow.
 *
 * <p>Each table is a pair of arrays with linear probing. The writer stores the offset and then
 * releases the hash, so a reader that acquires a hash sees its offset. A resized table is filled
 * before it is published, and the old table stays unchanged for its readers.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class MemoryEventIdIndex {
    private static final int PAGE_BITS = 8;
    private static final int PAGE_COUNT = 1 << PAGE_BITS;
    private static final int FIRST_CAPACITY = 8;
    private static final int BYTES_PER_SLOT = Long.BYTES + Integer.BYTES;
    private static final Page EMPTY_PAGE = new Page(0);

    private static final VarHandle PAGE = MethodHandles.arrayElementVarHandle(Page[].class);
    private static final VarHandle HASH = MethodHandles.arrayElementVarHandle(long[].class);

    private final @Nullable Page[] pages = new @Nullable Page[PAGE_COUNT];
    private long memoryBytes = (long) PAGE_COUNT * Integer.BYTES;

    /** Adds an entry. Duplicate hashes are allowed. */
    void add(long hash, int units) {
        int number = pageOf(hash);
        Page page = pages[number];
        if (page == null || page.isFull()) {
            page = grow(page);
            PAGE.setRelease(pages, number, page);
        }
        page.put(hash, units);
    }

    /** Reads the first slot for a hash, to load it into the CPU cache. */
    long touch(long hash) {
        Page page = (Page) PAGE.getAcquire(pages, pageOf(hash));
        return page == null ? 0 : page.hashes[page.firstSlot(hash)];
    }

    /** Returns a hash's largest offset below {@code unitsEnd}, in 8-byte units, or -1. */
    long newestBelow(long hash, long unitsEnd) {
        Page page = (Page) PAGE.getAcquire(pages, pageOf(hash));
        return page == null ? -1 : page.newestBelow(hash, unitsEnd);
    }

    /** Visits the hashes in nearly ascending order. The index must no longer be written to. */
    void forEachHash(LongConsumer visitor) {
        for (Page page : pages) {
            for (int slot = 0; page != null && slot < page.hashes.length; slot++) {
                if (page.hashes[slot] != 0) visitor.accept(page.hashes[slot]);
            }
        }
    }

    long memoryBytes() {
        return memoryBytes;
    }

    private Page grow(@Nullable Page old) {
        Page grown = new Page(old == null ? FIRST_CAPACITY : old.hashes.length * 2);
        memoryBytes += (long) BYTES_PER_SLOT * grown.hashes.length;
        if (old != null) {
            memoryBytes -= (long) BYTES_PER_SLOT * old.hashes.length;
            for (int slot = 0; slot < old.hashes.length; slot++) {
                if (old.hashes[slot] != 0) grown.put(old.hashes[slot], old.units[slot]);
            }
        }
        return grown;
    }

    private static int pageOf(long hash) {
        return (int) (hash >>> (Long.SIZE - PAGE_BITS));
    }

    /** Returns a cursor sorted by hash, then offset. The index must no longer be written to. */
    EventIdIndexCursor cursor(int segmentNumber) {
        return new PageCursor(segmentNumber);
    }

    private static final class Page {
        final long[] hashes;
        final int[] units;
        private int size;

        Page(int capacity) {
            hashes = new long[capacity];
            units = new int[capacity];
        }

        boolean isFull() {
            return size >= hashes.length / 4 * 3;
        }

        void put(long hash, int unit) {
            int mask = hashes.length - 1;
            int slot = firstSlot(hash);
            while (hashes[slot] != 0) slot = (slot + 1) & mask;
            units[slot] = unit;
            HASH.setRelease(hashes, slot, hash);
            size++;
        }

        long newestBelow(long hash, long unitsEnd) {
            int mask = hashes.length - 1;
            long newest = -1;
            int slot = firstSlot(hash);
            for (long seen; (seen = (long) HASH.getAcquire(hashes, slot)) != 0; ) {
                if (seen == hash) {
                    long found = Integer.toUnsignedLong(units[slot]);
                    if (found < unitsEnd && found > newest) newest = found;
                }
                slot = (slot + 1) & mask;
            }
            return newest;
        }

        /** Returns the home slot, which increases with the hash to keep the table nearly sorted. */
        private int firstSlot(long hash) {
            return (int)
                    ((hash << PAGE_BITS)
                            >>> (Long.SIZE - Integer.numberOfTrailingZeros(hashes.length)));
        }

        int compare(int slot, int other) {
            int order = Long.compareUnsigned(hashes[slot], hashes[other]);
            return order != 0 ? order : Integer.compareUnsigned(units[slot], units[other]);
        }
    }

    private final class PageCursor extends EventIdIndexCursor {
        private final int segmentNumber;
        private int nextPage;
        private Page page = EMPTY_PAGE;
        private int[] slots = {};
        private int nextSlot;

        PageCursor(int segmentNumber) {
            this.segmentNumber = segmentNumber;
        }

        @Override
        protected boolean next() {
            while (nextSlot == slots.length) {
                if (nextPage == PAGE_COUNT) return false;
                page = Objects.requireNonNullElse(pages[nextPage++], EMPTY_PAGE);
                slots = HashSlotSorter.sort(page.hashes, 1, page::compare);
                nextSlot = 0;
            }
            int slot = slots[nextSlot++];
            setEntry(page.hashes[slot], FrameLocation.ofUnits(segmentNumber, page.units[slot]));
            return true;
        }
    }
}
