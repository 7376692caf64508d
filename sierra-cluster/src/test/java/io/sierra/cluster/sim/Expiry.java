package io.sierra.cluster.sim;

import java.util.stream.LongStream;

/**
 * An order by which the events of some earlier entries expire.
 *
 * @param spared each index that is a multiple of this has an event of another stream; 0 if none has
 */
record Expiry(long first, long last, int spared) {
    /** Indexes that it names, whatever entries are there. */
    long[] indexes() {
        return LongStream.rangeClosed(first, last)
                .filter(index -> spared == 0 || index % spared != 0)
                .toArray();
    }
}
