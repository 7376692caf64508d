package io.sierra.storage.index;

import java.io.IOException;

/**
 * A cursor over sorted entries, which {@link CursorHeap} can merge. The first 128 bits of the
 * current entry's sort key are fields, so that most comparisons call no method.
 *
 * @param <C> the type of the cursors that are merged with this one
 */
public abstract class SortedCursor<C> {
    /** The first word of the key, which is compared unsigned. */
    protected long keyHigh;

    /** The second word of the key, which is compared unsigned. */
    protected long keyLow;

    /** Moves to the next entry and sets its fields; returns false at the end. */
    protected abstract boolean next() throws IOException;

    /** Compares the current entry with that of a cursor whose first two words are equal. */
    protected abstract int compareRest(C other);
}
