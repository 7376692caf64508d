package io.sierra.tools.store;

import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;

/**
 * Prints the records (frames) of segment files in one of the output formats of {@code sierradb
 * dump}.
 */
interface SegmentFramePrinter {

    /** Prints a frame without its events. */
    default void frame(String file, FrameReader frame) throws IOException {}

    /** Prints the frame reader's current event. */
    void event(String file, FrameReader frame) throws IOException;

    default void corruption(String file, CorruptRange corruption) throws IOException {}

    default void missing(String file) throws IOException {}

    /** Prints the offset at which a segment's log ends, and whether a torn write follows. */
    default void end(String file, long fileOffset, boolean tornTail) throws IOException {}

    /**
     * Ends the dump of a partition or stream. The printer may need other events of the partition.
     */
    default void endOfPartition(PartitionScan partition) throws IOException {}

    /** Reads all readable events of a partition. */
    interface PartitionScan {
        void forEachEvent(EventHandler handler) throws IOException;
    }

    interface EventHandler {
        void accept(FrameReader event) throws IOException;
    }
}
