package io.sierra.client.internal.projection;

import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Determines which partitions one instance of a processor handles. */
public interface PartitionAssignor {
    /**
     * Renews the assignment and returns this instance's partitions. Called about once a second.
     *
     * @param isSuperseded true if another release of the application handles more events
     */
    Set<Integer> renew(boolean isSuperseded) throws Exception;

    /** Releases the partitions to other instances. */
    void end() throws Exception;

    /** Returns a fixed assignment. {@code partitions} throws until the partition count is known. */
    static PartitionAssignor of(IntSupplier partitions, int index, int of) {
        return new PartitionAssignor() {
            @Override
            public Set<Integer> renew(boolean isSuperseded) {
                return partitionsOf(partitions.getAsInt(), index, of);
            }

            @Override
            public void end() {}
        };
    }

    /** Returns the partitions of one instance under round-robin assignment. */
    static Set<Integer> partitionsOf(int partitions, int index, int of) {
        return IntStream.range(0, partitions)
                .filter(partition -> partition % of == index)
                .boxed()
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
