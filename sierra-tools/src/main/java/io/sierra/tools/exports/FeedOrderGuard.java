package io.sierra.tools.exports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.tools.remote.ScanCursor;
import java.io.IOException;

/**
 * Ends the export of a whole store at the first two events whose order in the feed it cannot know:
 * events of different partitions and the same millisecond, for a user who may not read fractions.
 */
final class FeedOrderGuard {
    private final ExportPermissions permissions;
    private long lastMillis = -1;
    private long lastPartition;

    FeedOrderGuard(ExportPermissions permissions) {
        this.permissions = permissions;
    }

    /** Returns a delivery that first compares the event with the one that was delivered last. */
    ScanCursor.Delivery guard(RespValue.Dictionary event, ScanCursor.Delivery delivery)
            throws IOException {
        if (SystemStreamKind.Reader.FEED.omits(event.text("stream_id"))) {
            return delivery;
        }
        long millis = event.number("timestamp");
        long partition = event.number("partition_id");
        return () -> {
            if (millis == lastMillis && partition != lastPartition) {
                permissions.reject(
                        "this user may not read the order of events within a millisecond, which a"
                                + " copy of the store needs",
                        ExportPermissions.AS_BACKUP_USER + ", add --events-only");
            }
            lastMillis = millis;
            lastPartition = partition;
            delivery.run();
        };
    }
}
