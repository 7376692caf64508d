package io.sierra.cluster;

import io.sierra.cluster.membership.Hello;
import io.sierra.cluster.subscription.Connectivity;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** Write path of a node: alone, or together with other nodes. Any thread. */
interface Writers extends AutoCloseable {
    /** Hands an append over, see {@link Node#offer}. */
    @Nullable Failure offer(AppendRequest request);

    /** See {@link Node#keyRule}. */
    KeyRule keyRule();

    /** Appends that wait for the thread of a bucket. */
    int queued(int bucketId);

    /** See {@link Node#findLatestEnd}. */
    void findLatestEnd(int partitionId, LatestEnd receiver);

    /** See {@link Node#showEverywhere}. */
    default void showEverywhere(int partitionId, long end) {}

    /** See {@link Node#onShow}. */
    default void onShow(IntConsumer follower) {}

    /** See {@link Node#cut}. */
    ConsistentSnapshot cut() throws IOException;

    /** See {@link Node#resize}. */
    void resize(int nodeCount) throws IOException;

    /** See {@link Node#erasures}. */
    List<NodeErasures> erasures(@Nullable StreamId streamId);

    /** See {@link Node#leaderElsewhere}. */
    default int leaderElsewhere(int partitionId) {
        return -1;
    }

    /** Connectivity of the node within its cluster. */
    Connectivity connectivity();

    /** See {@link Node#stall}. */
    default String stall() {
        return "";
    }

    /** Status of the cluster; null if there is none. */
    @Nullable ClusterStatus clusterStatus();

    /** Sets the listener for a layout with which this node could join others, until it has it. */
    default void onOtherLayout(Consumer<Hello.Layout> listener) {}

    /** See {@link LocalNode#letOthersLead}. */
    void letOthersLead();

    /** Finishes accepted requests. The store may be closed then. */
    @Override
    void close();
}
