package io.sierra.cluster;

import io.sierra.cluster.membership.Capability;
import io.sierra.cluster.membership.ClusterSize;
import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.membership.FeatureAgreement;
import io.sierra.cluster.membership.Hello;
import io.sierra.cluster.membership.Identity;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.Placement;
import io.sierra.cluster.membership.Protocol;
import io.sierra.cluster.membership.Release;
import io.sierra.cluster.membership.Resize;
import io.sierra.cluster.partition.CopyLimits;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.Terms;
import io.sierra.cluster.partition.Times;
import io.sierra.cluster.remote.KnownPartitions;
import io.sierra.cluster.remote.RemotePartitions;
import io.sierra.cluster.replica.PartitionTable;
import io.sierra.cluster.replica.PartitionView;
import io.sierra.cluster.replica.ReplicaAgent;
import io.sierra.cluster.replica.ReplicaContext;
import io.sierra.cluster.replica.ReplicaLimits;
import io.sierra.cluster.replica.Replicas;
import io.sierra.cluster.routing.AppendGate;
import io.sierra.cluster.routing.AppendRouter;
import io.sierra.cluster.subscription.Connectivity;
import io.sierra.cluster.transport.PeerTransport;
import io.sierra.protocol.id.KeyRule;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.Features;
import io.sierra.storage.MetaFile;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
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
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Writers of a node in a cluster: meets the other nodes, begins or joins the cluster, and passes
 * their messages to the parts that they are for.
 */
final class ClusterWriters implements Writers, PeerTransport.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterWriters.class);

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

    /** Maximum number of long logs that this node, as their leader, copies at a time. */
    private static final int PARTITIONS_MOVED_AT_ONCE = 2;

    /** Delay that bundles metadata of partitions for nodes without a copy. */
    private static final long NEWS_MILLIS = 2;

    private final ClusterOptions options;
    private final Device device;
    private final EventStore store;
    private final Partitioning partitioning;
    private final PeerTransport transport;
    private final PartitionTable table;
    private final RemotePartitions remote;
    private final KnownPartitions known;
    private final IntConsumer onBatch;
    private final AtomicBoolean isNewsDue = new AtomicBoolean();
    private final VisibilityWaiter visibility;
    private final Replicas replicas;
    private final AppendRouter router;
    private final LatestEnds latestEnds;
    private final SnapshotCoordinator snapshots;
    private final ClusterErasures erasures;
    private final ReadBarrier barrier;
    private final Heartbeats heartbeats;
    private final ClusterConnectivity connectivity;
    private final PeerLags lags = new PeerLags(Terms.MAX_NODES);
    private final PeerClocks clocks =
            new PeerClocks(
                    Terms.MAX_NODES,
                    InstantSource.system(),
                    System::nanoTime,
                    ThreadLocalRandom.current().nextLong());
    private final OwnerThreads threads;
    private final long startedAtMillis = System.currentTimeMillis();
    private final ScheduledExecutorService upkeep;

    /** Incarnation of each node whose messages count; 0 if none does. */
    private final AtomicLongArray admitted;

    /** Owned by {@link #upkeep}, as all below is. */
    private final Membership membership;

    private final FeatureAgreement features;
    private final Hello.Layout layout;
    private final boolean isEmpty;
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
    private volatile boolean hasNews = true;

    private volatile Consumer<Hello.Layout> onOtherLayout = _ -> {};

    /** Last hello that this node has announced. */
    private Hello announced;

    private volatile Nodes nodes;

    /** Id of the cluster; null until it has begun. */
    private volatile @Nullable UUID clusterId;

    /**
     * State of the nodes, as far as known.
     *
     * @param missing nodes without which the cluster cannot begin
     * @param protocol newest version that all understand
     */
    private record Nodes(
            int nodeCount,
            int replicationFactor,
            int protocol,
            List<ClusterStatus.Member> members,
            List<Integer> missing,
            @Nullable Placement placement,
            boolean isRoomAnywhere) {}

    /**
     * Starts the threads that write to a store, and looks for the other nodes.
     *
     * @param identity current one of this node
     * @param device of the store
     * @param remote all partitions as this node sees them, based on this {@code table}
     * @param onBatch receives the id of a bucket when more of one of its partitions can be read
     */
    ClusterWriters(
            ClusterOptions options,
            Identity identity,
            EventStore store,
            Device device,
            long segmentSizeBytes,
            int writerThreads,
            PeerTransport transport,
            PartitionTable table,
            RemotePartitions remote,
            IntConsumer onBatch)
            throws IOException {
        this.options = options;
        this.device = device;
        this.store = store;
        this.partitioning = store.partitioning();
        this.transport = transport;
        this.admitted = new AtomicLongArray(Terms.MAX_NODES);
        this.layout = new Hello.Layout(partitioning.partitionCount(), segmentSizeBytes);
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
        this.table = table;
        this.remote = remote;
        this.known = remote.known();
        this.onBatch = onBatch;
        this.upkeep =
                Executors.newSingleThreadScheduledExecutor(
                        Thread.ofPlatform().name("sierra-cluster").factory());
        this.visibility =
                new VisibilityWaiter(
                        partitioning,
                        remote.reader(),
                        this::onToldEnd,
                        options.patience(),
                        System::nanoTime);
        this.replicas =
                new Replicas(
                        partitioning,
                        store.buckets(),
                        writerThreads,
                        new ReplicaContext(
                                new Member(identity.nodeIndex(), identity.incarnation()),
                                transport::send,
                                table,
                                this::onConfirmed,
                                incarnation -> execute(() -> beginIncarnationAfter(incarnation)),
                                InstantSource.system(),
                                () -> ThreadLocalRandom.current().nextLong(),
                                ReplicaLimits.of(
                                        partitioning.partitionCount(),
                                        writerThreads,
                                        segmentSizeBytes),
                                new CopyLimits(
                                        PARTITIONS_MOVED_AT_ONCE, options.moveBytesPerSecond()),
                                Times.DEFAULT));
        this.router =
                new AppendRouter(
                        partitioning,
                        options.nodeIndex(),
                        known::leaderOf,
                        replicas::offer,
                        this::refusalOf,
                        transport::send,
                        visibility,
                        options.patience(),
                        System::nanoTime,
                        InstantSource.system(),
                        ThreadLocalRandom::current);
        this.latestEnds =
                new LatestEnds(
                        options.nodeIndex(),
                        known,
                        replicas,
                        transport::send,
                        visibility,
                        options.patience(),
                        System::nanoTime,
                        ThreadLocalRandom.current().nextLong());
        this.snapshots =
                new SnapshotCoordinator(
                        options.nodeIndex(),
                        partitioning.partitionCount(),
                        replicas::pause,
                        transport::send,
                        this::nodesThatAreUp,
                        latestEnds::find);
        this.erasures = new ClusterErasures(store, remote, latestEnds::find, this::stallOf);
        this.barrier = new ReadBarrier(remote, visibility);
        this.heartbeats =
                new Heartbeats(
                        Terms.MAX_NODES,
                        (node, sign) ->
                                transport.send(
                                        node,
                                        clocks.withTimes(
                                                node, lags.withLag(options.nodeIndex(), sign))),
                        replicas::onNodeGone);
        this.connectivity =
                new ClusterConnectivity(options.nodeIndex(), known, heartbeats, options.patience());
        table.onLeaderChanged(this::onLeaderChanged);
        this.threads = new OwnerThreads("sierra-bucket", replicas.agents());
        remote.listen(new FromElsewhere());
        announce();
        this.nodes = nodesNow();
        this.clusterId = identity.clusterId();
        if (identity.isFounding()) {
            replicas.bootstrap(serveFrom());
        }
        store.onNewFeature((feature, _) -> adoptFeature(feature));
        transport.start(this);
        var _ =
                upkeep.scheduleAtFixedRate(
                        this::onTick, TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }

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

    // ---- Readable events

    /** Handles newly confirmed entries of a bucket, on the bucket's thread. */
    private void onConfirmed(int bucketId) {
        onVisible(bucketId);
        if (remote.hasListeners() && isNewsDue.compareAndSet(false, true)) {
            try {
                var _ = upkeep.schedule(this::tellNews, NEWS_MILLIS, TimeUnit.MILLISECONDS);
            } catch (RejectedExecutionException _) {
                LOG.debug("the last metadata is not sent");
            }
        }
    }

    private void onLeaderChanged(int partitionId) {
        hasNews = true;
        router.onLeaderChanged(partitionId);
    }

    private void tellNews() {
        isNewsDue.set(false);
        remote.tell(/* everything= */ false);
    }

    private void onVisible(int bucketId) {
        visibility.onBatch(bucketId);
        onBatch.accept(bucketId);
    }

    /**
     * Waits for this node's own copy, which is complete in a moment, unless the disk is full or
     * hangs. Readers ask other nodes then.
     */
    private void onToldEnd(int partitionId, long end, boolean isLate) {
        if (isLate || !known.isHere(partitionId) || stallOf(partitionId) != null) {
            remote.onEnd(partitionId, end);
        }
    }

    private @Nullable String stallOf(int partitionId) {
        return replicas.stallOf(partitioning.bucketOf(partitionId), options.patience());
    }

    private final class FromElsewhere implements RemotePartitions.Listener {
        @Override
        public void onEnd(int partitionId) {
            onVisible(partitioning.bucketOf(partitionId));
        }

        @Override
        public void onLeaderChanged(int partitionId) {
            ClusterWriters.this.onLeaderChanged(partitionId);
        }

        @Override
        public void onLeftOut(int partitionId, long configurationIndex) {
            replicas.onLeftOut(partitionId, configurationIndex);
        }
    }

    // ---- Messages of other nodes, on threads of the transport

    @Override
    public void onHello(int node, long incarnation, byte[] hello) {
        execute(() -> {
            try {
                greet(node, incarnation, Hello.decode(hello));
            } catch (IOException e) {
                LOG.warn("node {} does not say who it is: {}", node, e.toString());
            }
        });
    }

    @Override
    public void onMessage(int node, long incarnation, byte[] message) {
        if (message.length == 0 || admitted.get(node) != incarnation) {
            return;
        }
        heartbeats.onMessage(node, System.nanoTime());
        switch (message[0]) {
            case MessageKinds.HEARTBEAT -> {
                clocks.onHeartbeat(node, message);
                lags.onHeartbeat(node, message);
            }
            case MessageKinds.FIND_END, MessageKinds.END ->
                    latestEnds.onMessage(node, ByteBuffer.wrap(message));
            case MessageKinds.PAUSE,
                    MessageKinds.PAUSED,
                    MessageKinds.GO_ON,
                    MessageKinds.SURE,
                    MessageKinds.REFUSED ->
                    snapshots.onMessage(node, ByteBuffer.wrap(message));
            case MessageKinds.METADATA, MessageKinds.READ, MessageKinds.READ_ANSWER ->
                    remote.onMessage(node, message);
            case MessageKinds.APPEND, MessageKinds.APPEND_ANSWERS ->
                    router.onMessage(node, message);
            default -> replicas.onMessages(node, ByteBuffer.wrap(message));
        }
    }

    @Override
    public void onSuspected(int node) {
        heartbeats.onGone(node);
        replicas.onNodeGone(node); // no harm in an error: a search for a leader asks first
    }

    @Override
    public void onGone(int node, long incarnation) {
        execute(() -> {
            membership.onGone(node, incarnation);
            if (!membership.isUp(node)) {
                LOG.info("node {} has gone", node);
                lags.set(node, PeerLags.UNKNOWN);
                heartbeats.onGone(node);
                replicas.onNodeGone(node);
                remote.onNode(node, /* isUp= */ false);
                router.onGone(node);
            }
        });
    }

    private void execute(Runnable task) {
        try {
            upkeep.execute(task);
        } catch (RejectedExecutionException _) {
            LOG.debug("metadata of another node came after the end");
        }
    }

    // ---- Membership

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
                        .log("node {} at {} cannot take part: {}", node, hello.address(), refusal);
            }
        } else {
            refusals.remove(node);
            if (isNew) {
                LOG.info("node {} is there, at {}", node, hello.address());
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
                    "node {} has {}, and this one {}: partitions stay where they are until all"
                            + " nodes have the same",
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
                    "node {} has version {} and this one {}: {}",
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
            return heartbeats.isHeardSince(node, nanos);
        }

        @Override
        public void onKnowledge() {
            membership.known().forEach(ClusterWriters.this::admit);
            announce();
        }
    }

    /**
     * Gives the store the feature of a record that a leader has taken: new ones have passed {@link
     * #refusalOf}. Threads of buckets wait for this, once.
     */
    private @Nullable Failure adoptFeature(String feature) throws IOException {
        if (feature.equals(Features.TAKEOVERS)) { // only the leader sees that an append is one
            return features.refusalOf(feature, /* partitionId= */ 0);
        }
        return onLooks(() -> {
            features.agree(feature);
            return null;
        });
    }

    /** See {@link AppendGate}. */
    private @Nullable Failure refusalOf(AppendRequest request, int partitionId, int leader) {
        if (!request.checks().isEmpty()) {
            String refusal = remote.releases().refusalOf(Capability.CHECKS, leader);
            if (refusal != null) {
                return new Failure.InvalidArgument(refusal);
            }
        }
        String feature = Features.neededBy(partitionId, request.partitionKey(), request.events());
        return feature == null ? null : features.refusalOf(feature, partitionId);
    }

    /** Accepts messages of a node only if it belongs to the same cluster. */
    private void admit(int node) {
        long counting = membership.isMember(node) ? membership.incarnationOf(node) : 0;
        if (admitted.getAndSet(node, counting) != counting) {
            metadataUntil = ticks + TICKS_OF_NEWS;
        }
    }

    private void onTick() {
        try {
            long now = System.nanoTime();
            router.onTick(now);
            visibility.onTick(now);
            latestEnds.onTick(now);
            heartbeats.onTick(now, membership.known(), isResting);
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
                conflicts().forEach(found -> latestEnds.find(found.partition(), (_, _) -> {}));
            }
            if (ticks % TICKS_PER_NEWS == 0) { // the same where a full disk takes nothing
                IntStream.range(0, partitioning.partitionCount())
                        .filter(id -> stallOf(id) != null)
                        .forEach(id -> latestEnds.find(id, (_, _) -> {}));
            }
            if (ticks % TICKS_PER_ERASURES == FIRST_TICK_OF_ERASURES) {
                erasures.followLeftCopies();
            }
            if (ticks % TICKS_PER_HELLO == 0) {
                announce();
            }
        } catch (RuntimeException e) {
            LOG.error("a look at the cluster failed", e); // the executor would end the ticks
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
        connectivity.setNodes(allVoters);
        features.look(allVoters);
        lags.set(options.nodeIndex(), ownLag());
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

    /** Adopts a later resize that another node has heard of. */
    private void followResize() {
        Resize resize = membership.latestResize();
        if (resize.equals(membership.resize())) {
            return;
        }
        try {
            resize.write(device);
        } catch (IOException e) {
            LOG.error(
                    "cannot write down how many nodes there are to be", e); // the others will tell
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
                "there are to be {} nodes, as the last `sierradb cluster resize` has said{}",
                resize.nodeCount(),
                resize.nodeCount() == options.nodeCount()
                        ? ""
                        : ": node.count = " + options.nodeCount() + " does not count");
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
            LOG.error("cannot write down how many nodes there are", e); // the others will tell
        }
        membership.onSize(size);
        hasNews = true;
        LOG.info(
                "each partition has its place on {} of the nodes 0 to {} from now on",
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
            LOG.error("cannot write down which cluster this node belongs to", e);
            return;
        }
        membership.onIdentity(identity);
        clusterId = identity.clusterId();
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
                    "the disk of this node is an old copy, or has lost what was synced: other nodes"
                            + " know of more. It counts as a new one, and gets what it lacks");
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

    // ---- Calls of the node

    @Override
    public @Nullable Failure offer(AppendRequest request) {
        Nodes heard = nodes;
        if (!request.checks().isEmpty() && heard.protocol() < Protocol.WITH_CHECKS) {
            // Whichever node leads: the answer does not depend on the partition.
            for (ClusterStatus.Member node : heard.members()) {
                if (node.takesPart() && !node.release().has(Capability.CHECKS)) {
                    return new Failure.InvalidArgument(
                            node.release().refusalOf(Capability.CHECKS, node.index()));
                }
            }
        }
        return router.offer(request);
    }

    @Override
    public KeyRule keyRule() {
        return isEmpty && clusterId == null ? KeyRule.UNKNOWN : store.keyRule();
    }

    @Override
    public List<NodeErasures> erasures(@Nullable StreamId streamId) {
        return erasures.on(
                nodes.members().stream().map(ClusterStatus.Member::index).toList(), streamId);
    }

    @Override
    public void findLatestEnd(int partitionId, LatestEnd receiver) {
        latestEnds.find(partitionId, receiver);
    }

    @Override
    public void showEverywhere(int partitionId, long end) {
        barrier.showOn(
                nodesThatAreUp().stream().filter(node -> node != options.nodeIndex()).toList(),
                partitionId,
                end);
    }

    @Override
    public void onShow(IntConsumer follower) {
        barrier.onShow(follower);
    }

    @Override
    public int queued(int bucketId) {
        return replicas.queued(bucketId);
    }

    @Override
    public void resize(int nodeCount) throws IOException {
        var _ = onLooks(() -> resizeNow(nodeCount));
    }

    /** Runs a task on the thread that owns the membership, and returns its result. */
    private <T extends @Nullable Object> T onLooks(Callable<T> task) throws IOException {
        try {
            return upkeep.submit(task).get();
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

    private Resize resizeNow(int nodeCount) throws IOException {
        if (nodeCount < options.replicationFactor()) {
            throw new IllegalArgumentException(
                    "N must not be less than replication.factor, which is %d here"
                            .formatted(options.replicationFactor()));
        }
        if (clusterId == null) {
            throw new IOException("the cluster has not begun");
        }
        if (membership.commonProtocol() < Protocol.WITH_RESIZE) {
            throw new IOException(
                    "not all nodes have a version that can do this: upgrade them first");
        }
        Resize resize = new Resize(membership.latestResize().number() + 1, nodeCount);
        resize.write(device);
        goBy(resize);
        look();
        return resize;
    }

    private Nodes nodesNow() {
        List<ClusterStatus.Member> members = new ArrayList<>();
        for (int node = 0; node < shownNodes(); node++) {
            members.add(statusOf(node));
        }
        ClusterSize size = membership.size();
        Wanted wanted = membership.wanted();
        return new Nodes(
                size.isAgreed() ? size.nodeCount() : wanted.nodeCount(),
                size.isAgreed() ? size.replicationFactor() : wanted.replicationFactor(),
                membership.commonProtocol(),
                members,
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
                        isSelf ? (Long) 0L : clocks.aheadMillis(node),
                        refusal == null || !membership.isUp(node) ? "" : refusal,
                        lags.of(node));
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

    private List<Integer> nodesThatAreUp() {
        return nodes.members().stream()
                .filter(ClusterStatus.Member::isUp)
                .map(ClusterStatus.Member::index)
                .toList();
    }

    @Override
    public ConsistentSnapshot cut() throws IOException {
        UUID cluster = clusterId;
        if (cluster == null) {
            throw new IOException("the cluster has not begun");
        }
        SnapshotCoordinator.Ends found =
                nodes.protocol() < Protocol.WITH_CUTS ? snapshots.findOneByOne() : snapshots.find();
        return new ConsistentSnapshot(
                MetaFile.storeIdOfCluster(cluster),
                layout.segmentSizeBytes(),
                store.features(),
                found.ends(),
                found.areOfOneInstant());
    }

    @Override
    public Connectivity connectivity() {
        return connectivity;
    }

    @Override
    public ClusterStatus clusterStatus() {
        Nodes heard = nodes;
        List<ClusterStatus.Partition> partitions = new ArrayList<>();
        for (int id = 0; id < partitioning.partitionCount(); id++) {
            PartitionView view = known.viewOf(id);
            Placement placement = heard.placement;
            List<Integer> wantedNodes = placement == null ? List.of() : placement.replicasOf(id);
            boolean isForHere = wantedNodes.contains(options.nodeIndex());
            partitions.add(
                    new ClusterStatus.Partition(
                            id,
                            known.leaderOf(id),
                            view.term(),
                            view.confirmedIndex(),
                            isForHere || known.isHere(id) ? view.lastIndex() : -1,
                            view.voters().stream().map(Member::node).toList(),
                            wantedNodes,
                            view.leaderChanges()));
        }
        return new ClusterStatus(
                options.nodeIndex(),
                heard.nodeCount,
                heard.replicationFactor,
                heard.missing,
                heard.members,
                partitions,
                conflicts());
    }

    @Override
    public int leaderElsewhere(int partitionId) {
        int leader = known.leaderOf(partitionId);
        return leader == options.nodeIndex() ? PartitionTable.NOBODY : leader;
    }

    /** Names no stall while all nodes are full: nothing new is confirmed, and no copy lags. */
    @Override
    public String stall() {
        if (!nodes.isRoomAnywhere()) {
            return "";
        }
        return IntStream.range(0, partitioning.bucketCount())
                .mapToObj(id -> {
                    String stall = replicas.stallOf(id, options.patience());
                    return stall == null
                            ? ""
                            : "bucket %d gets no new events: %s".formatted(id, stall);
                })
                .filter(reason -> !reason.isEmpty())
                .findFirst()
                .orElse("");
    }

    private List<ClusterStatus.Conflict> conflicts() {
        return IntStream.range(0, partitioning.partitionCount())
                .mapToObj(id -> table.viewOf(id).conflict())
                .filter(Objects::nonNull)
                .toList();
    }

    @Override
    public void onOtherLayout(Consumer<Hello.Layout> listener) {
        onOtherLayout = listener;
    }

    @Override
    public void letOthersLead() {
        try {
            for (CountDownLatch handedOver :
                    replicas.agents().stream().map(ReplicaAgent::letOthersLead).toList()) {
                handedOver.await();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** Hands its leaderships over first, so that the others need not miss it. */
    @Override
    public void close() {
        replicas.agents().forEach(agent -> agent.close());
        threads.join();
        router.close();
        latestEnds.close();
        remote.close();
        upkeep.shutdownNow();
        transport.close();
    }
}
