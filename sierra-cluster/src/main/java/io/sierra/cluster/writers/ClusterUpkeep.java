package io.sierra.cluster.writers;

import io.sierra.cluster.ClusterOptions;
import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.membership.ClusterSize;
import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.membership.FeatureAgreement;
import io.sierra.cluster.membership.Hello;
import io.sierra.cluster.membership.Identity;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.Protocol;
import io.sierra.cluster.membership.Release;
import io.sierra.cluster.membership.Resize;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.Terms;
import io.sierra.cluster.remote.KnownPartitions;
import io.sierra.cluster.remote.RemotePartitions;
import io.sierra.cluster.replica.PartitionTable;
import io.sierra.cluster.replica.PartitionView;
import io.sierra.cluster.replica.Replicas;
import io.sierra.cluster.routing.AppendRouter;
import io.sierra.cluster.transport.PeerTransport;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.Features;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Upkeep of a node in a cluster: meets the other nodes, begins or joins the cluster, sets the
 * targets of partitions, and gives the other parts their ticks.
 *
 * <p>One thread owns the membership. Other threads hand their calls over to it, and read what it
 * knows from {@link #nodes}.
 */
final class ClusterUpkeep {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterUpkeep.class);

    private static final long TICK_MILLIS = 50;
    private static final int TICKS_PER_LOOK = 4;

    /** Interval at which all metadata of partitions is repeated, as messages get lost. */
    private static final int TICKS_PER_NEWS = 40;

    /** Ticks of frequent metadata for a node that has just come: it does not listen at once. */
    private static final int TICKS_OF_NEWS = 20;

    /** Maximum age of the announced room on the disk, and of the targets of partitions. */
    private static final int TICKS_PER_HELLO = 200;

    /** Ticks between two looks for erasures in partitions that have left this node: a minute. */
    private static final int TICKS_PER_ERASURES = 1_200;

    /** The first of these ticks: the others are known by then. */
    private static final int FIRST_TICK_OF_ERASURES = 100;

    /** Delay that bundles metadata of partitions for nodes without a copy. */
    private static final long NEWS_MILLIS = 2;

    private final ClusterOptions options;
    private final EventStore store;
    private final Device device;
    private final Partitioning partitioning;
    private final Hello.Layout layout;
    private final PeerTransport transport;
    private final PartitionTable table;
    private final RemotePartitions remote;
    private final KnownPartitions known;
    private final Replicas replicas;
    private final Parts parts;
    private final Membership membership;
    private final FeatureAgreement features;
    private final long startedAtMillis = System.currentTimeMillis();
    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().name("sierra-cluster").factory());

    /** Whether the store had no events at the start. */
    private final boolean isEmpty;

    /** Whether {@link #tellNews} is scheduled: threads of buckets ask after each batch. */
    private final AtomicBoolean isNewsDue = new AtomicBoolean();

    /** Incarnation of each node whose messages count; 0 if none does. */
    @Published private final AtomicLongArray admitted = new AtomicLongArray(Terms.MAX_NODES);

    @Published private volatile KnownNodes nodes;

    private final Map<Integer, String> refusals = new HashMap<>();
    private Map<Integer, List<Member>> targets = Map.of();
    private Map<Integer, Long> fullNodes = Map.of();
    private int ticks;

    /** Nodes that decide about a partition. */
    private SortedSet<Integer> allVoters = Collections.emptySortedSet();

    /** Whether idle leaders are silent for longer. */
    private boolean isResting;

    /** Tick until which all metadata of partitions is repeated often. */
    private int metadataUntil;

    /**
     * Whether another node has sent a hello since the last check of the targets, or partitions have
     * other leaders.
     */
    private boolean hasNews = true;

    private Consumer<Hello.Layout> onOtherLayout = _ -> {};

    /** Last hello that this node has announced. */
    private Hello announced;

    /** Parts of the node that get ticks, or have to know of other nodes. */
    record Parts(
            PeerTransport transport,
            PartitionTable table,
            RemotePartitions remote,
            Replicas replicas,
            AppendRouter router,
            VisibilityWaiter visibility,
            LatestEnds latestEnds,
            ClusterErasures erasures,
            Heartbeats heartbeats,
            PeerLags lags,
            PeerClocks clocks) {}

    /**
     * Goes on where the last process has ended. Its thread starts with the first task.
     *
     * @param identity current one of this node
     * @param device of the store
     */
    ClusterUpkeep(
            ClusterOptions options,
            Identity identity,
            EventStore store,
            Device device,
            Hello.Layout layout,
            Parts parts)
            throws IOException {
        this.options = options;
        this.store = store;
        this.device = device;
        this.partitioning = store.partitioning();
        this.layout = layout;
        this.transport = parts.transport;
        this.table = parts.table;
        this.remote = parts.remote;
        this.known = remote.known();
        this.replicas = parts.replicas;
        this.parts = parts;
        this.isEmpty = store.buckets().stream().allMatch(Bucket::isEmpty);
        Resize resize = Resize.read(device, identity);
        Wanted wanted = wantedAfter(resize);
        this.membership =
                new Membership(
                        identity,
                        layout,
                        ClusterSize.read(device, identity, wanted),
                        resize,
                        wanted,
                        isEmpty);
        // Half of an append's patience, so that it is told which node it has waited for.
        this.features =
                new FeatureAgreement(
                        membership,
                        store,
                        device,
                        new FeaturePeers(),
                        options.patience().dividedBy(2),
                        System::nanoTime);
        if (identity.clusterId() != null || !isEmpty) {
            features.onStore();
        }
        if (wanted.nodeCount() != options.nodeCount()) {
            tellOf(resize);
        }
        announce();
        this.nodes = nodesNow();
    }

    /** Begins the partitions that the last process has left out. Before the transport starts. */
    void resumeFounding() {
        if (membership.identity().isFounding()) {
            replicas.bootstrap(serveFrom());
        }
    }

    void startTicks() {
        var _ =
                thread.scheduleAtFixedRate(
                        this::onTick, TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }

    // ---- Calls of any thread

    KnownNodes nodes() {
        return nodes;
    }

    /** Whether the node has neither events nor a cluster. */
    boolean isBlank() {
        return isEmpty && nodes.clusterId() == null;
    }

    /** Whether messages of this process of a node count. */
    boolean isAdmitted(int node, long incarnation) {
        return admitted.get(node) == incarnation;
    }

    /** See {@link FeatureAgreement#refusalOf}. */
    @Nullable Failure refusalOf(String feature, int partitionId) {
        return features.refusalOf(feature, partitionId);
    }

    List<ClusterStatus.Conflict> conflicts() {
        return IntStream.range(0, partitioning.partitionCount())
                .mapToObj(id -> table.viewOf(id).conflict())
                .filter(Objects::nonNull)
                .toList();
    }

    /**
     * Gives the store the feature of a record that a leader has taken: new ones have passed {@link
     * #refusalOf}. Threads of buckets wait for this, once.
     */
    @Nullable Failure adoptFeature(String feature) throws IOException {
        if (feature.equals(Features.TAKEOVERS)) { // only the leader sees that an append is one
            return features.refusalOf(feature, /* partitionId= */ 0);
        }
        return call(() -> {
            features.agree(feature);
            return null;
        });
    }

    void resize(int nodeCount) throws IOException {
        var _ = call(() -> resizeNow(nodeCount));
    }

    void onOtherLayout(Consumer<Hello.Layout> listener) {
        execute(() -> onOtherLayout = listener);
    }

    void onHello(int node, long incarnation, byte[] hello) {
        execute(() -> {
            try {
                greet(node, incarnation, Hello.decode(hello));
            } catch (IOException e) {
                LOG.warn("cannot decode the handshake of node {}: {}", node, e.toString());
            }
        });
    }

    void onGone(int node, long incarnation) {
        execute(() -> {
            membership.onGone(node, incarnation);
            if (!membership.isUp(node)) {
                LOG.info("node {} left the cluster", node);
                parts.lags.set(node, PeerLags.UNKNOWN);
                parts.heartbeats.onGone(node);
                replicas.onNodeGone(node);
                remote.onNode(node, /* isUp= */ false);
                parts.router.onGone(node);
            }
        });
    }

    void onLeaderChanged() {
        execute(() -> hasNews = true);
    }

    /** Tells nodes without a copy soon that more is confirmed here. */
    void onConfirmed() {
        if (remote.hasListeners() && isNewsDue.compareAndSet(false, true)) {
            try {
                var _ = thread.schedule(this::tellNews, NEWS_MILLIS, TimeUnit.MILLISECONDS);
            } catch (RejectedExecutionException _) {
                LOG.debug("the last metadata is not sent");
            }
        }
    }

    /** Handles the word of a leader that the disk of this incarnation has lost data. */
    void onLostData(long incarnation) {
        execute(() -> beginIncarnationAfter(incarnation));
    }

    void close() {
        thread.shutdownNow();
    }

    private void execute(Runnable task) {
        try {
            thread.execute(task);
        } catch (RejectedExecutionException _) {
            LOG.debug("metadata of another node came after the end");
        }
    }

    /** Runs a task on the thread that owns the membership, and returns its result. */
    private <T extends @Nullable Object> T call(Callable<T> task) throws IOException {
        try {
            return thread.submit(task).get();
        } catch (ExecutionException e) {
            switch (e.getCause()) {
                case IOException cause -> throw new IOException(cause.getMessage(), cause);
                case IllegalArgumentException cause ->
                        throw new IllegalArgumentException(cause.getMessage(), cause);
                case null, default -> throw new IllegalStateException(e);
            }
        } catch (RejectedExecutionException e) {
            throw new IOException("the server is shutting down", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    // ---- Ticks

    private void onTick() {
        try {
            long now = System.nanoTime();
            parts.router.onTick(now);
            parts.visibility.onTick(now);
            parts.latestEnds.onTick(now);
            parts.heartbeats.onTick(now, membership.known(), isResting);
            boolean isLook = ticks % TICKS_PER_LOOK == 0;
            if (isLook || remote.hasListeners()) {
                remote.tell(
                        /* everything= */ ticks % TICKS_PER_NEWS == 0
                                || (isLook && ticks < metadataUntil));
            }
            ticks++;
            if (ticks % TICKS_PER_LOOK == 0) {
                look();
                // Readers here see the copies of other nodes, and hear of new events in no other
                // way.
                conflicts()
                        .forEach(found -> parts.latestEnds.find(found.partition(), (_, _) -> {}));
            }
            if (ticks % TICKS_PER_NEWS == 0) { // the same where a full disk takes nothing
                IntStream.range(0, partitioning.partitionCount())
                        .filter(id -> isStalled(id))
                        .forEach(id -> parts.latestEnds.find(id, (_, _) -> {}));
            }
            if (ticks % TICKS_PER_ERASURES == FIRST_TICK_OF_ERASURES) {
                parts.erasures.followLeftCopies();
            }
            if (ticks % TICKS_PER_HELLO == 0) {
                announce();
            }
        } catch (RuntimeException e) {
            LOG.error("the periodic cluster check failed", e); // the executor would end the ticks
        }
    }

    private boolean isStalled(int partitionId) {
        return replicas.stallOf(partitioning.bucketOf(partitionId), options.patience()) != null;
    }

    private void tellNews() {
        isNewsDue.set(false);
        remote.tell(/* everything= */ false);
    }

    // ---- Membership

    /** Voters needed before clients are served: none if this node has served its data alone. */
    private int serveFrom() {
        return isEmpty ? membership.wanted().replicationFactor() : 0;
    }

    private Wanted wantedAfter(Resize resize) {
        int nodes = resize.equals(Resize.NONE) ? options.nodeCount() : resize.nodeCount();
        return new Wanted(nodes, options.copiesOn(nodes));
    }

    private void announce() {
        announced = hello();
        transport.announce(announced.encode());
    }

    private Hello hello() {
        boolean isFull = replicas.lackRoom();
        Hello.Room room = new Hello.Room(0, 0, isFull);
        try {
            room = new Hello.Room(device.usableBytes(), device.totalBytes(), isFull);
        } catch (IOException e) {
            LOG.debug("the room on the disk is unknown", e);
        }
        Identity identity = membership.identity();
        return new Hello(
                identity.incarnation(),
                identity.clusterId(),
                isEmpty,
                layout,
                membership.wanted(),
                membership.size(),
                membership.resize(),
                startedAtMillis,
                room,
                options.address().getHostString() + ":" + options.address().getPort(),
                options.clientAddress(),
                options.tlsAddress(),
                options.version(),
                membership.protocol(),
                membership.knowledge());
    }

    private void greet(int node, long incarnation, Hello hello) {
        boolean isNew = !membership.isUp(node);
        if (isNew || hello.changesTargets(membership.helloOf(node))) {
            hasNews = true;
        }
        boolean isOtherRelease = remote.releases().onHello(node, hello.release());
        String refusal = membership.onHello(node, incarnation, hello);
        if (refusal != null) {
            if (!refusal.equals(refusals.put(node, refusal))) {
                // An empty node may be about to take the cluster's layout.
                LOG.atLevel(hello.isEmpty() ? Level.WARN : Level.ERROR)
                        .log(
                                "node {} at {} cannot take part in the cluster: {}",
                                node,
                                hello.address(),
                                refusal);
            }
        } else {
            refusals.remove(node);
            if (isNew) {
                LOG.info("node {} joined the cluster at {}", node, hello.address());
            }
            if (isOtherRelease) {
                tellOfRelease(node, hello.release());
            }
        }
        admit(node);
        remote.onNode(node, membership.isUp(node));
        Wanted wanted = membership.wanted();
        boolean knowsSameResize = hello.resize().equals(membership.resize());
        if (isNew && refusal == null && knowsSameResize && !hello.wanted().equals(wanted)) {
            LOG.info(
                    "node {} has {}, but this node has {}: partitions will not be rebalanced until"
                            + " all nodes have the same settings",
                    node,
                    hello.wanted(),
                    wanted);
        }
        look();
    }

    private void tellOfRelease(int node, Release other) {
        Release own = announced.release();
        if (!other.equals(own)) {
            LOG.info(
                    "node {} runs version {}, and this node runs {}; {}",
                    node,
                    other,
                    own,
                    other.protocol() < own.protocol()
                            ? other.limitsBeside(own)
                            : own.limitsBeside(other));
        }
    }

    private final class FeaturePeers implements FeatureAgreement.Peers {
        @Override
        public boolean isHeardSince(int node, long nanos) {
            return parts.heartbeats.isHeardSince(node, nanos);
        }

        @Override
        public void onKnowledge() {
            membership.known().forEach(ClusterUpkeep.this::admit);
            announce();
        }
    }

    /** Accepts messages of a node only if it belongs to the same cluster. */
    private void admit(int node) {
        long counting = membership.isMember(node) ? membership.incarnationOf(node) : 0;
        if (admitted.getAndSet(node, counting) != counting) {
            metadataUntil = ticks + TICKS_OF_NEWS;
        }
    }

    /** Begins or joins the cluster if it is time, and sets the targets of all partitions. */
    private void look() {
        UUID joined = membership.clusterToJoin();
        if (joined != null) {
            become(membership.identity().in(joined, /* founding= */ false));
        }
        switch (membership.step()) {
            case NONE -> {}
            case BEGIN_WITH_DATA, BEGIN_EMPTY -> {
                become(membership.identity().in(UUID.randomUUID(), /* founding= */ true));
                replicas.bootstrap(serveFrom());
            }
        }
        Hello.Layout other = membership.layoutToTake();
        if (other != null) {
            onOtherLayout.accept(other);
        }
        followResize();
        followSize();
        allVoters = allVoters();
        features.look(allVoters);
        parts.lags.set(options.nodeIndex(), ownLag());
        followRoom();
        nodes = nodesNow();
        endFounding();
        if (isResting != (nodes.protocol() >= Protocol.WITH_RESTS)) {
            isResting = !isResting;
            replicas.setResting(isResting);
        }
        if (hasNews || ticks % TICKS_PER_HELLO == 0) {
            hasNews = false;
            Map<Integer, List<Member>> voters = voters();
            Map<Integer, List<Member>> next = membership.targets(voters);
            if (!next.equals(targets)) {
                targets = next;
                replicas.setTargets(next);
            }
        }
    }

    private Resize resizeNow(int nodeCount) throws IOException {
        if (nodeCount < options.replicationFactor()) {
            throw new IllegalArgumentException(
                    "N must not be less than replication.factor, which is %d here"
                            .formatted(options.replicationFactor()));
        }
        if (membership.identity().clusterId() == null) {
            throw new IOException("the cluster has not formed yet");
        }
        if (membership.commonProtocol() < Protocol.WITH_RESIZE) {
            throw new IOException(
                    "some nodes run a version that does not support resizing: upgrade them first");
        }
        Resize resize = new Resize(membership.latestResize().number() + 1, nodeCount);
        resize.write(device);
        goBy(resize);
        look();
        return resize;
    }

    /** Adopts a later resize that another node has heard of. */
    private void followResize() {
        Resize resize = membership.latestResize();
        if (resize.equals(membership.resize())) {
            return;
        }
        try {
            resize.write(device);
        } catch (IOException e) {
            LOG.error("failed to save the target node count", e); // the others will tell
        }
        goBy(resize);
    }

    private void goBy(Resize resize) {
        membership.onResize(resize, wantedAfter(resize));
        hasNews = true;
        tellOf(resize);
        announce();
    }

    private void tellOf(Resize resize) {
        LOG.info(
                "the target size of the cluster is {} nodes, set by the last `sierradb cluster"
                        + " resize`{}",
                resize.nodeCount(),
                resize.nodeCount() == options.nodeCount()
                        ? ""
                        : "; node.count = " + options.nodeCount() + " is ignored");
    }

    /** Spreads which disks are full, so that nodes with room lead. */
    private void followRoom() {
        if (announced.room().isFull() != replicas.lackRoom()) {
            announce();
        }
        Map<Integer, Long> full = membership.fullNodes(announced.room());
        if (!full.equals(fullNodes)) {
            fullNodes = full;
            replicas.setFullNodes(full);
        }
    }

    /** Adopts other counts that the nodes have agreed on, maybe without this one. */
    private void followSize() {
        ClusterSize size = membership.latestSize();
        if (size.equals(membership.size())) {
            return;
        }
        try {
            size.write(device);
        } catch (IOException e) {
            LOG.error("failed to save the cluster size", e); // the others will tell
        }
        membership.onSize(size);
        hasNews = true;
        LOG.info(
                "each partition is now assigned to {} of the nodes 0 to {}",
                size.replicationFactor(),
                size.nodeCount() - 1);
        announce();
    }

    private void become(Identity identity) {
        try {
            UUID cluster = identity.clusterId();
            if (membership.identity().clusterId() == null && cluster != null) {
                membership.size().write(device); // tells this cluster from older ones
                Resize.forget(device);
                if (isEmpty) {
                    store.setFeatures(membership.featuresIn(cluster));
                }
                features.onStore();
            }
            identity.write(device);
        } catch (IOException e) {
            LOG.error("failed to save the cluster ID of this node", e);
            return;
        }
        membership.onIdentity(identity);
        nodes = nodesNow();
        hasNews = true;
        LOG.info("this node belongs to cluster {}", identity.clusterId());
        membership.known().forEach(this::admit);
        announce();
    }

    /** Ends the founding once all partitions have begun: none of them may begin again. */
    private void endFounding() {
        Identity identity = membership.identity();
        if (identity.isFounding() && hasBegun()) {
            become(
                    new Identity(
                            identity.nodeIndex(),
                            identity.incarnation(),
                            identity.clusterId(),
                            false));
        }
    }

    /**
     * Begins a new incarnation, as a leader knows that this disk has lost data: the machine was
     * restored from a snapshot, or the disk has lost synced writes (A8).
     */
    private void beginIncarnationAfter(long incarnation) {
        Identity identity = membership.identity();
        if (identity.incarnation() != incarnation) {
            return; // it has begun already
        }
        long next = ThreadLocalRandom.current().nextLong();
        become(
                new Identity(
                        identity.nodeIndex(), next, identity.clusterId(), identity.isFounding()));
        if (membership.identity().incarnation() == next) {
            LOG.warn(
                    "the data directory of this node is an old copy or has lost synced writes. The"
                        + " node rejoins as a new member and replicates the missing data from the"
                        + " other nodes");
            Member self = new Member(identity.nodeIndex(), next);
            remote.beginIncarnation(self);
            replicas.beginIncarnation(self);
        }
    }

    private boolean hasBegun() {
        Identity identity = membership.identity();
        Member self = new Member(identity.nodeIndex(), identity.incarnation());
        return IntStream.range(0, partitioning.partitionCount())
                .allMatch(id -> table.viewOf(id).isBegunBy(self));
    }

    private Map<Integer, List<Member>> voters() {
        Map<Integer, List<Member>> voters = new HashMap<>();
        for (int id = 0; id < partitioning.partitionCount(); id++) {
            voters.put(id, table.viewOf(id).voters());
        }
        return voters;
    }

    private SortedSet<Integer> allVoters() {
        SortedSet<Integer> nodes = new TreeSet<>();
        for (int id = 0; id < partitioning.partitionCount(); id++) {
            known.viewOf(id).voters().forEach(voter -> nodes.add(voter.node()));
        }
        return nodes;
    }

    // ---- State for other threads

    private KnownNodes nodesNow() {
        List<ClusterStatus.Member> members = new ArrayList<>();
        for (int node = 0; node < shownNodes(); node++) {
            members.add(statusOf(node));
        }
        ClusterSize size = membership.size();
        Wanted wanted = membership.wanted();
        return new KnownNodes(
                membership.identity().clusterId(),
                size.isAgreed() ? size.nodeCount() : wanted.nodeCount(),
                size.isAgreed() ? size.replicationFactor() : wanted.replicationFactor(),
                membership.commonProtocol(),
                members,
                allVoters,
                membership.missing(),
                membership.placement(),
                members.stream()
                        .anyMatch(
                                node -> node.takesPart() && !fullNodes.containsKey(node.index())));
    }

    /** Number of nodes to show: the desired ones, and others that are up or vote. */
    private int shownNodes() {
        int last = Math.max(options.nodeIndex(), allVoters.isEmpty() ? 0 : allVoters.last());
        for (int node : membership.known()) {
            last = membership.isUp(node) ? Math.max(last, node) : last;
        }
        int count = membership.size().nodeCount();
        return Math.max(last + 1, count == 0 ? membership.wanted().nodeCount() : count);
    }

    private ClusterStatus.Member statusOf(int node) {
        boolean isSelf = node == options.nodeIndex();
        Hello hello = isSelf ? announced : membership.helloOf(node);
        String refusal = membership.refusalOf(node);
        return hello == null
                ? ClusterStatus.Member.unseen(node)
                : new ClusterStatus.Member(
                        node,
                        membership.isUp(node),
                        hello.startedAtMillis(),
                        hello.address(),
                        hello.clientAddress(),
                        hello.tlsAddress(),
                        hello.version(),
                        hello.room().usableBytes(),
                        hello.room().totalBytes(),
                        hello.wanted().nodeCount(),
                        hello.wanted().replicationFactor(),
                        hello.protocol().newest(),
                        isSelf ? (Long) 0L : parts.clocks.aheadMillis(node),
                        refusal == null || !membership.isUp(node) ? "" : refusal,
                        parts.lags.of(node));
    }

    /** Entries that this node lacks of its partitions, as far as their leaders have said. */
    private long ownLag() {
        long lag = 0;
        for (int id = 0; id < partitioning.partitionCount(); id++) {
            if (known.isHere(id)) {
                PartitionView view = known.viewOf(id);
                if (view.leader() == null) {
                    return PeerLags.UNKNOWN;
                }
                lag += view.lag();
            }
        }
        return lag;
    }
}
