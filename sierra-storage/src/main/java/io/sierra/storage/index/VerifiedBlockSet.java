package io.sierra.storage.index;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/** A thread-safe bit set of the index file blocks whose checksums have been verified. */
final class VerifiedBlockSet {
    private static final VarHandle WORD = MethodHandles.arrayElementVarHandle(long[].class);

    private final long[] words;

    VerifiedBlockSet(long fileLength) {
        this.words = new long[Math.toIntExact(fileLength / IndexBlock.LENGTH / Long.SIZE + 1)];
    }

    /** Returns true if a block is verified. A stale result only causes a second verification. */
    boolean contains(long block) {
        long word = (long) WORD.getOpaque(words, (int) (block / Long.SIZE));
        return (word & (1L << block)) != 0;
    }

    /** Clears the set. A block that is being verified concurrently may remain set. */
    void clear() {
        for (int word = 0; word < words.length; word++) {
            WORD.setOpaque(words, word, 0L);
        }
    }

    void add(long block) {
        var _ = (long) WORD.getAndBitwiseOr(words, (int) (block / Long.SIZE), 1L << block);
    }
}
