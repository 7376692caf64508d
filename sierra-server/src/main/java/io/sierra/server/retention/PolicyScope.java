package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.StreamId;
import java.io.IOException;

/**
 * Decides whether a retention policy may delete from a stream.
 *
 * <p>{@link PolicySet#of} assigns {@code order-1~} to the policy of {@code order-1} by name,
 * because prefix tombstones can exempt streams only by name. That policy deletes from {@code
 * order-1~} only if the stream really holds the snapshots, that is, if {@code order-1} exists under
 * the same partition key.
 */
final class PolicyScope {
    private PolicyScope() {}

    static boolean includes(
            Node node, PolicySet rules, Rule policy, StreamIdWithPartitionKey stream)
            throws IOException {
        if (!policy.equals(rules.of(stream.id()))) {
            return false;
        }
        if (policy.isPrefix() || policy.name().equals(stream.id().toString())) {
            return true;
        }
        long watermark = node.reader().watermark(node.partitioning().partitionOf(stream.key()));
        return node.reader().streamVersion(StreamId.of(policy.name()), stream.key(), watermark)
                >= 0;
    }
}
