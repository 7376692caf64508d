package io.sierra.client.internal.codec;

import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.id.SnapshotStreams;
import io.sierra.protocol.id.SystemStreamKind;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the bookkeeping events of system streams, such as checkpoints and deadlines, which an
 * application's consumers skip. The event name alone does not decide, because an application may
 * use the same name.
 */
public final class SystemEventClassifier {
    /** The event name of a request's receipt. */
    public static final String RECEIPT_NAME = "RequestCompleted";

    private static final String RECEIPT_PREFIX = "request:";

    private SystemEventClassifier() {}

    /**
     * Returns true if a stream id, or a prefix of ids, is reserved for the receipts of requests.
     */
    public static boolean isReceiptStream(String stream) {
        return stream.startsWith(RECEIPT_PREFIX);
    }

    /** Returns false for system streams and snapshots. */
    public static boolean isApplicationStream(String stream) {
        return !SystemStreamKind.isReserved(stream) && !SnapshotStreams.isSnapshotStream(stream);
    }

    /** Returns false for system streams, snapshots and receipts, whose expiry leaves no gap. */
    public static boolean countsIfExpired(String stream) {
        return isApplicationStream(stream) && !isReceiptStream(stream);
    }

    /** Returns true for a snapshot, even an erased one. */
    public static boolean isSnapshot(StoredEvent event) {
        return SnapshotStreams.isSnapshot(event.stream(), event.originalName());
    }

    /** Returns true if a typed consumer of the streams with this prefix skips the event. */
    public static boolean isSkipped(StoredEvent event, String prefix) {
        return SystemStreamKind.Reader.FEED.omits(kindOf(event)) && !prefix.startsWith("$");
    }

    public static boolean isDeadline(StoredEvent event) {
        return kindOf(event) == SystemStreamKind.DEADLINE;
    }

    private static @Nullable SystemStreamKind kindOf(StoredEvent event) {
        return SystemStreamKind.of(event.stream()) == null
                ? null // avoids copying the metadata
                : SystemStreamKind.ofEvent(
                        event.stream(), event.name(), event.metadata(), event.isErased());
    }
}
