package io.sierra.storage.index;

import io.sierra.storage.concurrent.OwnedBy;

/**
 * The posting lists of an in-memory index: for each stream or partition, the file offsets of its
 * events, stored in chunks of 4 to 1,024 offsets.
 *
 * <p>A list's state is one long. The upper half is the number of offsets. The lower half is the
 * offset itself if there is only one, and otherwise the address of the chunk directory. The chunk
 * for an index is computed, so any offset takes two reads. Appends never invalidate an older state.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class PostingLists {
    private static final int FIRST_CHUNK_BITS = 2;
    private static final int LARGE_CHUNK_BITS = 10;
    private static final int LARGE_CHUNK = 1 << LARGE_CHUNK_BITS;

    /** Chunks hold indexes 0–3, 4–15, 16–63, 64–255, 256–1023, and then 1,024 each. */
    private static final int GROWING_CHUNKS = LARGE_CHUNK_BITS / 2;

    private static final int FIRST_DIRECTORY_LENGTH = 2;

    private final IntArena arena = new IntArena();

    /** Returns the state of a new list with one offset. */
    long start(int units) {
        return state(1, units);
    }

    /** Adds an offset and returns the state that includes it. */
    long append(long state, int units) {
        int count = count(state);
        int directory = count == 1 ? spill((int) state) : (int) state;
        int chunk = chunkOf(count);
        if (count == startOf(chunk)) {
            directory = ensureCapacity(directory, chunk);
            arena.set(directory, chunk, arena.allocate(lengthOf(chunk)));
        }
        arena.set(arena.get(directory, chunk), count - startOf(chunk), units);
        return state(count + 1, directory);
    }

    static int count(long state) {
        return (int) (state >>> Integer.SIZE);
    }

    /** Returns the offset at {@code index}, as an unsigned int. The index must be in range. */
    int get(long state, int index) {
        if (count(state) == 1) return (int) state;
        int chunk = chunkOf(index);
        return arena.get(arena.get((int) state, chunk), index - startOf(chunk));
    }

    long memoryBytes() {
        return arena.memoryBytes();
    }

    /** Moves a list's single inline offset into a first chunk, and returns the directory. */
    private int spill(int units) {
        int directory = arena.allocate(FIRST_DIRECTORY_LENGTH);
        int chunk = arena.allocate(lengthOf(0));
        arena.set(chunk, 0, units);
        arena.set(directory, 0, chunk);
        return directory;
    }

    /** Returns the directory, doubled if it is full. Its capacity is always a power of two. */
    private int ensureCapacity(int directory, int chunk) {
        if (chunk < FIRST_DIRECTORY_LENGTH || Integer.bitCount(chunk) != 1) return directory;
        int grown = arena.allocate(chunk * 2);
        arena.copy(directory, grown, chunk);
        return grown;
    }

    private static long state(int count, int low) {
        return (long) count << Integer.SIZE | Integer.toUnsignedLong(low);
    }

    static int chunkOf(int index) {
        if (index >= LARGE_CHUNK) {
            return GROWING_CHUNKS + (index >>> LARGE_CHUNK_BITS) - 1;
        }
        int bits = Integer.SIZE - Integer.numberOfLeadingZeros(index);
        return index < 1 << FIRST_CHUNK_BITS ? 0 : (bits - 1) / 2;
    }

    static int startOf(int chunk) {
        if (chunk >= GROWING_CHUNKS) return (chunk - GROWING_CHUNKS + 1) << LARGE_CHUNK_BITS;
        return chunk == 0 ? 0 : 1 << (2 * chunk);
    }

    static int lengthOf(int chunk) {
        return startOf(chunk + 1) - startOf(chunk);
    }
}
