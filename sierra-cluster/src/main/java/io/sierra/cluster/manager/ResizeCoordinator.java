package io.sierra.cluster.manager;

import io.sierra.cluster.config.ClusterOptions;
import io.sierra.cluster.membership.ClusterSize;
import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.ResizeRequest;
import io.sierra.storage.io.Device;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs this node's part in changing the number of nodes in the cluster. An operator's request
 * first sets the target size, which spreads to the other nodes in handshakes. Once the nodes agree
 * on the target, it becomes the cluster's size, which determines where partitions are placed. This
 * class saves, applies and announces both steps. Runs on the {@link ClusterThread}.
 */
record ResizeCoordinator(
        ClusterOptions options,
        Device device,
        Membership membership,
        TargetVotersUpdater targets,
        HandshakeExchange handshakes) {
    private static final Logger LOG = LoggerFactory.getLogger(ResizeCoordinator.class);

    /** Returns the target size: that of the request, or the configured one if there is none. */
    static Wanted wantedAfter(ResizeRequest resize, ClusterOptions options) {
        int nodes = resize.equals(ResizeRequest.NONE) ? options.nodeCount() : resize.nodeCount();
        return new Wanted(nodes, options.effectiveReplicationFactor(nodes));
    }

    /** Tells the operator at startup if a stored request overrides {@code node.count}. */
    void logIgnoredNodeCount() {
        if (membership.targetSize().nodeCount() != options.nodeCount()) {
            logResize(membership.resizeRequest());
        }
    }

    /** Applies an operator's request to this node; throws if it cannot be saved. */
    ResizeRequest request(int nodeCount) throws IOException {
        ResizeRequest resize =
                new ResizeRequest(membership.latestResizeRequest().number() + 1, nodeCount);
        resize.write(device);
        apply(resize);
        return resize;
    }

    /** Adopts a newer resize request that another node has reported. */
    void adoptLatestRequest() {
        ResizeRequest resize = membership.latestResizeRequest();
        if (resize.equals(membership.resizeRequest())) {
            return;
        }
        try {
            resize.write(device);
        } catch (IOException e) {
            LOG.error(
                    "failed to save the target node count of a cluster resize in the data"
                        + " directory; the resize continues, and the other nodes resend the count"
                        + " after a restart",
                    e);
        }
        apply(resize);
    }

    /** Adopts a newly agreed cluster size, which may exclude this node. */
    void adoptLatestSize() {
        ClusterSize size = membership.latestSize();
        if (size.equals(membership.size())) {
            return;
        }
        try {
            size.write(device);
        } catch (IOException e) {
            LOG.error(
                    "failed to save the cluster size in the data directory; the new size applies,"
                            + " and the other nodes resend it after a restart",
                    e);
        }
        if (size.replicationFactor() < membership.size().replicationFactor()) {
            LOG.warn(
                    "each partition will have {} replicas instead of {}",
                    size.replicationFactor(),
                    membership.size().replicationFactor());
        }
        membership.setClusterSize(size);
        targets.invalidate();
        LOG.info(
                "each partition is now assigned to {} of the nodes {}",
                size.replicationFactor(),
                membership.topology().nodesForClusterSize(size.nodeCount()));
        handshakes.announce();
    }

    private void apply(ResizeRequest resize) {
        membership.setResizeRequest(resize, wantedAfter(resize, options));
        targets.invalidate();
        logResize(resize);
        handshakes.announce();
    }

    private void logResize(ResizeRequest resize) {
        LOG.info(
                "the target size of the cluster is {} nodes, set by the last `sierradb cluster"
                        + " resize` or `remove`{}",
                resize.nodeCount(),
                resize.nodeCount() == options.nodeCount()
                        ? ""
                        : "; node.count = " + options.nodeCount() + " is ignored");
    }
}
