package io.sierra.cluster.membership;

import io.sierra.storage.SegmentCodec;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.FormatFeatures;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enables an optional feature of the storage format, such as erasure, on all nodes once any node
 * uses it. A node announces its features in its {@link Handshake}, and enables those of the other
 * members. No node has to consent, because a feature is first used only if every member supports
 * it.
 *
 * <p>The first append that needs a feature waits briefly until the responsive members have enabled
 * it, because they interpret what they read from other nodes by their own features. A node that is
 * down enables the feature when it returns.
 *
 * <p>Confined to the thread that owns the {@link Membership}, except for {@link #request}.
 */
public final class StorageFeatureActivator {
    private static final Logger LOG = LoggerFactory.getLogger(StorageFeatureActivator.class);

    private static final List<String> ENABLED_ON_FIRST_USE =
            List.of(
                    FormatFeatures.LONG_IDS,
                    FormatFeatures.ERASURES,
                    FormatFeatures.EXPIRED,
                    FormatFeatures.COMPRESSED,
                    FormatFeatures.TAKEOVERS,
                    FormatFeatures.CELLS);

    private final Membership membership;
    private final StoreEngine store;
    private final Device device;
    private final IntPredicate isReachable;
    private final Runnable announce;
    private final long timeoutNanos;
    private final LongSupplier nanoClock;

    /** By feature: when an append first needed it. */
    private final Map<String, Long> wantedSince = new ConcurrentHashMap<>();

    /** The features for which appends no longer wait. */
    private final Set<String> usable = ConcurrentHashMap.newKeySet();

    private final Set<String> loggedFailures = new HashSet<>();

    /**
     * Creates an activator for which an append waits at most {@code timeout}.
     *
     * @param announce announces the changed features, and rejects incompatible nodes
     */
    public StorageFeatureActivator(
            Membership membership,
            StoreEngine store,
            Device device,
            IntPredicate isReachable,
            Runnable announce,
            Duration timeout,
            LongSupplier nanoClock) {
        this.membership = membership;
        this.store = store;
        this.device = device;
        this.isReachable = isReachable;
        this.announce = announce;
        this.timeoutNanos = timeout.toNanos();
        this.nanoClock = nanoClock;
        DiskSpaceReserveFile.keep(device);
    }

    /**
     * Returns true if a record that needs a feature can be appended now. Otherwise requests the
     * feature, and the caller retries. Thread-safe.
     */
    public boolean request(String feature) {
        if (usable.contains(feature)) {
            return true;
        }
        wantedSince.putIfAbsent(feature, nanoClock.getAsLong());
        return false;
    }

    /** Publishes the store's features. Call once the store has data or belongs to a cluster. */
    public void publishStoreFeatures() {
        membership.setEnabledFeatures(store.features());
        usable.addAll(store.features());
    }

    /** Enables a feature in this node's store, permanently, and announces it. */
    public void enable(String feature) throws IOException {
        if (feature.equals(FormatFeatures.COMPRESSED)) {
            SegmentCodec.ZSTD.requireAvailable(); // or this node could not open its store again
        }
        try {
            store.addFeature(feature);
        } catch (IOException e) {
            if (!DiskSpaceReserveFile.release(device)) {
                throw e;
            }
            store.addFeature(feature);
        }
        membership.setEnabledFeatures(store.features());
        announce.run();
    }

    /** Enables the features that any node uses, and releases waiting appends. Call regularly. */
    public void syncFeatures() {
        if (membership.identity().clusterId() == null) {
            return;
        }
        for (String feature : ENABLED_ON_FIRST_USE) {
            if (!isAnnounced(feature) && isInUse(feature)) {
                tryEnable(feature);
            }
            if (!usable.contains(feature)
                    && (isOnAllResponsiveNodes(feature) || isOverdue(feature))) {
                usable.add(feature);
            }
        }
    }

    private void tryEnable(String feature) {
        try {
            enable(feature);
        } catch (IOException e) {
            if (loggedFailures.add(feature)) {
                LOG.error("failed to record the store feature {}: {}", feature, e.toString());
            }
        }
    }

    private boolean isAnnounced(String feature) {
        return membership.announcedFeatures().needed().contains(feature);
    }

    private boolean isInUse(String feature) {
        return wantedSince.containsKey(feature)
                || store.features().contains(feature)
                || membership.knownNodes().stream()
                        .filter(membership::isMember)
                        .anyMatch(node -> isAnnouncedBy(node, feature));
    }

    private boolean isOnAllResponsiveNodes(String feature) {
        return isAnnounced(feature)
                && membership.knownNodes().stream()
                        .filter(node -> membership.isMember(node) && isReachable.test(node))
                        .allMatch(node -> isAnnouncedBy(node, feature));
    }

    private boolean isAnnouncedBy(int node, String feature) {
        Handshake hello = membership.handshakeOf(node);
        return hello != null && hello.knowledge().needed().contains(feature);
    }

    private boolean isOverdue(String feature) {
        Long since = wantedSince.get(feature);
        return since != null && nanoClock.getAsLong() - since > timeoutNanos;
    }
}
