package io.sierra.client.internal.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.internal.SystemStreamKind;

/** Recognizes the records of system streams, whose event names an application may also use. */
public final class SystemRecords {
    private SystemRecords() {}

    /** Returns true if a typed consumer of the streams with this prefix skips the event. */
    public static boolean isSkipped(StoredEvent event, String prefix) {
        SystemStreamKind kind = SystemStreamKind.ofRecord(event.stream(), event.name());
        return SystemStreamKind.Reader.FEED.omits(kind)
                && !prefix.startsWith("$")
                && (kind != SystemStreamKind.DEADLINE || isDeadline(event));
    }

    public static boolean isDeadline(StoredEvent event) {
        return SystemStreamKind.of(event.stream()) == SystemStreamKind.DEADLINE
                && (event.isErased()
                        || (SystemStreamKind.DEADLINE.eventNames().contains(event.name())
                                && new String(event.metadata(), UTF_8)
                                        .matches("\\{\"stream_version\":\\d+}")));
    }
}
