package io.sierra.cluster.remote;

import io.sierra.cluster.MessageKinds;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.PartitionTable;
import io.sierra.cluster.replica.PartitionView;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.cluster.routing.Sender;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventReader;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Sends the metadata of the partitions that this node leads or holds without a leader, such as
 * their ends, to nodes without a replica. Confined to one thread, except for {@link #hasListeners}.
 */
final class MetadataBroadcaster {
    private static final int EXPECTED_BYTES = 1 << 10;

    private final int ownNode;
    private final PartitionTable table;
    private final KnownPartitions known;
    private final EventReader store;
    private final Sender sender;

    /** Other nodes that are up. */
    private final Set<Integer> others = new TreeSet<>();

    /** By partition id: the state that was last sent. */
    private final PartitionView[] sentViews;

    private final long[] sentEnds;

    @Published private volatile boolean hasListeners;

    MetadataBroadcaster(
            int ownNode,
            int partitionCount,
            PartitionTable table,
            KnownPartitions known,
            EventReader store,
            Sender sender) {
        this.ownNode = ownNode;
        this.table = table;
        this.known = known;
        this.store = store;
        this.sender = sender;
        this.sentViews = new PartitionView[partitionCount];
        this.sentEnds = new long[partitionCount];
        Arrays.fill(sentViews, PartitionView.UNKNOWN);
    }

    void onNode(int node, boolean isUp) {
        if (isUp) {
            others.add(node);
        } else {
            others.remove(node);
        }
    }

    /** Returns true if the last broadcast had recipients: nodes that lack a partition led here. */
    boolean hasListeners() {
        return hasListeners;
    }

    /** Sends changed metadata, or all of it if {@code everything}, to recover from message loss. */
    void tell(boolean everything) {
        boolean found = false;
        Map<Integer, MessageWriter> messages = new HashMap<>();
        for (int id = 0; id < sentEnds.length; id++) {
            PartitionView view = table.viewOf(id);
            boolean leads = isLedBy(view) && table.leaderOf(id) == ownNode;
            if (!(leads || isHeldWithoutLeader(id, view)) || !hasListener(view)) {
                continue;
            }
            found |= leads;
            long end = store.watermark(id);
            boolean isNew = end != sentEnds[id] || !view.equals(sentViews[id]);
            if (isNew || everything) {
                sentEnds[id] = end;
                sentViews[id] = view;
                PartitionMetadata metadata = metadataOf(id, view, end);
                add(leads ? metadata : metadata.withInvertedId(), messages);
            }
        }
        hasListeners = found;
        messages.forEach((node, message) -> {
            var _ = sender.send(node, message.toBytes());
        });
    }

    private boolean isHeldWithoutLeader(int id, PartitionView view) {
        return view.leader() == null
                && view.confirmedIndex() >= view.configurationIndex()
                && known.isHere(id);
    }

    private boolean hasListener(PartitionView view) {
        for (int node : others) {
            boolean isVoter = false;
            for (Member voter : view.voters()) {
                isVoter |= voter.node() == node;
            }
            if (!isVoter) {
                return true;
            }
        }
        return false;
    }

    /** Returns true if this node leads and its configuration is committed, and therefore final. */
    private boolean isLedBy(PartitionView view) {
        Member leader = view.leader();
        return leader != null
                && leader.node() == ownNode
                && view.confirmedIndex() >= view.configurationIndex();
    }

    private PartitionMetadata metadataOf(int id, PartitionView view, long end) {
        return new PartitionMetadata(
                id,
                ownNode,
                view.term(),
                view.configurationIndex(),
                view.confirmedIndex(),
                end,
                view.voters().stream().map(Member::node).toList());
    }

    private void add(PartitionMetadata metadata, Map<Integer, MessageWriter> messages) {
        for (int node : others) {
            if (!metadata.voters().contains(node)) {
                metadata.write(
                        messages.computeIfAbsent(
                                node,
                                _ ->
                                        new MessageWriter(EXPECTED_BYTES)
                                                .code(MessageKinds.METADATA)));
            }
        }
    }
}
