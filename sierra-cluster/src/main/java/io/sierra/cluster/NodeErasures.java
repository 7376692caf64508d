package io.sierra.cluster;

import io.sierra.storage.bucket.EraseStatus;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The progress of erasures on one node.
 *
 * @param node node index; 0 if standalone
 * @param status null if the node does not respond or may have unread tombstones
 * @param problem why {@code status} is null; otherwise empty
 */
public record NodeErasures(int node, @Nullable EraseStatus status, String problem) {
    /** Returns the result for a node whose progress could not be determined. */
    public static NodeErasures unknown(int node, IOException reason) {
        return new NodeErasures(node, /* status= */ null, String.valueOf(reason.getMessage()));
    }
}
