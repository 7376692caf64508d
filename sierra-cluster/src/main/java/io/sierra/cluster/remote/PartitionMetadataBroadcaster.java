package io.sierra.cluster.remote;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.replica.ReplicaStateView;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventReader;
import java.util.BitSet;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the nodes that have no replica of a partition informed of its leader, voters and committed
 * end. A node sends this metadata for the partitions that it leads, or holds while they have no
 * leader. Confined to one thread, except for {@link #isUrgent} and {@link #onWatched}.
 *
 * <p>A new leader or configuration is announced immediately, and so is a new end to the nodes that
 * {@linkplain WatchedPartitions watch} its partition. Other ends accompany the next heartbeat, so
 * that appends cause no messages to the nodes that have not asked for them.
 */
public final class PartitionMetadataBroadcaster {
    private static final int EXPECTED_BYTES = 1 << 10;

    private final int ownNode;
    private final ReplicaStateTable table;
    private final PartitionMetadataCache known;
    private final EventReader store;
    private final PeerMessageSender sender;

    /** Other nodes that are up. */
    private final Map<Integer, Recipient> others = new TreeMap<>();

    /** By node index: the partitions that the node watches. */
    private final Map<Integer, BitSet> watchedByNode = new ConcurrentHashMap<>();

    /** Whether the nodes or their watched partitions have changed since the last selection. */
    private final AtomicBoolean hasOtherRecipients = new AtomicBoolean(true);

    /** By partition id: the newest state that this node has announced, or is about to announce. */
    private final AtomicReferenceArray<@Nullable Announcement> announcements;

    /** The partitions to announce, as of {@link #knownVersion}. */
    private int[] partitions = {};

    /** Those of the {@link #partitions} that a node without a replica watches. */
    @Published private volatile int[] watchedPartitions = {};

    @Published private volatile long knownVersion = -1;

    /** Whether any of the {@link #partitions} is led by this node. */
    @Published private volatile boolean leadsAny;

    /** Number of the last announcement. */
    private long lastNumber;

    private record Announcement(long number, ReplicaStateView view, PartitionMetadata metadata) {}

    private static final class Recipient {
        /** The node has been sent all announcements up to this number. */
        long sentNumber;

        /** The node has been sent the announcements of its watched partitions up to this number. */
        long sentWatchedNumber;

        BitSet watched = new BitSet();
    }

    PartitionMetadataBroadcaster(
            int ownNode,
            int partitionCount,
            ReplicaStateTable table,
            PartitionMetadataCache known,
            EventReader store,
            PeerMessageSender sender) {
        this.ownNode = ownNode;
        this.table = table;
        this.known = known;
        this.store = store;
        this.sender = sender;
        this.announcements = new AtomicReferenceArray<>(partitionCount);
    }

    void onNode(int node, boolean isUp) {
        if (isUp) {
            others.putIfAbsent(node, new Recipient());
        } else {
            others.remove(node);
        }
        hasOtherRecipients.set(true);
    }

    /** Records the partitions that a node has listed in its heartbeat. */
    public void onWatched(int node, BitSet partitionIds) {
        if (!partitionIds.equals(watchedByNode.put(node, partitionIds))) {
            hasOtherRecipients.set(true);
        }
    }

    /** Returns true if {@link #broadcastUrgent} may have something to send. */
    public boolean isUrgent() {
        if (leadsAny && (hasOtherRecipients.get() || known.version() != knownVersion)) {
            return true;
        }
        for (int id : watchedPartitions) {
            Announcement last = announcements.get(id);
            if (last != null && last.metadata.end() != store.watermark(id)) {
                return true;
            }
        }
        return false;
    }

    /** Sends all metadata, to recover from message loss. */
    public void broadcastAll() {
        others.values().forEach(recipient -> recipient.sentNumber = 0);
        broadcastChanges();
    }

    /** Sends everything that has changed. */
    public void broadcastChanges() {
        var _ = selectPartitions();
        var _ = update(partitions);
        others.forEach(this::sendChanges);
    }

    /** Sends new leaders and configurations, and the new ends of watched partitions. */
    public void broadcastUrgent() {
        boolean isReconfigured = update(selectPartitions() ? partitions : watchedPartitions);
        others.forEach(isReconfigured ? this::sendChanges : this::sendWatchedChanges);
    }

    /** Selects the partitions to announce; returns false if the last selection is still valid. */
    private boolean selectPartitions() {
        long version = known.version();
        if (!hasOtherRecipients.getAndSet(false) && version == knownVersion) {
            return false;
        }
        knownVersion = version;
        others.forEach((node, recipient) -> {
            BitSet watched = watchedByNode.getOrDefault(node, recipient.watched);
            if (!watched.equals(recipient.watched)) {
                recipient.watched = watched;
                recipient.sentWatchedNumber = recipient.sentNumber;
            }
        });
        partitions =
                IntStream.range(0, announcements.length()).filter(this::isToBeAnnounced).toArray();
        leadsAny = IntStream.of(partitions).anyMatch(id -> leads(id, table.replicaStateOf(id)));
        watchedPartitions = IntStream.of(partitions).filter(this::hasWatcher).toArray();
        return true;
    }

    /** Updates the announcements; returns true if a leader or a configuration has changed. */
    private boolean update(int[] partitionIds) {
        boolean isReconfigured = false;
        for (int id : partitionIds) {
            ReplicaStateView view = table.replicaStateOf(id);
            boolean leads = leads(id, view);
            long end = store.watermark(id);
            Announcement last = announcements.get(id);
            if (!leads && !isHeldWithoutLeader(id, view)) {
                announcements.set(id, null); // changed by another thread since the selection
            } else if (last == null || end != last.metadata.end() || !view.equals(last.view)) {
                PartitionMetadata metadata = metadataOf(id, view, end);
                announcements.set(
                        id,
                        new Announcement(
                                ++lastNumber, view, leads ? metadata : metadata.withInvertedId()));
                isReconfigured |=
                        leads
                                && (last == null
                                        || last.view.leader() == null
                                        || last.view.term() != view.term()
                                        || last.view.configurationIndex()
                                                != view.configurationIndex());
            }
        }
        return isReconfigured;
    }

    private boolean isToBeAnnounced(int id) {
        ReplicaStateView view = table.replicaStateOf(id);
        return (leads(id, view) || isHeldWithoutLeader(id, view)) && hasListener(view);
    }

    private boolean isHeldWithoutLeader(int id, ReplicaStateView view) {
        return view.leader() == null
                && view.committedIndex() >= view.configurationIndex()
                && known.isLocalVoter(id)
                && !known.offlineReplicaRoutes().isOffline(id);
    }

    private boolean hasListener(ReplicaStateView view) {
        for (int node : others.keySet()) {
            if (!isVoter(node, view)) {
                return true;
            }
        }
        return false;
    }

    private boolean hasWatcher(int id) {
        for (Map.Entry<Integer, Recipient> other : others.entrySet()) {
            if (other.getValue().watched.get(id)
                    && !isVoter(other.getKey(), table.replicaStateOf(id))) {
                return true;
            }
        }
        return false;
    }

    private static boolean isVoter(int node, ReplicaStateView view) {
        for (Member voter : view.voters()) {
            if (voter.node() == node) {
                return true;
            }
        }
        return false;
    }

    /** Returns true if this node leads and its configuration is committed, and therefore final. */
    private boolean leads(int id, ReplicaStateView view) {
        Member leader = view.leader();
        return leader != null
                && leader.node() == ownNode
                && table.leaderOf(id) == ownNode
                && view.committedIndex() >= view.configurationIndex();
    }

    private PartitionMetadata metadataOf(int id, ReplicaStateView view, long end) {
        return new PartitionMetadata(
                id,
                ownNode,
                view.term(),
                view.configurationIndex(),
                view.committedIndex(),
                end,
                view.voters().stream().map(Member::node).toList());
    }

    private void sendChanges(int node, Recipient recipient) {
        send(node, partitions, _ -> true, recipient.sentNumber);
        recipient.sentNumber = lastNumber;
        recipient.sentWatchedNumber = lastNumber;
    }

    private void sendWatchedChanges(int node, Recipient recipient) {
        send(node, watchedPartitions, recipient.watched::get, recipient.sentWatchedNumber);
        recipient.sentWatchedNumber = lastNumber;
    }

    /** Sends a node the selected announcements that follow the given number, if there are any. */
    private void send(int node, int[] partitionIds, IntPredicate isSelected, long afterNumber) {
        if (afterNumber == lastNumber) {
            return;
        }
        MessageWriter message = null;
        for (int id : partitionIds) {
            Announcement next = announcements.get(id);
            if (next != null
                    && next.number > afterNumber
                    && isSelected.test(id)
                    && !next.metadata.voters().contains(node)) {
                if (message == null) {
                    message =
                            new MessageWriter(EXPECTED_BYTES).writeTypeCode(MessageKinds.METADATA);
                }
                next.metadata.write(message);
            }
        }
        if (message != null) {
            var _ = sender.send(node, message.toBytes());
        }
    }
}
