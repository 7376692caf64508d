package io.sierra.cluster.membership;

import static io.sierra.storage.meta.FormatFeatures.ERASURES;
import static io.sierra.storage.meta.FormatFeatures.REPLICAS;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.FormatFeatures;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the activator of node 0 of three, which receives handshakes from the other nodes. */
final class StorageFeatureActivatorTest {
    private static final UUID CLUSTER = new UUID(1, 2);
    private static final Handshake.Layout LAYOUT = new Handshake.Layout(2, 1 << 20);
    private static final Wanted THREE = new Wanted(3, 3);
    private static final ClusterSize SIZE = new ClusterSize(1, 3, 3);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final Handshake.Knowledge LACKS =
            new Handshake.Knowledge(FormatFeatures.KNOWN, Set.of(REPLICAS));
    private static final Handshake.Knowledge HAS =
            new Handshake.Knowledge(FormatFeatures.KNOWN, Set.of(REPLICAS, ERASURES));

    private final MemoryDevice device = new MemoryDevice();
    private final Set<Integer> silent = new HashSet<>();
    private long nowNanos;
    private StoreEngine store;
    private Membership membership;
    private StorageFeatureActivator activator;

    @BeforeEach
    void open() throws IOException {
        store =
                StoreEngine.openReplica(
                        device,
                        StoreOptions.defaults()
                                .withPartitioning(2, 1)
                                .withSegmentSizeBytes(1 << 20),
                        InstantSource.system());
        store.setFeatures(Set.of(REPLICAS));
        start();
    }

    private void start() {
        membership =
                new Membership(
                        new NodeIdentity(0, 0, CLUSTER, false),
                        LAYOUT,
                        SIZE,
                        ResizeRequest.NONE,
                        THREE,
                        /* isEmpty= */ false);
        activator =
                new StorageFeatureActivator(
                        membership,
                        store,
                        device,
                        node -> !silent.contains(node),
                        () -> {},
                        TIMEOUT,
                        () -> nowNanos);
        activator.publishStoreFeatures();
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    private void hear(int node, Handshake.Knowledge knowledge) {
        Handshake hello =
                new Handshake(
                        node,
                        CLUSTER,
                        /* isEmpty= */ false,
                        LAYOUT,
                        THREE,
                        SIZE,
                        ResizeRequest.NONE,
                        0,
                        new Handshake.Room(0, 0, /* isFull= */ false),
                        "",
                        "",
                        "",
                        "0.9",
                        ProtocolVersionRange.OWN,
                        knowledge);
        membership.onHandshake(node, 1, hello);
        activator.syncFeatures();
    }

    /** Simulates an attempt to append a tombstone; returns true if it may proceed. */
    private boolean attempt() {
        var _ = activator.request(ERASURES);
        activator.syncFeatures();
        return activator.request(ERASURES);
    }

    @Test
    void firstUse_waitsUntilTheResponsiveNodesHaveTheFeature() {
        hear(1, LACKS);
        hear(2, LACKS);
        assertThat(store.features()).containsExactly(REPLICAS);

        assertThat(attempt()).isFalse();
        assertThat(membership.announcedFeatures()).isEqualTo(HAS);
        hear(2, HAS);
        assertThat(attempt()).isFalse();
        hear(1, HAS);
        assertThat(attempt()).isTrue();

        start();
        assertThat(activator.request(ERASURES)).isTrue();
    }

    @Test
    void firstUse_doesNotWaitForANodeThatWasNeverSeen() {
        hear(1, LACKS);
        assertThat(attempt()).isFalse();

        hear(1, HAS);

        assertThat(attempt()).isTrue();
    }

    @Test
    void firstUse_stopsWaitingForANodeThatFallsSilent() {
        hear(2, LACKS);
        assertThat(attempt()).isFalse();

        silent.add(2);

        assertThat(attempt()).isTrue();
    }

    @Test
    void firstUse_stopsWaitingForANodeThatCannotEnableTheFeature() {
        hear(2, LACKS);
        assertThat(attempt()).isFalse();

        nowNanos += TIMEOUT.toNanos() + 1;

        assertThat(attempt()).isTrue();
    }

    @Test
    void featureOfAnotherNode_isEnabled_evenOnACompletelyFullDisk() {
        device.setUsableBytes(0);

        hear(1, HAS);

        assertThat(store.features()).contains(ERASURES);
        assertThat(membership.announcedFeatures()).isEqualTo(HAS);
    }

    @Test
    void featureThatTheStoreEnabledItself_isAnnounced() throws IOException {
        store.addFeature(FormatFeatures.COMPRESSED);

        activator.syncFeatures();

        assertThat(membership.announcedFeatures().needed()).contains(FormatFeatures.COMPRESSED);
    }

    /** A new feature must wait until all nodes support it, as cells do in {@link CellPolicy}. */
    @Test
    void knownFeatures_exceptCells_areThoseOfTheOldestReleaseThatCanJoin() {
        assertThat(FormatFeatures.KNOWN)
                .filteredOn(feature -> !feature.equals(FormatFeatures.CELLS))
                .containsExactlyInAnyOrder(
                        "replicas",
                        "tags",
                        "long_ids",
                        "erasures",
                        "takeovers",
                        "expired",
                        "compressed");
    }
}
