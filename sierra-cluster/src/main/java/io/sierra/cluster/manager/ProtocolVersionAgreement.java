package io.sierra.cluster.manager;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.sierra.cluster.membership.ClusterStateFile;
import io.sierra.cluster.transport.MessageKinds;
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
 * <p>Confined to the {@link ClusterThread}, except for {@link #includes}.
 */
public final class ProtocolVersionAgreement {
    private static final Logger LOG = LoggerFactory.getLogger(ProtocolVersionAgreement.class);

    private static final String PATH = "cluster-protocol.json";

    private final Device device;

    /** By node, the last version announced since the agreement last changed. */
    private final Map<Integer, Integer> confirmed = new HashMap<>();

    @Published private volatile State state = new State(null, 0, 0);
    private @Nullable State saved;
    private boolean hasWarned;

    /** An agreement. {@code number} increases with each change. */
    @JsonIgnoreProperties(ignoreUnknown = true)
    record State(
            @JsonProperty("cluster_id") @Nullable UUID clusterId,
            @JsonProperty("number") long number,
            @JsonProperty("protocol") int protocol) {}

    ProtocolVersionAgreement(Device device) {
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

    byte[] message() {
        return ByteBuffer.allocate(1 + Long.BYTES + Integer.BYTES)
                .put(MessageKinds.PROTOCOL_AGREEMENT)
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
     * @param live the newest versions of the members that are up, including this node
     * @param required the nodes that must confirm even if they are down
     */
    void update(UUID clusterId, Map<Integer, Integer> live, Set<Integer> required) {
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
    }

    /** Returns true if every node has confirmed a version. */
    boolean includes(int protocol) {
        return state.protocol >= protocol;
    }

    private void change(State changed) {
        state = changed;
        confirmed.clear(); // a node that is down may have been downgraded as well
    }

    private int oldestOf(Set<Integer> nodes) {
        return nodes.stream().mapToInt(node -> confirmed.getOrDefault(node, 0)).min().orElse(0);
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
