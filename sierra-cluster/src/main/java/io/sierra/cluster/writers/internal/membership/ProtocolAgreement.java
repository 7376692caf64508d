package io.sierra.cluster.writers.internal.membership;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.sierra.cluster.membership.Capability;
import io.sierra.cluster.membership.Release;
import io.sierra.cluster.membership.internal.ClusterStateFile;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the newest protocol version that every node has confirmed, so that a node that is down is
 * never assumed to be upgraded. The version rises once all nodes have announced a newer version,
 * and falls as soon as a live member announces an older version.
 *
 * <p>Each node stores the agreement and sends it to its peers, so the agreement survives restarts,
 * outages and replaced disks. Unlike a store feature, the agreement prevents no downgrade.
 *
 * <p>Confined to the {@link ClusterThread}, except for {@link #deadlineRefusal} and {@link
 * #protocol}.
 */
public final class ProtocolAgreement {
    private static final Logger LOG = LoggerFactory.getLogger(ProtocolAgreement.class);

    /** Type of the message that carries an agreement. Body: its number and protocol version. */
    public static final byte MESSAGE_KIND = 58;

    /** First protocol version that has the message. */
    public static final int FIRST_PROTOCOL = 8;

    /** The refusal before the first {@link #update}. */
    static final Refusal NOT_JOINED =
            new Refusal(
                    "ELATER cannot be used until this node has joined the cluster",
                    /* isUnconfirmed= */ true);

    private static final String PATH = "cluster-protocol.json";

    private final Device device;

    /** By node, the last release seen since the agreement last changed. */
    private final Map<Integer, Release> confirmed = new HashMap<>();

    private State state = new State(null, 0, 0);
    private @Nullable State saved;
    private boolean hasWarned;

    @Published private volatile Outcome outcome = new Outcome(0, NOT_JOINED);

    private record Outcome(int protocol, @Nullable Refusal deadlineRefusal) {}

    /** An error message; {@code isUnconfirmed} if no node is known to run an old release. */
    record Refusal(String message, boolean isUnconfirmed) {}

    /** An agreement. {@code number} increases with each change. */
    @JsonIgnoreProperties(ignoreUnknown = true)
    record State(
            @JsonProperty("cluster_id") @Nullable UUID clusterId,
            @JsonProperty("number") long number,
            @JsonProperty("protocol") int protocol) {}

    ProtocolAgreement(Device device) {
        this.device = device;
        try {
            if (device.exists(PATH)) {
                saved = ClusterStateFile.read(device, PATH, State.class);
                state = saved;
            }
        } catch (IOException e) {
            LOG.warn(
                    "ignoring {}, which the other nodes resend: {}",
                    device.describe(PATH),
                    Objects.requireNonNullElse(e.getCause(), e).getMessage());
        }
    }

    /** Returns why deadlines cannot be stored, or null if they can. Thread-safe. */
    @Nullable Refusal deadlineRefusal() {
        return outcome.deadlineRefusal;
    }

    int protocol() {
        return outcome.protocol;
    }

    byte[] message() {
        return ByteBuffer.allocate(1 + Long.BYTES + Integer.BYTES)
                .put(MESSAGE_KIND)
                .putLong(state.number)
                .putInt(state.protocol)
                .array();
    }

    /** Adopts a member's later agreement. Of concurrent agreements, the older version wins. */
    void onMessage(byte[] message) {
        ByteBuffer in = ByteBuffer.wrap(message).position(1);
        State other = new State(state.clusterId, in.getLong(), in.getInt());
        if (other.number > state.number
                || (other.number == state.number && other.protocol < state.protocol)) {
            change(other);
        }
    }

    /**
     * Advances the agreement. Call regularly.
     *
     * @param live the releases of the members that are up, including this node
     * @param required the nodes that must confirm even if they are down
     */
    void update(UUID clusterId, Map<Integer, Release> live, Set<Integer> required) {
        if (!clusterId.equals(state.clusterId)) {
            change(new State(clusterId, 0, 0));
        }
        Set<Integer> nodes = new TreeSet<>(required);
        nodes.addAll(live.keySet());
        confirmed.putAll(live);
        int protocol = Math.min(oldestOf(live.keySet()), Math.max(state.protocol, oldestOf(nodes)));
        if (protocol != state.protocol) {
            change(new State(clusterId, state.number + 1, protocol));
            confirmed.putAll(live);
        }
        save();
        outcome = new Outcome(protocol, includes(Capability.DEADLINES) ? null : refusalBy(nodes));
    }

    boolean includes(Capability capability) {
        return new Release(/* version= */ "", state.protocol).has(capability);
    }

    /** Returns true if a node has confirmed a version, by itself or as part of the agreement. */
    boolean hasConfirmed(int node, int protocol) {
        return Math.max(state.protocol, oldestOf(Set.of(node))) >= protocol;
    }

    private void change(State changed) {
        state = changed;
        confirmed.clear(); // a node that is down may have been downgraded as well
    }

    private int oldestOf(Set<Integer> nodes) {
        return nodes.stream()
                .map(confirmed::get)
                .mapToInt(release -> release == null ? 0 : release.protocol())
                .min()
                .orElse(0);
    }

    private Refusal refusalBy(Set<Integer> nodes) {
        int unconfirmed = -1;
        for (int node : nodes) {
            Release release = confirmed.get(node);
            if (release == null) {
                unconfirmed = node;
            } else if (!release.has(Capability.DEADLINES)) {
                return new Refusal(
                        release.refusalOf(Capability.DEADLINES, node), /* isUnconfirmed= */ false);
            }
        }
        return new Refusal(
                "ELATER cannot be used until node %d, which is down, has confirmed that it is upgraded"
                        .formatted(unconfirmed),
                /* isUnconfirmed= */ true);
    }

    private void save() {
        if (state.equals(saved)) {
            return;
        }
        try {
            if (saved != null && state.protocol < saved.protocol && device.exists(PATH)) {
                device.delete(PATH); // withdraws the old agreement even if the disk is full
                device.syncDirectory("");
            }
            ClusterStateFile.writeCompact(device, PATH, state);
            saved = state;
        } catch (IOException e) {
            if (!hasWarned) {
                LOG.warn("failed to save {}; retrying: {}", device.describe(PATH), e.toString());
            }
            hasWarned = true;
        }
    }
}
