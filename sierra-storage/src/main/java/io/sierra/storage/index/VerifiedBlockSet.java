package io.sierra.storage.index;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/** Blocks of an index file that have been verified since it was opened. For any thread. */
final class VerifiedBlockSet {
    private static final VarHandle WORD = MethodHandles.arrayElementVarHandle(long[].class);

    private final long[] words;

    /** Begins without verified blocks, for a file with so many bytes. */
    VerifiedBlockSet(long fileLength) {
        this.words = new long[Math.toIntExact(fileLength / IndexBlock.LENGTH / Long.SIZE + 1)];
    }

    /** A stale answer is harmless: the block is verified twice. */
    boolean contains(long block) {
        long word = (long) WORD.getOpaque(words, (int) (block / Long.SIZE));
        return (word & (1L << block)) != 0;
    }

    /** Forgets all blocks. One that is being verified may stay. */
    void clear() {
        for (int word = 0; word < words.length; word++) {
            WORD.setOpaque(words, word, 0L);
        }
    }

    void add(long block) {
        var _ = (long) WORD.getAndBitwiseOr(words, (int) (block / Long.SIZE), 1L << block);
    }
}
