package io.sierra.cluster.membership;

import static io.sierra.storage.Features.ERASURES;
import static io.sierra.storage.Features.LONG_IDS;
import static io.sierra.storage.Features.REPLICAS;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.Features;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the agreement on node 0 of three, which receives handshakes from the other nodes. */
final class FeatureAgreementTest {
    private static final UUID CLUSTER = new UUID(1, 2);
    private static final Hello.Layout LAYOUT = new Hello.Layout(2, 1 << 20);
    private static final Wanted THREE = new Wanted(3, 3);
    private static final ClusterSize SIZE = new ClusterSize(1, 3, 3);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final Failure WAITS = new Failure.NoLeader(0);
    private static final int NEW = Protocol.OWN.newest();
    private static final int BEFORE_PROPOSALS = 4;
    private static final int BEFORE_FEATURES = 2;

    private static final Hello.Knowledge LACKS =
            new Hello.Knowledge(Features.KNOWN, Set.of(REPLICAS));
    private static final Hello.Knowledge HAS =
            new Hello.Knowledge(Features.KNOWN, Set.of(REPLICAS, ERASURES));
    private static final Hello.Knowledge PROPOSES =
            new Hello.Knowledge(Features.KNOWN, HAS.needed(), Set.of(ERASURES));

    private final MemoryDevice device = new MemoryDevice();
    private final Set<Integer> silent = new HashSet<>();
    private long nowNanos;
    private EventStore store;
    private Membership membership;
    private FeatureAgreement agreement;

    @BeforeEach
    void open() throws IOException {
        store =
                EventStore.openReplica(
                        device,
                        StoreOptions.defaults()
                                .withPartitioning(2, 1)
                                .withSegmentSizeBytes(1 << 20));
        store.setFeatures(Set.of(REPLICAS));
        start();
    }

    private void start() throws IOException {
        membership =
                new Membership(
                        new Identity(0, 0, CLUSTER, false),
                        LAYOUT,
                        SIZE,
                        Resize.NONE,
                        THREE,
                        /* isEmpty= */ false);
        FeatureAgreement.Peers peers =
                new FeatureAgreement.Peers() {
                    @Override
                    public boolean isHeardSince(int node, long nanos) {
                        return !silent.contains(node);
                    }

                    @Override
                    public void onKnowledge() {}
                };
        agreement = new FeatureAgreement(membership, store, device, peers, TIMEOUT, () -> nowNanos);
        agreement.onStore();
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    private void hear(int node, int protocol, Hello.Knowledge knowledge) {
        Hello hello =
                new Hello(
                        node,
                        CLUSTER,
                        /* isEmpty= */ false,
                        LAYOUT,
                        THREE,
                        SIZE,
                        Resize.NONE,
                        0,
                        new Hello.Room(0, 0),
                        "",
                        "",
                        "",
                        "0.9",
                        new Protocol(protocol, 1),
                        knowledge);
        membership.onHello(node, 1, hello);
        look();
    }

    private void look() {
        agreement.look(Set.of(0, 1, 2));
    }

    /** Simulates an attempt to append a tombstone; returns its rejection, or null. */
    private @Nullable Failure attempt() {
        var _ = agreement.refusalOf(ERASURES, 0);
        look();
        return agreement.refusalOf(ERASURES, 0);
    }

    private static Failure refusal(String until) {
        return new Failure.InvalidArgument("events cannot be erased until " + until);
    }

    @Test
    void onlyFirstUseOfFeature_waitsForAllVotersToConfirm() throws IOException {
        hear(1, NEW, LACKS);
        hear(2, BEFORE_PROPOSALS, LACKS);
        assertThat(store.features()).containsExactly(REPLICAS);

        assertThat(attempt()).isEqualTo(WAITS);
        assertThat(membership.knowledge()).isEqualTo(PROPOSES);
        hear(2, BEFORE_PROPOSALS, HAS);
        assertThat(attempt()).isEqualTo(WAITS);
        hear(1, NEW, PROPOSES);
        assertThat(attempt()).isNull();
        assertThat(membership.knowledge()).isEqualTo(HAS);

        start();
        assertThat(attempt()).isNull();
    }

    @Test
    void firstUseOfFeature_isRejectedIfAStoppedNodeHasAnOlderRelease() {
        hear(1, NEW, LACKS);
        hear(2, BEFORE_FEATURES, Hello.Knowledge.UNREPORTED);
        membership.onGone(2, 1);

        assertThat(attempt())
                .isEqualTo(refusal("node 2, which has version 0.9 (protocol 2), is upgraded"));
        assertThat(agreement.refusalOf(LONG_IDS, 0))
                .isEqualTo(
                        new Failure.InvalidArgument(
                                "stream id must be at most 64 bytes in length until node 2, which"
                                        + " has version 0.9 (protocol 2), is upgraded"));

        hear(2, NEW, LACKS);
        assertThat(store.features()).containsExactly(REPLICAS);
        assertThat(agreement.refusalOf(LONG_IDS, 0)).isEqualTo(WAITS);
    }

    @Test
    void firstUseOfFeature_whileANodeIsDownOrUnknown_isRejected() {
        Failure refusal =
                refusal("node 2, which is down, has confirmed that it supports this feature");
        hear(1, NEW, LACKS);
        assertThat(attempt()).isEqualTo(refusal);

        hear(2, NEW, LACKS);
        membership.onGone(2, 1);
        assertThat(attempt()).isEqualTo(refusal);
        assertThat(store.features()).containsExactly(REPLICAS);
    }

    @Test
    void firstUseOfFeature_whileANodeIsUnresponsive_doesNotEnableIt() {
        hear(1, NEW, LACKS);
        hear(2, NEW, LACKS);
        silent.add(2);
        assertThat(attempt()).isEqualTo(WAITS);
        nowNanos += TIMEOUT.toNanos() + 1;
        assertThat(attempt())
                .isEqualTo(refusal("node 2 has confirmed that it supports this feature"));

        silent.clear();
        look();
        look();
        assertThat(store.features()).containsExactly(REPLICAS);
    }

    @Test
    void unconfirmedProposal_doesNotExcludeADowngradedNode() throws IOException {
        hear(2, NEW, LACKS);
        hear(1, NEW, PROPOSES);
        assertThat(store.features()).contains(ERASURES);
        assertThat(attempt()).isEqualTo(WAITS);
        nowNanos += TIMEOUT.toNanos() + 1;
        assertThat(attempt())
                .isEqualTo(refusal("node 2 has confirmed that it supports this feature"));

        start();
        hear(2, BEFORE_FEATURES, Hello.Knowledge.UNREPORTED);
        assertThat(membership.isMember(2)).isTrue();
        assertThat(membership.protocol().fits(new Protocol(BEFORE_FEATURES, 1))).isTrue();
        assertThat(attempt())
                .isEqualTo(refusal("node 2, which has version 0.9 (protocol 2), is upgraded"));
    }

    @Test
    void proposal_onCompletelyFullDisk_isConfirmed() {
        device.setUsableBytes(0);

        hear(1, NEW, PROPOSES);

        assertThat(membership.knowledge()).isEqualTo(PROPOSES);
    }

    @Test
    void agreementByAnotherNode_isAdopted_andExcludesOlderReleases() {
        hear(1, NEW, PROPOSES);
        hear(1, NEW, HAS);
        assertThat(attempt()).isNull();

        hear(2, BEFORE_FEATURES, Hello.Knowledge.UNREPORTED);
        assertThat(membership.isMember(2)).isFalse();
        assertThat(attempt())
                .isEqualTo(refusal("node 2, which has version 0.9 (protocol 2), is upgraded"));
    }

    @Test
    void featureEnabledByOlderRelease_isUsableWhileNodesAreDown() {
        hear(1, BEFORE_PROPOSALS, HAS);

        assertThat(attempt()).isNull();
        assertThat(membership.knowledge()).isEqualTo(HAS);
    }

    @Test
    void featureAlreadyInStore_isUsableWhileNodesAreDown() throws IOException {
        store.addFeature(ERASURES);
        start();

        assertThat(attempt()).isNull();
    }
}
