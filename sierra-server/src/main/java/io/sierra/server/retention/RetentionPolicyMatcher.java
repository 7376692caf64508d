package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.StreamId;
import java.io.IOException;

/**
 * Decides whether a retention policy may delete from a stream.
 *
 * <p>The snapshots of a stream such as {@code order-1} are stored in {@code order-1~}. {@link
 * PolicySet#of} assigns that stream to the policy of {@code order-1} by its name alone, because a
 * deletion by prefix can exempt streams only by name. The policy deletes from {@code order-1~} only
 * if the stream really holds the snapshots, that is, if {@code order-1} exists under the same
 * partition key.
 */
final class RetentionPolicyMatcher {
    private RetentionPolicyMatcher() {}

    static boolean includes(
            Node node, PolicySet rules, RetentionPolicy policy, StreamIdWithPartitionKey stream)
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
