package io.sierra.cluster.membership;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.membership.Topology.Step;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.FormatFeatures;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this node's {@link Topology} (the cluster's nodes, availability zones and cells) in
 * agreement with the other nodes. Nodes send their zone and topology with each handshake, and adopt
 * the newest topology. Not thread-safe.
 *
 * <p>The topology only sets the targets of configuration changes, so a temporary disagreement can
 * cause needless moves but cannot lose data.
 *
 * <p>Release 0.10.0 would ignore cells, and compute another placement. A node therefore enables the
 * store feature {@value FormatFeatures#CELLS}, which makes that release reject the node and its
 * store, before it stores or announces a topology with cells.
 */
public final class TopologyAgreement {
    private static final Logger LOG = LoggerFactory.getLogger(TopologyAgreement.class);
    private static final String PATH = "cluster-topology.json";
    private static final ObjectMapper JSON =
            new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

    private final Membership membership;
    private final Device device;
    private final String zone;
    private final StoreFeatures features;
    private final CellPolicy cellPolicy;
    private final Map<Integer, Announcement> announcements = new HashMap<>();

    /** The outcomes that callers of {@link #outcomeOf} wait for. */
    private final List<Outcome> outcomes = new ArrayList<>();

    private boolean hasLoggedFeatureFailure;

    /** Permanently enables a feature in this node's store, and announces it. */
    public interface StoreFeatures {
        void enable(String feature) throws IOException;
    }

    private record Outcome(Predicate<Step> goal, CompletableFuture<Boolean> isReached) {}

    /** Follows the fields of a {@link Handshake}. */
    record Announcement(
            @JsonProperty("zone") String zone,
            @JsonProperty("topology") Topology topology,
            @JsonProperty("report") @Nullable NodeHealthReport report) {}

    record Stored(
            @JsonProperty("cluster_id") @Nullable UUID clusterId,
            @JsonProperty("topology") Topology topology) {}

    /** Restores the stored topology; {@code zone} is this node's zone, or empty. */
    public TopologyAgreement(
            Membership membership, Device device, String zone, StoreFeatures features)
            throws IOException {
        this.membership = membership;
        this.device = device;
        this.zone = zone;
        this.features = features;
        this.cellPolicy = new CellPolicy(membership);
        Topology stored = read(device, membership.identity().clusterId());
        if (stored.exists()) {
            membership.onTopology(stored);
        }
    }

    /** Reads the stored topology of a cluster, and ignores a topology of an earlier cluster. */
    public static Topology read(Device device, @Nullable UUID cluster) throws IOException {
        if (cluster == null || !device.exists(PATH)) {
            return Topology.NONE;
        }
        Stored stored = ClusterStateFile.read(device, PATH, Stored.class);
        return cluster.equals(stored.clusterId) ? stored.topology : Topology.NONE;
    }

    /** Encodes a handshake, followed by this node's zone, topology and report. */
    public byte[] encode(Handshake hello, NodeHealthReport report) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.writeBytes(hello.encode());
        try {
            JSON.writeValue(bytes, new Announcement(zone, membership.topology(), report));
        } catch (IOException e) {
            throw new UncheckedIOException(e); // cannot happen with an in-memory stream
        }
        return bytes.toByteArray();
    }

    /** Decodes a node's handshake, and records the node's zone and topology. */
    public Handshake decode(int node, byte[] bytes) throws IOException {
        Handshake hello = Handshake.decode(bytes);
        Announcement announced = announcementIn(bytes);
        announcements.compute(node, (_, _) -> announced);
        return hello;
    }

    /**
     * Returns the report that follows {@code hello} in a handshake. An unsupported release may send
     * none.
     */
    public static NodeHealthReport reportIn(byte[] bytes) throws IOException {
        Announcement announced = announcementIn(bytes);
        return announced == null || announced.report == null
                ? NodeHealthReport.NONE
                : announced.report;
    }

    private static @Nullable Announcement announcementIn(byte[] bytes) throws IOException {
        byte[] trailer = Handshake.trailerOf(bytes);
        return trailer.length == 0 ? null : JSON.readValue(trailer, Announcement.class);
    }

    /** Returns the zone that a node announced last, or else its agreed zone; empty if none. */
    public String zoneOf(int node) {
        Announcement announced = announcements.get(node);
        return isSelf(node)
                ? zone
                : announced == null ? membership.topology().zoneOf(node) : announced.zone;
    }

    private boolean isSelf(int node) {
        return node == membership.identity().nodeIndex();
    }

    private boolean isLive(int node) {
        return isSelf(node) || (membership.isUp(node) && membership.isMember(node));
    }

    /** Adopts a newer topology, or one that all its nodes want; returns true after a change. */
    public boolean update() {
        Topology current = membership.topology();
        Topology latest = current;
        for (Map.Entry<Integer, Announcement> peer : announcements.entrySet()) {
            if (membership.isMember(peer.getKey())
                    && peer.getValue().topology.compareTo(latest) > 0) {
                latest = peer.getValue().topology;
            }
        }
        if (latest.equals(current) && isUnanimous()) {
            Step wanted = stepFor(membership.wanted());
            boolean isZoneMissing =
                    !wanted.hasZones()
                            && currentStep().hasZones()
                            && wanted.zones().keySet().stream()
                                    .anyMatch(node -> !zoneOf(node).isEmpty());
            latest = isZoneMissing ? current : after(wanted, membership.resize().number());
        }
        if (latest.equals(current) && current.awaitsMajority() && isAdoptedByLiveNodes()) {
            // Outranks a concurrent removal or resize that a minority has stored.
            latest = current.confirmed();
        }
        if (latest.equals(current) && !outcomes.isEmpty() && isAdoptedByLiveNodes()) {
            outcomes.forEach(it -> it.isReached.complete(it.goal.test(currentStep())));
            outcomes.clear();
        }
        if (latest.equals(current) || !tryEnableFeatureFor(latest)) {
            return false;
        }
        try {
            write(latest);
        } catch (IOException e) {
            LOG.error(
                    "failed to save the cluster topology in the data directory; the new topology"
                            + " applies, and the other nodes resend it after a restart",
                    e);
        }
        membership.onTopology(latest);
        return true;
    }

    private boolean tryEnableFeatureFor(Topology topology) {
        try {
            enableFeatureFor(topology);
            return true;
        } catch (IOException e) {
            if (!hasLoggedFeatureFailure) {
                LOG.error(
                        "failed to record in the data directory that the cluster has cells;"
                                + " retrying",
                        e);
            }
            hasLoggedFeatureFailure = true;
            return false;
        }
    }

    private void enableFeatureFor(Topology topology) throws IOException {
        if (topology.involvesCells()
                && !membership.knowledge().needed().contains(FormatFeatures.CELLS)) {
            features.enable(FormatFeatures.CELLS);
        }
    }

    /** Returns true if all live nodes agree, and are a majority, also before a pending step. */
    private boolean isAdoptedByLiveNodes() {
        return membership.topology().steps().reversed().stream()
                        .limit(membership.topology().awaitsMajority() ? 2 : 1)
                        .allMatch(step -> isMajority(step.zones().keySet(), this::isLive))
                && announcements.keySet().stream().filter(this::isLive).allMatch(this::hasAdopted);
    }

    /** Returns true if a node is live, and has this node's topology. */
    private boolean hasAdopted(int node) {
        Announcement announced = announcements.get(node);
        return isSelf(node)
                || (isLive(node)
                        && announced != null
                        && announced.topology.equals(membership.topology()));
    }

    /** Returns true if all target nodes are up, want the same size and have the same topology. */
    private boolean isUnanimous() {
        return membership.identity().clusterId() != null
                && membership.resize().equals(membership.latestResize())
                && membership.topology().nodesAt(membership.wanted().nodeCount()).stream()
                        .allMatch(node -> isSelf(node) || agrees(node));
    }

    private boolean agrees(int node) {
        Handshake hello = membership.helloOf(node);
        Announcement announced = announcements.get(node);
        return isLive(node)
                && hello != null
                && announced != null
                && hello.wanted().equals(membership.wanted())
                && announced.topology.equals(membership.topology());
    }

    private Step currentStep() {
        ClusterSize size = membership.reportedSize();
        Wanted counts =
                size.nodeCount() == 0
                        ? membership.wanted()
                        : new Wanted(size.nodeCount(), size.replicationFactor());
        return membership.topology().exists()
                ? membership.topology().steps().getLast()
                : Step.withoutZones(counts.nodeCount(), counts.replicationFactor());
    }

    /** Returns the step for a size, which has zones only if all its nodes have a zone. */
    private Step stepFor(Wanted wanted) {
        SortedMap<Integer, String> zones = new TreeMap<>();
        membership
                .topology()
                .nodesAt(wanted.nodeCount())
                .forEach(node -> zones.put(node, zoneOf(node)));
        if (zones.containsValue("")) {
            zones.replaceAll((_, _) -> "");
        }
        return new Step(wanted.replicationFactor(), zones);
    }

    /** Returns the topology after a change of size or zones. Only zones or cells create one. */
    private Topology after(Step wanted, long resizeNumber) {
        Topology current = membership.topology();
        if (current.exists() && wanted.equals(currentStep().withCells(List.of()))) {
            return current;
        }
        Step step = cellPolicy.applyTo(wanted, currentStep());
        boolean isNeeded = current.exists() || step.hasZones() || step.hasCells();
        return isNeeded ? append(step, resizeNumber) : current;
    }

    private Topology append(Step step, long resizeNumber) {
        Topology current = membership.topology();
        List<Step> steps = new ArrayList<>(current.steps());
        boolean isFoundedWithCells = step.hasCells() && cellPolicy.isNewCluster();
        if (steps.isEmpty() && !isFoundedWithCells) {
            steps.add(currentStep());
        }
        steps.add(step);
        return new Topology(
                Math.max(current.number(), membership.reportedSize().number()) + 1,
                resizeNumber,
                steps);
    }

    /**
     * Returns the topology after a resize. A node of unknown zone is assumed in the smallest zone.
     */
    public Topology planResize(Wanted wanted) {
        Step step = stepFor(wanted);
        if (currentStep().hasZones() && !step.hasZones()) {
            SortedMap<Integer, String> zones = new TreeMap<>(step.zones());
            zones.replaceAll((node, _) -> zoneOf(node));
            Comparator<String> bySize =
                    Comparator.comparingInt(name -> Collections.frequency(zones.values(), name));
            zones.replaceAll((_, name) ->
                    name.isEmpty()
                            ? Collections.min(currentStep().zones().values(), bySize)
                            : name);
            step = new Step(step.replicationFactor(), zones);
        }
        Topology next = after(step, /* resizeNumber= */ 0);
        return next.exists() ? next : new Topology(0, 0, List.of(step));
    }

    /**
     * Returns the topology without a node.
     *
     * @param minNodes the fewest nodes that must remain
     * @param voters the current voters, by partition id
     * @param hasLeader tests a partition id
     * @throws IllegalArgumentException if the node can never be removed from this cluster
     * @throws IOException if the node cannot be removed now
     */
    public Topology planRemoval(
            int node, int minNodes, List<List<Integer>> voters, IntPredicate hasLeader)
            throws IOException {
        Step current = currentStep();
        SortedMap<Integer, String> zones = new TreeMap<>(current.zones());
        String refusal = "cannot remove node " + node + ": ";
        if (zones.remove(node) == null) {
            throw new IllegalArgumentException(
                    refusal + "the index must be one of " + zones.keySet());
        }
        if (zones.size() < minNodes) {
            throw new IllegalArgumentException(
                    refusal
                            + "the cluster needs at least %d nodes for its replicas. "
                                    .formatted(minNodes)
                            + remedyForTooFewNodes(node));
        }
        for (int id = 0; id < voters.size(); id++) {
            List<Integer> holders = voters.get(id);
            boolean isAffected = holders.isEmpty() || holders.contains(node);
            boolean isMajorityUp = isMajority(holders, this::isLive);
            if (isAffected && !(isMajorityUp && hasLeader.test(id))) {
                String message =
                        refusal
                                + "partition %d has no leader with a quorum, so the removal could lose events. Start any node that is down, and repeat the command. If disks are permanently lost, first run `sierradb cluster recover-partitions`"
                                        .formatted(id);
                throw isMajorityUp ? new NoLeaderException(message) : new IOException(message);
            }
        }
        if (!membership.size().isAgreed()) {
            throw new IOException(refusal + "start all nodes, which must join the cluster once");
        }
        // Two halves of the cluster would each be a majority of the nodes that remain.
        for (Collection<Integer> nodes : List.of(current.zones().keySet(), zones.keySet())) {
            if (!isMajority(nodes, this::isLive)) {
                throw new IOException(
                        refusal
                                + "more than half of the nodes %s must be up. Start or replace the nodes that are down"
                                        .formatted(nodes));
            }
            if (membership.topology().awaitsMajority() || !isMajority(nodes, this::hasAdopted)) {
                throw new IOException(
                        refusal
                                + "the previous change is not confirmed yet. Start or replace any"
                                + " node that is down, and repeat the command");
            }
        }
        Step next = new Step(Math.min(current.replicationFactor(), zones.size()), zones);
        return append(
                cellPolicy.applyTo(next, current),
                Topology.removalAfter(membership.latestResize().number()));
    }

    /**
     * Returns the topology with cells, which is the current topology if that has cells.
     *
     * @throws IllegalArgumentException if the nodes cannot be divided into cells
     * @throws IOException if the cluster cannot adopt cells now
     */
    public Topology planCells() throws IOException {
        Step current = currentStep();
        if (current.hasCells()) {
            return membership.topology();
        }
        String refusal = "cannot move the replicas into cells: ";
        String outdated = cellPolicy.outdatedNode();
        if (outdated != null) {
            throw new IllegalArgumentException(
                    refusal + outdated + ". Upgrade all nodes, and repeat the command");
        }
        List<Integer> down = current.zones().keySet().stream().filter(it -> !isLive(it)).toList();
        if (!down.isEmpty()) {
            throw new IOException(
                    refusal
                            + "all nodes must be up. Start or replace the nodes %s, and repeat the command"
                                    .formatted(down));
        }
        if (!membership.size().isAgreed()
                || membership.topology().awaitsMajority()
                || membership.wanted().nodeCount() != current.zones().size()
                || !isUnanimous()) {
            throw new IOException(
                    refusal
                            + "another change of the cluster is pending. Complete it as `sierradb"
                            + " cluster status` advises, and repeat the command");
        }
        String obstacle = CellDivision.obstacleIn(current);
        if (obstacle != null) {
            throw new IllegalArgumentException(refusal + obstacle);
        }
        return append(
                current.withCells(CellDivision.divide(current, current.effectiveCells())),
                membership.resize().number());
    }

    /** Returns the current cells, or why there are none. */
    public CellLayout cells() {
        return cellPolicy.isNewCluster() ? CellLayout.UNKNOWN : cellPolicy.layoutOf(currentStep());
    }

    /** A resize waits for all nodes, so a node that is down can only be replaced. */
    private String remedyForTooFewNodes(int node) {
        int count = currentStep().zones().size() + 1;
        List<Integer> nodes = Topology.resized(currentStep().zones().keySet(), count);
        int added =
                nodes.stream()
                        .filter(it -> !currentStep().zones().containsKey(it))
                        .findFirst()
                        .orElseThrow();
        String emptyNode = "start an empty node with --node-index %d --node-count %d";
        if (!isLive(node)) {
            return "To replace the node, "
                    + emptyNode.formatted(node, currentStep().zones().lastKey() + 1);
        }
        return "First %srun `sierradb cluster resize %d`, and then repeat the command"
                .formatted(
                        isLive(added)
                                ? ""
                                : emptyNode.formatted(added, nodes.getLast() + 1) + ", and ",
                        count);
    }

    private static boolean isMajority(Collection<Integer> nodes, Predicate<Integer> counts) {
        return 2 * nodes.stream().filter(counts).count() > nodes.size();
    }

    /** Stores and applies the result of {@link #planRemoval} or {@link #planCells}. */
    public void apply(Topology topology) throws IOException {
        enableFeatureFor(topology);
        write(topology);
        membership.onTopology(topology);
    }

    /**
     * Completes once all live nodes, which must be a majority, have the same topology. The result
     * is false if its last step misses the goal, because a concurrent change has won.
     */
    public Future<Boolean> outcomeOf(Predicate<Step> goal) {
        outcomes.add(new Outcome(goal, new CompletableFuture<>()));
        return outcomes.getLast().isReached;
    }

    private void write(Topology topology) throws IOException {
        ClusterStateFile.write(
                device, PATH, new Stored(membership.identity().clusterId(), topology));
    }
}
