package io.sierra.cluster.status;

import io.sierra.storage.bucket.EraseStatus;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * One node's progress in physically removing erased event data from its files, or the reason why
 * that progress is unknown.
 *
 * @param node node index; 0 if standalone
 * @param status null if the node does not respond or may have unread tombstones
 * @param problem why {@code status} is null; otherwise empty
 */
public record NodeErasureStatus(int node, @Nullable EraseStatus status, String problem) {
    /** Returns the result for a node whose progress could not be determined. */
    public static NodeErasureStatus unknown(int node, IOException reason) {
        return new NodeErasureStatus(node, /* status= */ null, String.valueOf(reason.getMessage()));
    }
}
