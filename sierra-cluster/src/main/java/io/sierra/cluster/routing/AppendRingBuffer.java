package io.sierra.cluster.routing;

import org.jspecify.annotations.Nullable;

/**
 * A growable ring buffer of appends with consecutive sequence numbers. Appends can be removed in
 * any order; a slot is reused once all earlier appends have been removed.
 */
final class AppendRingBuffer {
    private static final int FIRST_LENGTH = 8;

    /** The length is a power of two, so the low bits of a sequence number select its slot. */
    private @Nullable PendingClientAppend[] slots = new @Nullable PendingClientAppend[FIRST_LENGTH];

    /** Sequence number of the oldest append, or {@link #end} if the buffer is empty. */
    private long first;

    /** Sequence number of the next append to be added. */
    private long end;

    /** Returns the number of slots from the oldest append to the newest, including gaps. */
    long span() {
        return end - first;
    }

    long first() {
        return first;
    }

    void add(PendingClientAppend append) {
        if (span() == slots.length) {
            grow();
        }
        append.number(end);
        slots[slotOf(end)] = append;
        end++;
    }

    @Nullable PendingClientAppend oldest() {
        return get(first);
    }

    /** Returns the append with this sequence number; null if it has been removed. */
    @Nullable PendingClientAppend get(long number) {
        return number >= first && number < end ? slots[slotOf(number)] : null;
    }

    /** Returns the first append at or after this sequence number, or null. */
    @Nullable PendingClientAppend from(long number) {
        for (long candidate = Math.max(number, first); candidate < end; candidate++) {
            PendingClientAppend append = slots[slotOf(candidate)];
            if (append != null) {
                return append;
            }
        }
        return null;
    }

    void remove(PendingClientAppend append) {
        slots[slotOf(append.number())] = null;
        while (first < end && slots[slotOf(first)] == null) {
            first++;
        }
    }

    private int slotOf(long number) {
        return (int) number & (slots.length - 1);
    }

    private void grow() {
        @Nullable PendingClientAppend[] old = slots;
        slots = new @Nullable PendingClientAppend[2 * old.length];
        for (long number = first; number < end; number++) {
            slots[slotOf(number)] = old[(int) number & (old.length - 1)];
        }
    }
}
