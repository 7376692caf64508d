package io.sierra.storage.erase;

import io.sierra.protocol.id.SnapshotStreams;
import io.sierra.protocol.id.StreamId;

/** Defines the streams whose expiry no consumer misses: snapshots, system streams and receipts. */
public final class DisposableStreams {
    private DisposableStreams() {}

    public static boolean isDisposable(StreamId stream) {
        String id = stream.toString();
        return isDisposablePrefix(id) || SnapshotStreams.isSnapshotStream(id);
    }

    public static boolean isDisposablePrefix(String prefix) {
        return prefix.startsWith("$") || prefix.startsWith("request:");
    }
}
