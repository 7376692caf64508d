package io.sierra.cluster;

import io.sierra.storage.bucket.EraseStatus;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * How far a node has carried out erasures.
 *
 * @param node its index; 0 if it is alone
 * @param status null if it does not answer, or may have orders that it has not read
 * @param problem reason for that; empty if it answers
 */
public record NodeErasures(int node, @Nullable EraseStatus status, String problem) {
    /** A node that cannot tell, for this reason. */
    public static NodeErasures unknown(int node, IOException reason) {
        return new NodeErasures(node, /* status= */ null, String.valueOf(reason.getMessage()));
    }
}
