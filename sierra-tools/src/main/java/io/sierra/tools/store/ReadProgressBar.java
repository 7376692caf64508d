package io.sierra.tools.store;

import io.sierra.storage.offline.ScanProgress;
import io.sierra.tools.ProgressBar;

/** A thread-safe progress bar for the number of bytes that a command has read. */
final class ReadProgressBar implements ScanProgress {
    private final ProgressBar progress;
    private long plannedBytes;
    private long readBytes;

    ReadProgressBar(ProgressBar progress) {
        this.progress = progress;
    }

    @Override
    public synchronized void addPlannedBytes(long lengthBytes) {
        plannedBytes += lengthBytes;
    }

    @Override
    public synchronized void accept(long lengthBytes) {
        readBytes += lengthBytes;
        progress.update(readBytes, Math.min(1, (double) readBytes / plannedBytes));
    }

    synchronized void end() {
        progress.clear();
    }
}
