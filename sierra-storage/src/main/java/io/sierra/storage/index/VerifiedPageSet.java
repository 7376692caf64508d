package io.sierra.storage.index;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/** A thread-safe bit set of the index file pages whose checksums have been verified. */
final class VerifiedPageSet {
    private static final VarHandle WORD = MethodHandles.arrayElementVarHandle(long[].class);

    private final long[] words;

    VerifiedPageSet(long fileLength) {
        this.words = new long[Math.toIntExact(fileLength / IndexBlock.PAGE_LENGTH / Long.SIZE + 1)];
    }

    /**
     * Returns true if a file position is verified. A stale result only repeats the verification.
     */
    boolean contains(long position) {
        long page = position / IndexBlock.PAGE_LENGTH;
        long word = (long) WORD.getOpaque(words, (int) (page / Long.SIZE));
        return (word & (1L << page)) != 0;
    }

    /** Clears the set. A page that is being verified concurrently may remain set. */
    void clear() {
        for (int word = 0; word < words.length; word++) {
            WORD.setOpaque(words, word, 0L);
        }
    }

    /** Adds the pages that overlap a range of the file. */
    void add(long start, long end) {
        for (long page = start / IndexBlock.PAGE_LENGTH;
                page * IndexBlock.PAGE_LENGTH < end;
                page++) {
            var _ = (long) WORD.getAndBitwiseOr(words, (int) (page / Long.SIZE), 1L << page);
        }
    }
}
