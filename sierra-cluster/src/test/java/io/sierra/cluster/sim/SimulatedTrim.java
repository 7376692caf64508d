package io.sierra.cluster.sim;

import java.util.stream.LongStream;

/**
 * A simulated trim that expires the events at the indexes {@code first} to {@code last}.
 *
 * @param spared multiples of this index are skipped, as if in another stream; 0 skips none
 */
record SimulatedTrim(long first, long last, int spared) {
    /** Returns the indexes that the trim covers, whichever entries they hold. */
    long[] indexes() {
        return LongStream.rangeClosed(first, last)
                .filter(index -> spared == 0 || index % spared != 0)
                .toArray();
    }
}
