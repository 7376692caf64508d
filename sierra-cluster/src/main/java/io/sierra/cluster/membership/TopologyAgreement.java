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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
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
 * <p>A node enables the store feature {@value FormatFeatures#CELLS} before it stores or announces a
 * topology with cells. A restored cluster thereby gets cells again, and releases without cells
 * reject the store.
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

    /** The outcomes that callers of {@link #whenAgreed} wait for. */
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
            membership.setTopology(stored);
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
    public byte[] encodeHandshake(Handshake hello, NodeHealthReport report) {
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
    public Handshake decodeHandshake(int node, byte[] bytes) throws IOException {
        Handshake hello = Handshake.decode(bytes);
        Announcement announced = announcementIn(bytes);
        announcements.compute(node, (_, _) -> announced);
        return hello;
    }

    /**
     * Returns the report that follows {@code hello} in a handshake. An unsupported release may send
     * none.
     */
    public static NodeHealthReport decodeHealthReport(byte[] bytes) throws IOException {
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

    boolean isLive(int node) {
        return isSelf(node) || (membership.isUp(node) && membership.isMember(node));
    }

    /** Adopts a newer topology, or one that all its nodes want; returns true after a change. */
    public boolean adoptLatestTopology() {
        Topology current = membership.topology();
        Topology latest = current;
        for (Map.Entry<Integer, Announcement> peer : announcements.entrySet()) {
            if (membership.isMember(peer.getKey())
                    && peer.getValue().topology.compareTo(latest) > 0) {
                latest = peer.getValue().topology;
            }
        }
        if (latest.equals(current) && isUnanimous()) {
            Step wanted = stepFor(membership.targetSize());
            boolean isZoneMissing =
                    !wanted.hasZones()
                            && currentStep().hasZones()
                            && wanted.zones().keySet().stream()
                                    .anyMatch(node -> !zoneOf(node).isEmpty());
            latest = isZoneMissing ? current : after(wanted, membership.resizeRequest().number());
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
        membership.setTopology(latest);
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
        if (topology.hasEverUsedCells()
                && !membership.announcedFeatures().needed().contains(FormatFeatures.CELLS)) {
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
    boolean hasAdopted(int node) {
        Announcement announced = announcements.get(node);
        return isSelf(node)
                || (isLive(node)
                        && announced != null
                        && announced.topology.equals(membership.topology()));
    }

    /** Returns true if all target nodes are up, want the same size and have the same topology. */
    boolean isUnanimous() {
        return membership.identity().clusterId() != null
                && membership.resizeRequest().equals(membership.latestResizeRequest())
                && membership
                        .topology()
                        .nodesForClusterSize(membership.targetSize().nodeCount())
                        .stream()
                        .allMatch(node -> isSelf(node) || agrees(node));
    }

    private boolean agrees(int node) {
        Handshake hello = membership.handshakeOf(node);
        Announcement announced = announcements.get(node);
        return isLive(node)
                && hello != null
                && announced != null
                && hello.wanted().equals(membership.targetSize())
                && announced.topology.equals(membership.topology());
    }

    Step currentStep() {
        ClusterSize size = membership.reportedSize();
        Wanted counts =
                size.nodeCount() == 0
                        ? membership.targetSize()
                        : new Wanted(size.nodeCount(), size.replicationFactor());
        return membership.topology().exists()
                ? membership.topology().steps().getLast()
                : Step.withoutZones(counts.nodeCount(), counts.replicationFactor());
    }

    /** Returns the step for a size, which has zones only if all its nodes have a zone. */
    Step stepFor(Wanted wanted) {
        SortedMap<Integer, String> zones = new TreeMap<>();
        membership
                .topology()
                .nodesForClusterSize(wanted.nodeCount())
                .forEach(node -> zones.put(node, zoneOf(node)));
        if (zones.containsValue("")) {
            zones.replaceAll((_, _) -> "");
        }
        return new Step(wanted.replicationFactor(), zones);
    }

    /** Returns the topology after a change of size or zones. Only zones or cells create one. */
    Topology after(Step wanted, long resizeNumber) {
        Topology current = membership.topology();
        if (current.exists() && wanted.equals(currentStep().withCells(List.of()))) {
            return current;
        }
        Step step = cellPolicy.applyTo(wanted, currentStep());
        boolean isNeeded = current.exists() || step.hasZones() || step.hasCells();
        return isNeeded ? append(step, resizeNumber) : current;
    }

    Topology append(Step step, long resizeNumber) {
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

    /** Returns the current cells, or why there are none. */
    public CellLayout cells() {
        return cellPolicy.isNewCluster() ? CellLayout.UNKNOWN : cellPolicy.layoutOf(currentStep());
    }

    static boolean isMajority(Collection<Integer> nodes, Predicate<Integer> counts) {
        return 2 * nodes.stream().filter(counts).count() > nodes.size();
    }

    /** Stores and applies a removal or the cells that a {@link TopologyPlanner} has planned. */
    public void apply(Topology topology) throws IOException {
        enableFeatureFor(topology);
        write(topology);
        membership.setTopology(topology);
    }

    /**
     * Completes once all live nodes, which must be a majority, have the same topology. The result
     * is false if its last step misses the goal, because a concurrent change has won.
     */
    public Future<Boolean> whenAgreed(Predicate<Step> goal) {
        outcomes.add(new Outcome(goal, new CompletableFuture<>()));
        return outcomes.getLast().isReached;
    }

    private void write(Topology topology) throws IOException {
        ClusterStateFile.write(
                device, PATH, new Stored(membership.identity().clusterId(), topology));
    }
}
