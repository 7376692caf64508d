package io.sierra.storage.index;

import java.util.Arrays;

/**
 * Sorts the entries of an in-memory index's open-addressing hash table by key. The table assigns
 * its slots in key order, so the entries are almost sorted already.
 */
final class HashSlotSorter {
    interface SlotComparator {
        int compare(int slot, int other);
    }

    private HashSlotSorter() {}

    /**
     * Returns the occupied slots (those whose first word is not 0) in sorted order. Insertion sort
     * suffices: except for a few that wrapped around, entries are within one probe length of
     * sorted.
     */
    static int[] sort(long[] words, int wordsPerSlot, SlotComparator order) {
        int[] slots = new int[words.length / wordsPerSlot];
        int size = 0;
        for (int slot = 0; slot < slots.length; slot++) {
            if (words[slot * wordsPerSlot] == 0) continue;
            int to = size++;
            while (to > 0 && order.compare(slots[to - 1], slot) > 0) {
                slots[to] = slots[to - 1];
                to--;
            }
            slots[to] = slot;
        }
        return Arrays.copyOf(slots, size);
    }
}
