package io.sierra.storage.read;

import io.sierra.storage.index.StreamKey;
import io.sierra.storage.io.MappedPageGuard;
import org.jspecify.annotations.Nullable;

/**
 * A fixed-size cache of the earliest and latest event time in each block of consecutive stream
 * versions, so that a search by time can skip blocks within a segment. Searches fill it as they
 * scan whole blocks. Bisection would be wrong, because clients may choose timestamps.
 *
 * <p>Thread-safe without locks: blocks are immutable, and a lost update only repeats a scan.
 */
final class StreamTimeRangeCache {
    static final int BLOCK_VERSIONS = 512;

    private static final int SLOTS = 8192;

    private final @Nullable Block[] blocks = new @Nullable Block[SLOTS];

    /** The inclusive time range of the versions from {@code number * BLOCK_VERSIONS} on. */
    private record Block(long keyHigh, long keyLow, long number, long firstNanos, long lastNanos) {}

    private static int slotOf(StreamKey stream, long number) {
        return Math.floorMod(stream.low() + number, SLOTS);
    }

    /** Consults and fills the cache during one scan of a stream. Not thread-safe. */
    final class Search {
        private final StreamKey stream;
        private final EventSelectionMatcher selector;
        private final boolean isBackwards;

        /** The block that the scan is in, and the number and time range of its events so far. */
        private long number = -1;

        private int seen;
        private long firstNanos;
        private long lastNanos;

        Search(StreamKey stream, EventSelectionMatcher selector, boolean isBackwards) {
            this.stream = stream;
            this.selector = selector;
            this.isBackwards = isBackwards;
        }

        /** Returns {@code version}, or the version after its block if the block has no match. */
        long skip(long version) {
            long wanted = version / BLOCK_VERSIONS;
            Block block = blocks[slotOf(stream, wanted)];
            if (block == null
                    || block.number() != wanted
                    || block.keyHigh() != stream.high()
                    || block.keyLow() != stream.low()
                    || selector.mayMatch(block.firstNanos(), block.lastNanos())) {
                return version;
            }
            return isBackwards ? (wanted * BLOCK_VERSIONS) - 1 : (wanted + 1) * BLOCK_VERSIONS;
        }

        /** Notes a committed event. The scan passes each version at most once. */
        void onEvent(long version, long timestampNanos) {
            if (version / BLOCK_VERSIONS != number) {
                number = version / BLOCK_VERSIONS;
                seen = 0;
                firstNanos = Long.MAX_VALUE;
                lastNanos = Long.MIN_VALUE;
            }
            firstNanos = Math.min(firstNanos, timestampNanos);
            lastNanos = Math.max(lastNanos, timestampNanos);
            if (++seen == BLOCK_VERSIONS) {
                MappedPageGuard.throwPendingError(); // a failed page read yields arbitrary times
                blocks[slotOf(stream, number)] =
                        new Block(stream.high(), stream.low(), number, firstNanos, lastNanos);
            }
        }
    }
}
