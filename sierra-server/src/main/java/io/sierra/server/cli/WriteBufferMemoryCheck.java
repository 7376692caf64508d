package io.sierra.server.cli;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.tools.CommandFailedException;
import java.lang.management.ManagementFactory;

/**
 * Checks at startup that the write buffers of all storage buckets fit into direct memory, which the
 * JVM limits to the heap size by default. Otherwise it reports an error that explains the cause.
 */
record WriteBufferMemoryCheck(int buckets, long segmentSizeBytes) {
    /** The size of the buffer of a {@code SegmentWriter}, unless segments are smaller. */
    private static final long BUFFER_BYTES = 1 << 20;

    /** Fails only if opening the store is certain to fail. Call before the store is created. */
    void requireRoom() {
        // Reading the JVM's flags would slow every start.
        if (neededBytes() >= HeapBudgetPlan.CURRENT.heapBytes()) {
            requireRoom(limitBytes());
        }
    }

    void requireRoom(long limitBytes) {
        if (neededBytes() >= limitBytes) {
            throw new CommandFailedException(message(limitBytes));
        }
    }

    /** Returns true if the buffers leave three quarters of the direct memory to the connections. */
    boolean leavesMostMemory() {
        return neededBytes() <= limitBytes() / 4;
    }

    /** Explains a failed start whose buffers alone would have fitted. Rethrows other errors. */
    CommandFailedException explain(OutOfMemoryError error) {
        if (!String.valueOf(error.getMessage()).contains("direct buffer memory")) {
            throw error;
        }
        return new CommandFailedException(message(limitBytes()), error);
    }

    private long neededBytes() {
        return buckets * Math.min(BUFFER_BYTES, segmentSizeBytes);
    }

    private String message(long limitBytes) {
        return ("not enough memory for bucket.count = %d: the write buffers need %d MB, and all"
                    + " buffers together are limited to %d MB; increase SIERRA_HEAP (or"
                    + " -XX:MaxDirectMemorySize, if set), or create the store with fewer buckets")
                .formatted(buckets, Math.ceilDiv(neededBytes(), 1 << 20), limitBytes >> 20);
    }

    private static long limitBytes() {
        HotSpotDiagnosticMXBean jvm =
                ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        long flag = Long.parseLong(jvm.getVMOption("MaxDirectMemorySize").getValue());
        return flag == 0 ? HeapBudgetPlan.CURRENT.heapBytes() : flag;
    }
}
