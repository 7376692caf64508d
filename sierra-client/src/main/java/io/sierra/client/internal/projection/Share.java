package io.sierra.client.internal.projection;

import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The partitions that one instance of a processor handles. */
public interface Share {
    /**
     * Renews the share; called about once a second.
     *
     * @param knowsLess whether there is a release that handles more events
     */
    Set<Integer> renew(boolean knowsLess) throws Exception;

    /** Leaves the share to others. */
    void end() throws Exception;

    /**
     * A fixed share.
     *
     * @param partitions number of all; throws until a node has told it
     */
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

    /** Partitions of one instance if all have about as many. */
    static Set<Integer> part(int partitions, int index, int of) {
        return IntStream.range(0, partitions)
                .filter(partition -> partition % of == index)
                .boxed()
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
