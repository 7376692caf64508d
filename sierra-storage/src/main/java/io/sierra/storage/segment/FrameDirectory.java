package io.sierra.storage.segment;

import io.sierra.storage.io.FrameLayout;
import java.util.function.Predicate;

/**
 * The offset and checksum of each event in a frame, with hash tables that find an event by id or by
 * stream version. The file has only one checksum for the whole frame. A directory is derived from a
 * verified frame, and lets later reads verify just the events that they use. Immutable.
 */
public final class FrameDirectory {
    private static final long HASH_MULTIPLIER = 0x9E3779B97F4A7C15L;

    /** The offset of each event in the frame, followed by the end of the last event. */
    private final int[] offsets;

    private final int[] checksums;

    /**
     * An open-addressing table with two keys per event. The bits of {@link #indexMask} hold the
     * event's index plus one, and the other bits hold part of the key's hash.
     */
    private final int[] slots;

    private final int indexMask;

    /** Creates the directory of the reader's current frame, and rewinds the reader. */
    public FrameDirectory(FrameReader frame) {
        int count = frame.eventCount();
        offsets = new int[count + 1];
        checksums = new int[count];
        slots = new int[slotCount(count)];
        indexMask = -1 >>> Integer.numberOfLeadingZeros(count);
        offsets[0] = FrameLayout.HEADER_LENGTH;
        for (frame.rewindEvents(); frame.nextEvent(); ) {
            int index = frame.eventIndex();
            offsets[index + 1] = frame.eventEndInFrame();
            checksums[index] = frame.checksumOf(offsets[index], offsets[index + 1]);
            insert(keyOfVersion(frame.streamIdBytes(), frame.streamVersion()), index);
            insert(
                    keyOfId(
                            frame.eventIdMostSignificantBits(),
                            frame.eventIdLeastSignificantBits()),
                    index);
        }
        frame.rewindEvents();
    }

    /** Returns the size of a directory's arrays. */
    public static long sizeBytes(int eventCount) {
        return Integer.BYTES * (2L * eventCount + slotCount(eventCount));
    }

    private static int slotCount(int eventCount) {
        return 3 * eventCount;
    }

    public static long keyOfVersion(byte[] streamId, long version) {
        long hash = 0; // Arrays.hashCode would collide for ids as similar as "Aa" and "BB"
        for (byte next : streamId) {
            hash = (hash + next) * HASH_MULTIPLIER;
        }
        return keyOfId(hash, version);
    }

    public static long keyOfId(long high, long low) {
        return mix(mix(mix(high)) + mix(low));
    }

    private static long mix(long value) {
        long product = value * HASH_MULTIPLIER;
        return product ^ product >>> Integer.SIZE;
    }

    private void insert(long key, int index) {
        int slot = firstSlot(key);
        while (slots[slot] != 0) {
            slot = nextSlot(slot);
        }
        slots[slot] = ((int) key & ~indexMask) | (index + 1);
    }

    private int firstSlot(long key) {
        return (int) Math.unsignedMultiplyHigh(key, slots.length);
    }

    private int nextSlot(int slot) {
        return slot + 1 == slots.length ? 0 : slot + 1;
    }

    /** Moves a reader to the event with a key that {@code isWanted} accepts; false if none. */
    public boolean find(FrameReader frame, long key, Predicate<FrameReader> isWanted)
            throws CorruptSegmentException {
        for (int slot = firstSlot(key); slots[slot] != 0; slot = nextSlot(slot)) {
            if (((slots[slot] ^ (int) key) & ~indexMask) == 0) {
                moveToEvent(frame, (slots[slot] & indexMask) - 1);
                if (isWanted.test(frame)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Verifies an event of this directory's frame, and moves the reader to the event. */
    public void moveToEvent(FrameReader frame, int index) throws CorruptSegmentException {
        frame.moveToEvent(index, offsets[index], offsets[index + 1], checksums[index]);
    }
}
