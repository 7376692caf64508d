package io.sierra.storage.index;

import io.sierra.storage.segment.Bookmark;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The events of a segment that were confirmed between two {@link Bookmark}s. A long segment is
 * indexed part by part, so that neither the heap nor a start has to take all of it; the tables of
 * its parts are joined when it has ended.
 *
 * @param number from 0 on in its segment
 * @param from null for the beginning of the segment
 * @param to null for the end of the segment
 */
public record Part(int number, @Nullable Bookmark from, @Nullable Bookmark to) {
    /** All of a segment, or of several. */
    public static final Part WHOLE = new Part(0, null, null);

    /** A part that a rebuild has written to spare the heap, and that is never read again. */
    static Part temporary(int number) {
        return new Part(number, null, Bookmark.at(0));
    }

    /** Place of a part among those of all segments, as one ascending number. */
    static long position(int segment, int number) {
        return (long) segment << Integer.SIZE | number;
    }

    boolean isWhole() {
        return from == null && to == null;
    }

    boolean isLast() {
        return to == null;
    }

    /** Offset in the segment from which on its frames are read; 0 for the beginning. */
    public long startOffset() {
        return from == null ? 0 : from.fileOffset();
    }

    Part endingAt(Bookmark bookmark) {
        return new Part(number, from, bookmark);
    }

    /** The rest of the segment after this part, which is not the last one. */
    Part rest() {
        return new Part(number + 1, Objects.requireNonNull(to), null);
    }

    /** Its number in the names of files, see {@link IndexFileId#part}. */
    int fileNumber() {
        return isWhole() ? IndexFileId.NO_PART : number;
    }
}
