package io.sierra.cluster.manager;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.cluster.membership.LostDisks;
import io.sierra.cluster.partition.ForcedVoters;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.storage.check.PendingRewind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A message between nodes during an operator's recovery of partitions that have lost their quorum
 * ({@link QuorumLossRecovery}). The body is JSON, so the names of the record components are part of
 * the cluster protocol.
 *
 * @param id matches a response to its request
 */
public record RecoveryMessage(long id, Body body) {
    private static final ObjectMapper JSON =
            new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

    @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
    @JsonSubTypes({
        @JsonSubTypes.Type(Inspect.class),
        @JsonSubTypes.Type(Reject.class),
        @JsonSubTypes.Type(Force.class),
        @JsonSubTypes.Type(Response.class),
        @JsonSubTypes.Type(Announce.class)
    })
    sealed interface Body {}

    sealed interface Request extends Body {}

    /** Asks for the state of all partitions. Fails if the receiver can reach a lost node. */
    record Inspect(Set<Integer> lostNodes) implements Request {}

    /** Asks the receiver to store the lost disks. */
    record Reject(LostDisks disks) implements Request {}

    /**
     * Asks the receiver to store the rewind, and to append the configurations in which it is the
     * first voter.
     */
    record Force(
            List<ForcedVoters> configurations, @JsonProperty("cut") @Nullable PendingRewind rewind)
            implements Request {}

    /** Has an empty {@code error} on success, and for {@link Inspect} a copy per partition. */
    record Response(String error, List<QuorumRecoveryPlan.Copy> copies) implements Body {}

    /** Spreads the lost disks to new nodes, and to the nodes that still run on such disks. */
    record Announce(LostDisks disks) implements Body {}

    byte[] encode() {
        try {
            byte[] json = JSON.writeValueAsBytes(this);
            return ByteBuffer.allocate(1 + json.length)
                    .put(MessageKinds.RECOVERY)
                    .put(json)
                    .array();
        } catch (IOException e) {
            throw new UncheckedIOException(e); // cannot happen in memory
        }
    }

    static RecoveryMessage decode(byte[] bytes) throws IOException {
        return JSON.readValue(bytes, 1, bytes.length - 1, RecoveryMessage.class);
    }
}
