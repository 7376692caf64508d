package io.sierra.cluster.remote;

import io.sierra.cluster.partition.Member;
import io.sierra.cluster.replica.ReplicaStateSnapshot;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.cluster.routing.PeerMessageSender;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventReader;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the nodes that have no replica of a partition informed of its leader, voters and committed
 * end. A node sends this metadata for the partitions that it leads, or holds while they have no
 * leader. Confined to one thread, except for {@link #hasListeners}, {@link #isPrompt} and {@link
 * #onRead}.
 *
 * <p>A new leader or configuration is announced at once. New ends go at once to the nodes that read
 * from this node. The other nodes share a fixed budget of messages, so that the traffic does not
 * grow with the product of nodes and commits.
 */
final class PartitionMetadataBroadcaster {
    private static final int EXPECTED_BYTES = 1 << 10;

    /** The budget is 100 messages per second, with bursts of 500. */
    private static final long NANOS_PER_MESSAGE = TimeUnit.MILLISECONDS.toNanos(10);

    private static final long BURST_NANOS = 500 * NANOS_PER_MESSAGE;

    /** The longest delay of a new end, whatever the budget. */
    private static final long MAX_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** Time after its last request for which a node counts as a reader. */
    private static final long READER_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final int ownNode;
    private final ReplicaStateTable table;
    private final PartitionMetadataCache known;
    private final EventReader store;
    private final PeerMessageSender sender;

    /** Other nodes that are up. */
    private final Map<Integer, Recipient> others = new TreeMap<>();

    private final Set<Integer> newReaders = ConcurrentHashMap.newKeySet();

    /** By partition id: the newest state that this node has announced to any node. */
    private final @Nullable Announcement[] announcements;

    /** The partitions to announce, as of {@link #knownVersion}. */
    private int[] partitions = {};

    private long knownVersion = -1;

    /** Number of the last announcement. */
    private long lastNumber;

    /** Time until the budget allows the next broadcast, as of {@link #debtAtNanos}. */
    private long debtNanos = -BURST_NANOS;

    private long debtAtNanos;

    @Published private volatile boolean hasListeners;
    @Published private volatile boolean isPrompt;

    private record Announcement(
            long number, ReplicaStateSnapshot view, PartitionMetadata metadata) {}

    private static final class Recipient {
        /** Number of the last announcement that the node was sent. */
        long sentNumber;

        /** Remaining time for which the node counts as a reader. */
        long readerNanos;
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
        this.announcements = new Announcement[partitionCount];
    }

    void onNode(int node, boolean isUp) {
        if (isUp) {
            others.putIfAbsent(node, new Recipient());
        } else {
            others.remove(node);
        }
        knownVersion = -1;
    }

    /** Returns true if the last broadcast had recipients: nodes that lack a partition led here. */
    boolean hasListeners() {
        return hasListeners;
    }

    /** Returns true if {@link #broadcastDue} would send a new end at once. */
    boolean isPrompt() {
        return isPrompt;
    }

    void onRead(int node) {
        newReaders.add(node);
    }

    /** Sends all metadata, to recover from message loss. */
    void broadcastAll() {
        var _ = update();
        others.forEach((node, recipient) -> {
            var _ = send(node, recipient, /* afterNumber= */ 0);
        });
    }

    /** Sends the changes that are urgent or fit the budget. */
    void broadcastDue(long nowNanos) {
        long elapsed = Math.clamp(nowNanos - debtAtNanos, 0, READER_NANOS);
        debtAtNanos = nowNanos;
        debtNanos = Math.max(debtNanos - elapsed, -BURST_NANOS);
        boolean isForAll = update() || debtNanos <= 0;
        boolean hasReaders = false;
        for (Map.Entry<Integer, Recipient> other : others.entrySet()) {
            Recipient recipient = other.getValue();
            recipient.readerNanos =
                    newReaders.remove(other.getKey())
                            ? READER_NANOS
                            : Math.max(0, recipient.readerNanos - elapsed);
            boolean isReader = recipient.readerNanos > 0;
            hasReaders |= isReader;
            if ((isReader || isForAll)
                    && send(other.getKey(), recipient, recipient.sentNumber)
                    && !isReader) {
                debtNanos = Math.min(debtNanos + NANOS_PER_MESSAGE, MAX_DELAY_NANOS);
            }
        }
        isPrompt = hasListeners && (hasReaders || debtNanos <= 0);
    }

    /** Updates the announcements; returns true if a leader or a configuration has changed. */
    private boolean update() {
        long version = known.version();
        if (version != knownVersion) {
            knownVersion = version;
            partitions =
                    IntStream.range(0, announcements.length)
                            .filter(this::isToBeAnnounced)
                            .toArray();
        }
        boolean isUrgent = false;
        boolean leadsAny = false;
        for (int id : partitions) {
            ReplicaStateSnapshot view = table.viewOf(id);
            boolean leads = leads(id, view);
            leadsAny |= leads;
            long end = store.watermark(id);
            Announcement last = announcements[id];
            if (!leads && !isHeldWithoutLeader(id, view)) {
                announcements[id] = null; // changed by another thread since the selection
            } else if (last == null || end != last.metadata.end() || !view.equals(last.view)) {
                PartitionMetadata metadata = metadataOf(id, view, end);
                announcements[id] =
                        new Announcement(
                                ++lastNumber, view, leads ? metadata : metadata.withInvertedId());
                isUrgent |=
                        leads
                                && (last == null
                                        || last.view.leader() == null
                                        || last.view.term() != view.term()
                                        || last.view.configurationIndex()
                                                != view.configurationIndex());
            }
        }
        hasListeners = leadsAny;
        return isUrgent;
    }

    private boolean isToBeAnnounced(int id) {
        ReplicaStateSnapshot view = table.viewOf(id);
        return (leads(id, view) || isHeldWithoutLeader(id, view)) && hasListener(view);
    }

    private boolean isHeldWithoutLeader(int id, ReplicaStateSnapshot view) {
        return view.leader() == null
                && view.confirmedIndex() >= view.configurationIndex()
                && known.isHere(id)
                && !known.offline().contains(id);
    }

    private boolean hasListener(ReplicaStateSnapshot view) {
        for (int node : others.keySet()) {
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
    private boolean leads(int id, ReplicaStateSnapshot view) {
        Member leader = view.leader();
        return leader != null
                && leader.node() == ownNode
                && table.leaderOf(id) == ownNode
                && view.confirmedIndex() >= view.configurationIndex();
    }

    private PartitionMetadata metadataOf(int id, ReplicaStateSnapshot view, long end) {
        return new PartitionMetadata(
                id,
                ownNode,
                view.term(),
                view.configurationIndex(),
                view.confirmedIndex(),
                end,
                view.voters().stream().map(Member::node).toList());
    }

    /** Sends a node the announcements after the given number; returns false if there are none. */
    private boolean send(int node, Recipient recipient, long afterNumber) {
        recipient.sentNumber = lastNumber;
        if (afterNumber == lastNumber) {
            return false;
        }
        MessageWriter message = null;
        for (int id : partitions) {
            Announcement next = announcements[id];
            if (next != null
                    && next.number > afterNumber
                    && !next.metadata.voters().contains(node)) {
                if (message == null) {
                    message = new MessageWriter(EXPECTED_BYTES).code(MessageKinds.METADATA);
                }
                next.metadata.write(message);
            }
        }
        return message != null && sender.send(node, message.toBytes());
    }
}
