package io.sierra.cluster.membership;

import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.Features;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Agreement of all voters on a feature, before the first record that older releases cannot read.
 *
 * <pre>
 * state    when                                          nodes that do not know the feature
 * wanted   an append needs it, and waits                 take part
 * proposed all voters know it and were heard since then; take part, unless their own
 *          each writes it into meta.json and says so     meta.json has it
 * agreed   all voters have said so; appends go on        are shut out
 * </pre>
 *
 * <p>A program refuses a store with a feature that it does not know. So no voter can come back with
 * an older release once it has confirmed, and nodes may be down afterwards. Proposals and
 * confirmations are in {@link Hello}s, which are repeated until they arrive. Releases before {@link
 * Protocol#WITH_PROPOSALS} confirm, too: they take each feature that a member's store has.
 *
 * <p>For the thread that owns the {@link Membership}, except for {@link #refusalOf}.
 */
public final class FeatureAgreement {
    private static final Logger LOG = LoggerFactory.getLogger(FeatureAgreement.class);

    /** Features that a store gets with its first record of them, and the limit without each. */
    private static final Map<String, String> LIMITS =
            Map.of(
                    Features.LONG_IDS,
                    "stream id must be at most %d bytes in length"
                            .formatted(StreamId.MAX_SHORT_LENGTH_BYTES),
                    Features.ERASURES,
                    "events cannot be erased",
                    Features.EXPIRED,
                    "events cannot be trimmed or expired",
                    Features.TAKEOVERS,
                    "the server cannot write to a system stream that contains client events");

    private final Membership membership;
    private final EventStore store;
    private final Device device;
    private final Peers peers;
    private final long patienceNanos;
    private final LongSupplier nanoClock;

    /** Content of {@link ProposedFeatures}; after a crash the store may lack one of them. */
    private Set<String> proposed;

    private @Nullable String lastProblem;

    /** Time since which a feature is wanted or waits for confirmations. */
    private final Map<String, Long> waitsSince = new ConcurrentHashMap<>();

    private final Map<String, Failure> refusals = new ConcurrentHashMap<>();

    @Published private volatile Set<String> agreed = Set.of();

    /** The other nodes. */
    public interface Peers {
        /** Whether a message of a node has come after this time. */
        boolean isHeardSince(int node, long nanos);

        /**
         * Tells them of the changed {@link Membership#knowledge}, and shuts out those it has to.
         */
        void onKnowledge();
    }

    /**
     * Goes on where the last process has ended.
     *
     * @param device of the store
     * @param patience longest wait of an append for nodes that seem to be up
     * @param nanoClock as {@link System#nanoTime}
     */
    public FeatureAgreement(
            Membership membership,
            EventStore store,
            Device device,
            Peers peers,
            Duration patience,
            LongSupplier nanoClock)
            throws IOException {
        this.membership = membership;
        this.store = store;
        this.device = device;
        this.peers = peers;
        this.patienceNanos = patience.toNanos();
        this.nanoClock = nanoClock;
        this.proposed = ProposedFeatures.read(device);
        DiskReserve.keep(device);
    }

    /**
     * Reason why a record with a feature must not be appended now; null if it may. While the nodes
     * are about to agree that is {@link Failure.NoLeader}, after which routers of all releases try
     * again and keep the order of their appends. Any thread.
     */
    public @Nullable Failure refusalOf(String feature, int partitionId) {
        Failure refusal = refusals.get(feature);
        if (refusal != null || agreed.contains(feature)) {
            return refusal;
        }
        waitsSince.putIfAbsent(feature, nanoClock.getAsLong());
        return new Failure.NoLeader(partitionId);
    }

    /** Takes the features that the store has, once they count: it has data, or a cluster. */
    public void onStore() {
        Set<String> features = store.features();
        Set<String> unconfirmed = new TreeSet<>(proposed);
        unconfirmed.retainAll(features);
        membership.onFeatures(features, unconfirmed);
        agreed = membership.knowledge().agreed();
    }

    /** Gives the store a feature for good, and shuts out the nodes that do not know it. */
    public void agree(String feature) throws IOException {
        write(feature, /* isProposed= */ false);
    }

    private void write(String feature, boolean isProposed) throws IOException {
        try {
            writeFiles(feature, isProposed);
        } catch (IOException e) {
            if (!DiskReserve.release(device)) {
                throw e;
            }
            writeFiles(feature, isProposed);
        }
        onStore();
        peers.onKnowledge();
    }

    private void writeFiles(String feature, boolean isProposed) throws IOException {
        Set<String> changed = new TreeSet<>(proposed);
        if (isProposed ? changed.add(feature) : changed.remove(feature)) {
            ProposedFeatures.write(device, changed); // first: a feature without it counts as agreed
            proposed = changed;
        }
        store.addFeature(feature);
    }

    /**
     * Takes the steps that are due.
     *
     * @param voters nodes that decide about any partition, as far as known
     */
    public void look(Set<Integer> voters) {
        if (membership.identity().clusterId() == null) {
            return;
        }
        List<Integer> others = othersThatCount(voters);
        LIMITS.keySet()
                .forEach(feature -> {
                    String refusal;
                    try {
                        follow(feature, others);
                        refusal = voters.isEmpty() ? null : goOn(feature, others);
                    } catch (IOException e) {
                        if (!e.toString().equals(lastProblem)) {
                            lastProblem = e.toString();
                            LOG.error(
                                    "failed to record the store feature {}: {}",
                                    feature,
                                    lastProblem);
                        }
                        waitsSince.remove(feature);
                        refusal = unconfirmedBy(membership.identity().nodeIndex(), feature);
                    }
                    if (refusal == null) {
                        refusals.remove(feature);
                    } else {
                        refusals.put(feature, new Failure.InvalidArgument(refusal));
                    }
                });
    }

    /** Other nodes that vote or may be about to, by index. */
    private List<Integer> othersThatCount(Set<Integer> voters) {
        Set<Integer> nodes = new TreeSet<>(voters);
        IntStream.range(0, membership.size().nodeCount()).forEach(nodes::add);
        membership.known().stream()
                .filter(node -> membership.isUp(node) && membership.isMember(node))
                .forEach(nodes::add);
        nodes.remove(membership.identity().nodeIndex());
        return List.copyOf(nodes);
    }

    /** Takes a feature that another member has agreed on or proposes. */
    private void follow(String feature, List<Integer> others) throws IOException {
        if (agreed.contains(feature)) {
            return;
        }
        List<Hello> having =
                membership.known().stream()
                        .filter(node -> hasConfirmed(node, feature))
                        .map(node -> Objects.requireNonNull(membership.helloOf(node)))
                        .toList();
        Predicate<Hello> proposes = hello -> hello.knowledge().proposed().contains(feature);
        Predicate<Hello> couldPropose =
                hello -> hello.protocol().newest() >= Protocol.WITH_PROPOSALS;
        if (having.stream().anyMatch(couldPropose.and(proposes.negate()))) {
            agree(feature);
        } else if (!having.isEmpty() && !isProposed(feature)) {
            if (having.stream().noneMatch(proposes)) {
                agree(feature); // an older release has it without a proposal: there are records
            } else if (refusalByRelease(feature, others) == null) {
                write(feature, /* isProposed= */ true);
            }
        }
    }

    /** Proposes a feature or agrees on it, if it is time; returns why appends are refused. */
    private @Nullable String goOn(String feature, List<Integer> others) throws IOException {
        String refusal = refusalByRelease(feature, others);
        List<Integer> unconfirmed =
                others.stream().filter(node -> !hasConfirmed(node, feature)).toList();
        if (refusal == null && !agreed.contains(feature)) {
            refusal = refusalByAbsence(feature, unconfirmed);
        }
        if (refusal != null || agreed.contains(feature)) {
            waitsSince.remove(feature);
            return refusal;
        }
        if (!isProposed(feature)) {
            Long since = waitsSince.get(feature);
            if (since == null) {
                return null;
            }
            // A node that has just ended seems to be up, and no node that proposes can go back.
            for (int node : unconfirmed) {
                if (!peers.isHeardSince(node, since)) {
                    return isOverdue(feature) ? unconfirmedBy(node, feature) : null;
                }
            }
            if (refusals.containsKey(feature)) {
                waitsSince.remove(feature); // the append that wanted it has its answer
                return null;
            }
            write(feature, /* isProposed= */ true);
        }
        if (unconfirmed.isEmpty()) {
            agree(feature);
            return null;
        }
        return isOverdue(feature) ? unconfirmedBy(unconfirmed.getFirst(), feature) : null;
    }

    private boolean isProposed(String feature) {
        return membership.knowledge().proposed().contains(feature);
    }

    private boolean isOverdue(String feature) {
        Long since = waitsSince.get(feature);
        return since != null && nanoClock.getAsLong() - since > patienceNanos;
    }

    /** Whether the store of a node has a feature, as it said last. */
    private boolean hasConfirmed(int node, String feature) {
        Hello hello = membership.helloOf(node);
        return hello != null
                && hello.knowledge().needed().contains(feature)
                && membership.isMember(node);
    }

    /** Names a node of the cluster whose release does not know a feature, up or not. */
    private @Nullable String refusalByRelease(String feature, List<Integer> nodes) {
        for (int node : nodes) {
            Hello hello = membership.helloOf(node);
            if (hello != null
                    && Objects.equals(hello.clusterId(), membership.identity().clusterId())
                    && !hello.knowledge().known().contains(feature)) {
                return hello.release().refusalOf(limitOf(feature), node);
            }
        }
        return null;
    }

    private @Nullable String refusalByAbsence(String feature, List<Integer> unconfirmed) {
        for (int node : unconfirmed) {
            if (!membership.isUp(node)) {
                return "%s until node %d, which is down, has confirmed that it supports this feature"
                        .formatted(limitOf(feature), node);
            }
        }
        return null;
    }

    private static String unconfirmedBy(int node, String feature) {
        return "%s until node %d has confirmed that it supports this feature"
                .formatted(limitOf(feature), node);
    }

    private static String limitOf(String feature) {
        return Objects.requireNonNull(LIMITS.get(feature));
    }
}
