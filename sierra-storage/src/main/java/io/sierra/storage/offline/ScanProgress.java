package io.sierra.storage.offline;

import java.util.function.LongConsumer;

/** Receives the number of bytes that each read of a segment has returned. */
public interface ScanProgress extends LongConsumer {
    ScanProgress NONE =
            new ScanProgress() {
                @Override
                public void addPlannedBytes(long lengthBytes) {}

                @Override
                public void accept(long lengthBytes) {}
            };

    /** Increases the estimated total of bytes to read. */
    void addPlannedBytes(long lengthBytes);
}
