package io.sierra.client.internal.codec;

import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.internal.SystemStreamKind;
import org.jspecify.annotations.Nullable;

/** Recognizes the records of system streams, whose event names an application may also use. */
public final class SystemRecords {
    private SystemRecords() {}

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
