package io.sierra.client.internal.codec;

import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.id.SystemStreamKind;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the bookkeeping events of system streams, such as checkpoints and deadlines, which an
 * application's consumers skip. The event name alone does not decide, because an application may
 * use the same name.
 */
public final class SystemEventClassifier {
    private SystemEventClassifier() {}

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
