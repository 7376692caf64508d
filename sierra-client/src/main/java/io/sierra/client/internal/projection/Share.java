package io.sierra.client.internal.projection;

import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Determines which partitions one instance of a processor handles. */
public interface Share {
    /**
     * Renews the assignment and returns this instance's partitions. Called about once a second.
     *
     * @param knowsLess true if another release of the application handles more events
     */
    Set<Integer> renew(boolean knowsLess) throws Exception;

    /** Releases the partitions to other instances. */
    void end() throws Exception;

    /** Returns a fixed assignment. {@code partitions} throws until the partition count is known. */
    static Share of(IntSupplier partitions, int index, int of) {
        return new Share() {
            @Override
            public Set<Integer> renew(boolean knowsLess) {
                return part(partitions.getAsInt(), index, of);
            }

            @Override
            public void end() {}
        };
    }

    /** Returns the partitions of one instance under round-robin assignment. */
    static Set<Integer> part(int partitions, int index, int of) {
        return IntStream.range(0, partitions)
                .filter(partition -> partition % of == index)
                .boxed()
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
