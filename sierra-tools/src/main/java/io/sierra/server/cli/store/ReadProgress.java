package io.sierra.server.cli.store;

import io.sierra.server.cli.tool.Progress;
import io.sierra.storage.offline.internal.ScanProgress;

/** A thread-safe progress bar for the number of bytes that a command has read. */
final class ReadProgress implements ScanProgress {
    private final Progress progress;
    private long plannedBytes;
    private long readBytes;

    ReadProgress(Progress progress) {
        this.progress = progress;
    }

    @Override
    public synchronized void plan(long lengthBytes) {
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
