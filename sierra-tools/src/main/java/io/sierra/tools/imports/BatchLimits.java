package io.sierra.tools.imports;

import java.util.Collection;
import java.util.List;
import java.util.stream.Gatherers;

/** The size of the batches in which an import sends lines to the server. */
public final class BatchLimits {
    /** Enough lines for the server to share syncs between appends. */
    public static final int LINES = 500;

    /** Bounds the memory of a batch with large events. */
    static final int BYTES = 8 << 20;

    private BatchLimits() {}

    static <T> List<List<T>> split(Collection<T> items, int batchSize) {
        return items.stream().gather(Gatherers.windowFixed(batchSize)).toList();
    }

    /** Returns true if a batch with these lines and bytes can take another line. */
    static boolean hasCapacity(List<?> items, long bytes) {
        return items.size() < LINES && bytes < BYTES;
    }
}
